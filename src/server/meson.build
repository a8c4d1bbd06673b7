# The HTTP endpoint that 'localhsm serve' runs.

sources = files(
  'access.c',
  'address.c',
  'aws.c',
  'connections.c',
  'ec2.c',
  'fetch.c',
  'health.c',
  'listen.c',
  'metrics.c',
  'mhd.c',
  'page.c',
  'protocol.c',
  'routes.c',
  'server.c',
  'signature.c',
  'smithy-read.c',
  'smithy-write.c',
  'sts.c',
)
server = static_library('server', sources, dependencies: [libcbor, microhttpd, threads], kwargs: layer)
