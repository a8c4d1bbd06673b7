# This driver stores a shared estate on a PostgreSQL server.

if not has_postgres
  postgres_driver = static_library('postgres-driver', 'omitted.c', kwargs: layer)
  subdir_done()
endif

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
# Use only the headers of libpq, because the library is loaded when a shared estate is opened.
postgres_driver = static_library('postgres-driver', sources,
  dependencies: [libpq.partial_dependency(compile_args: true, includes: true), cc.find_library('dl', required: false)],
  kwargs: layer)
