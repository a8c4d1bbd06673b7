# The client's configuration file and its log.

sources = files(
  'client-log.c',
  'config.c',
  'config-check.c',
  'config-edit.c',
  'config-file.c',
  'config-place.c',
  'config-sdk3.c',
  'config-sdk3-write.c',
)
config = static_library('config', sources, kwargs: layer)
