# Source files of the jce_info program.

sources = files(
  'collect.c',
  'table.c',
)
uses = []
