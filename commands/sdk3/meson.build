# What the tools of Client SDK 3 share.

sources = files(
  'code.c',
  'sdk3.c',
  'sdk3-hsm.c',
  'sdk3-key.c',
  'sdk3-token.c',
)
sdk3 = static_library('commands-sdk3', sources, c_args: version, kwargs: layer)
