# Creates ready-to-use clusters, and deletes clusters.

sources = files(
  'client.c',
  'clone.c',
  'cluster.c',
  'down.c',
  'down-host.c',
  'fault.c',
  'luna.c',
  'quota.c',
  'remove.c',
  'renewal.c',
  'tools.c',
)
up = static_library('up', sources, kwargs: layer)
