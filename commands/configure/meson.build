# The commands of configure-cli.

sources = files(
  'add-cluster.c',
  'app.c',
  'configure.c',
  'manual.c',
  'remove-cluster.c',
  'table.c',
)
uses = []
