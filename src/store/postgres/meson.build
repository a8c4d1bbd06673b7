# This driver stores a shared estate on a PostgreSQL server.

sources = files(
  'address.c',
  'cache.c',
  'commit.c',
  'connection.c',
  'driver.c',
  'error.c',
  'head.c',
  'libpq.c',
  'options.c',
  'pipeline.c',
  'query.c',
  'rows.c',
  'schema.c',
  'slot.c',
  'statement.c',
  'text.c',
  'transaction.c',
)
postgres_driver = static_library('postgres-driver', sources,
  dependencies: [libpq, cc.find_library('dl', required: false)], kwargs: layer)
