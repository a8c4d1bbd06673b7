# Source files of the cloudhsm program.

sources = files(
  'app.c',
  'client.c',
  'clone.c',
  'member.c',
  'plain.c',
  'service.c',
  'settings.c',
  'table.c',
)
uses = []
