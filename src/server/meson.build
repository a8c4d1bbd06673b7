# The endpoint of localhsm serve.

sources = files(
  'answer.c',
  'server.c',
)
server = static_library('server', sources, dependencies: [microhttpd, threads], kwargs: layer)
