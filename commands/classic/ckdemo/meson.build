# Source files of the ckdemo program.

sources = files(
  'ask.c',
  'data.c',
  'hsm.c',
  'info.c',
  'key.c',
  'mechanism.c',
  'menu.c',
  'object.c',
  'session.c',
  'table.c',
  'template.c',
)
uses = []
