# The commands of the five configure-* programs.

sources = files(
  'app.c',
  'clusters.c',
  'configure.c',
  'files.c',
  'table.c',
)
uses = []
