# Builds the code that reads an estate's status and renders it as JSON or HTML.

sources = files(
  'json.c',
  'page/items.c',
  'page/map.c',
  'page/page.c',
  'page/tables.c',
  'page/words.c',
  'read/cluster.c',
  'read/control-plane.c',
  'read/events.c',
  'read/items.c',
  'read/read.c',
  'read/services.c',
  'read/tokens.c',
)
status = static_library('status', sources, kwargs: layer)
