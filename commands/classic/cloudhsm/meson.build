# The commands of cloudhsm.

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
