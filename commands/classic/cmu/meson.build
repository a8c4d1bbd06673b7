# Source files of the cmu program.

sources = files(
  'app.c',
  'attribute.c',
  'generate.c',
  'object.c',
  'table.c',
  'transfer.c',
)
uses = []
