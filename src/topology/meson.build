# This layer finds clusters, and determines which HSMs a client can reach.

sources = files(
  'address.c',
  'client-use.c',
  'fault.c',
  'names.c',
  'outage.c',
  'topology.c',
)
topology = static_library('topology', sources, kwargs: layer)
