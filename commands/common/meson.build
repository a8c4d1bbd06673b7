# What several programs share.

sources = files(
  'aws-path.c',
  'aws-settings.c',
  'ini.c',
  'journal-entry.c',
  'naming.c',
  'offer.c',
  'offer-place.c',
)
common = static_library('commands-common', sources, c_args: version, kwargs: layer)
