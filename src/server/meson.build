# The endpoint of localhsm serve.

sources = files(
  'server.c',
  'server-answer.c',
)
server = static_library('server', sources, dependencies: [microhttpd, threads], kwargs: layer)
