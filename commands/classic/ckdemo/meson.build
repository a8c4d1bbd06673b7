# The commands of ckdemo.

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
