# Finds clusters and HSMs.

sources = files(
  'fault-names.c',
  'topology.c',
)
topology = static_library('topology', sources, kwargs: layer)
