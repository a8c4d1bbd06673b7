# This layer reads and edits the client's configuration file, and writes the client's log.

sources = files(
  'borrow.c',
  'check.c',
  'client-log.c',
  'config.c',
  'edit.c',
  'file.c',
  'moved.c',
  'place.c',
  'sdk3.c',
  'sdk3-write.c',
)
config = static_library('config', sources, kwargs: layer)
