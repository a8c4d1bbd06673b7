# The commands of configure.

sources = files(
  'configure.c',
  'table.c',
)
uses = [sdk3]
