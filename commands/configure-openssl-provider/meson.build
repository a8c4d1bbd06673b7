# The commands of configure-openssl-provider.

sources = files(
  'table.c',
)
uses = [tables['configure-cli']]
