# JSON trees, readers, the writer and queries: the only cJSON code.

sources = files(
  'json.c',
  'json-builder.c',
  'json-expression.c',
  'json-function.c',
  'json-function-order.c',
  'json-function-parts.c',
  'json-function-tell.c',
  'json-mistake.c',
  'json-node.c',
  'json-object.c',
  'json-parser.c',
  'json-print.c',
  'json-query.c',
  'json-read.c',
  'json-scan.c',
  'json-text.c',
  'json-value.c',
  'json-writer.c',
)
json = static_library('json', sources, dependencies: [cjson, libm], kwargs: layer)
