# The endpoint of localhsm serve.

sources = files(
  'access.c',
  'address.c',
  'aws.c',
  'connections.c',
  'health.c',
  'listen.c',
  'metrics.c',
  'page.c',
  'routes.c',
  'server.c',
  'signature.c',
  'sts.c',
)
server = static_library('server', sources, dependencies: [microhttpd, threads], kwargs: layer)
