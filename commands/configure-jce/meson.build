# The commands of configure-jce.

sources = files(
  'table.c',
)
uses = [tables['configure-cli']]
