# Source files of the configure program.

sources = files(
  'configure.c',
  'table.c',
)
uses = [sdk3]
