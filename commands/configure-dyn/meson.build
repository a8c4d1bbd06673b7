# The commands of configure-dyn.

sources = files(
  'table.c',
)
uses = [tables['configure-cli']]
