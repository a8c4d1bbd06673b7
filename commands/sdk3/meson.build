# Source files that the Client SDK 3 tools share.

sources = files(
  'code.c',
  'dialect.c',
  'hsm.c',
  'key.c',
  'sdk3.c',
  'token.c',
)
sdk3 = static_library('commands-sdk3', sources, kwargs: layer)
