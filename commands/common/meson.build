# Code that several programs share.

sources = files(
  'annotate.c',
  'aws-path.c',
  'aws-settings.c',
  'complete.c',
  'complete-place.c',
  'credentials.c',
  'ini.c',
  'journal-entry.c',
  'naming.c',
  'no-effect.c',
)
common = static_library('commands-common', sources, kwargs: layer)
