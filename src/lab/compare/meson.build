# Finds the differences between two clusters, and the commands that fix them.

sources = files(
  'ask.c',
  'compare.c',
  'fix.c',
  'guards.c',
  'json.c',
  'key.c',
  'key-pair.c',
  'keys.c',
  'material.c',
  'mtls.c',
  'page.c',
  'repair.c',
  'request.c',
  'step.c',
  'twin-keys.c',
  'twins.c',
  'user.c',
  'users.c',
)
compare = static_library('compare', sources, kwargs: layer)
