# Parses, writes, and queries JSON. This is the only layer that uses cJSON.

sources = files(
  'builder.c',
  'json.c',
  'mistake.c',
  'object.c',
  'print.c',
  'read.c',
  'scan.c',
  'text.c',
  'typed.c',
  'writer.c',
  'writer-number.c',
  'query/expression.c',
  'query/function.c',
  'query/function-inspect.c',
  'query/function-order.c',
  'query/function-parts.c',
  'query/node.c',
  'query/parser.c',
  'query/query.c',
  'query/value.c',
)
json = static_library('json', sources, dependencies: [cjson, libm], kwargs: layer)
