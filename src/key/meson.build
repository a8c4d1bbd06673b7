# This layer defines key types, curves, attributes, and filters. It uses neither the store nor OpenSSL.

sources = files(
  'attribute.c',
  'filter.c',
  'sdk3-numbers.c',
  'table.c',
  'view.c',
  'words.c',
)
key = static_library('key', sources, kwargs: layer)
