# Rows and transactions: the only SQL.

subdir('sqlite')

sources = files(
  'clock.c',
  'date.c',
  'estate-key.c',
  'mac.c',
  'mark.c',
  'open.c',
  'snapshot.c',
  'store.c',
  'transaction.c',
  'rows/api-call.c',
  'rows/audit.c',
  'rows/audit-last.c',
  'rows/backup.c',
  'rows/certificate.c',
  'rows/cluster.c',
  'rows/held-token.c',
  'rows/hsm.c',
  'rows/journal.c',
  'rows/key.c',
  'rows/key-count.c',
  'rows/key-find.c',
  'rows/key-version.c',
  'rows/kms.c',
  'rows/login.c',
  'rows/luna.c',
  'rows/network.c',
  'rows/partition.c',
  'rows/policy.c',
  'rows/quorum.c',
  'rows/rows.c',
  'rows/task.c',
  'rows/user.c',
)
store = static_library('store', sources, link_with: sqlite_driver, kwargs: layer)
