# A whole estate at one moment, for localhsm status and its page.

sources = files(
  'cluster.c',
  'control-plane.c',
  'events.c',
  'items.c',
  'overview.c',
  'repair.c',
  'repair-key.c',
  'services.c',
  'tokens.c',
)
overview = static_library('overview', sources, kwargs: layer)
