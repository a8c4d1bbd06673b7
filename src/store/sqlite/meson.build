# This driver stores a local estate in a SQLite file.

sources = files(
  'changes.c',
  'checkpoint.c',
  'counter.c',
  'driver.c',
  'error.c',
  'foreign-log.c',
  'image.c',
  'loading.c',
  'lock.c',
  'medium.c',
  'memory.c',
  'open.c',
  'replace.c',
  'restore.c',
  'results.c',
  'schema.c',
  'slot.c',
  'statement.c',
  'transaction.c',
  'vfs/file.c',
  'vfs/lock.c',
  'vfs/loss.c',
  'vfs/shm.c',
  'vfs/vfs.c',
)
sqlite_driver = static_library('sqlite-driver', sources, dependencies: sqlite, kwargs: layer)
