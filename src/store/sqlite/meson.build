# The driver for SQLite.

sources = files(
  'sqlite-checkpoint.c',
  'sqlite-error.c',
  'sqlite-image.c',
  'sqlite-loading.c',
  'sqlite-lock.c',
  'sqlite-medium.c',
  'sqlite-open.c',
  'sqlite-replace.c',
  'sqlite-schema.c',
  'sqlite-slot.c',
  'sqlite-statement.c',
  'sqlite-transaction.c',
  'vfs.c',
  'vfs-file.c',
  'vfs-lock.c',
  'vfs-shm.c',
)
sqlite_driver = static_library('sqlite-driver', sources, dependencies: sqlite, kwargs: layer)
