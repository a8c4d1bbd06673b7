# The commands of the five configure-* programs.

sources = files(
  'add-cluster.c',
  'app.c',
  'configure.c',
  'files.c',
  'manual.c',
  'remove-cluster.c',
  'table.c',
)
uses = []
