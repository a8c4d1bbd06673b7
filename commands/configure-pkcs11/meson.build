# The commands of configure-pkcs11.

sources = files(
  'table.c',
)
uses = [tables['configure-cli']]
