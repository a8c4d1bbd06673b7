# The commands of cmu.

sources = files(
  'app.c',
  'attribute.c',
  'generate.c',
  'object.c',
  'table.c',
  'transfer.c',
)
uses = []
