# The HTTP endpoint that 'localhsm serve' runs.

if not has_endpoint
  server = static_library('server', 'address.c', 'omitted.c', kwargs: layer)
  subdir_done()
endif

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
  'peer.c',
  'protocol.c',
  'regions.c',
  'routes.c',
  'server.c',
  'signature.c',
  'smithy-read.c',
  'smithy-write.c',
  'sts.c',
)
# Use only the headers of libmicrohttpd, because the library is loaded when the server starts.
server = static_library('server', sources,
  dependencies: [libcbor, microhttpd.partial_dependency(compile_args: true, includes: true), threads], kwargs: layer)
