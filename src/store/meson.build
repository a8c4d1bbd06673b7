# Rows and transactions: the only SQL.

subdir('sqlite')

sources = files(
  'store.c',
  'store-api-call.c',
  'store-audit.c',
  'store-audit-last.c',
  'store-backup.c',
  'store-certificate.c',
  'store-clock.c',
  'store-cluster.c',
  'store-date.c',
  'store-estate-key.c',
  'store-held-token.c',
  'store-hsm.c',
  'store-journal.c',
  'store-key.c',
  'store-key-count.c',
  'store-key-find.c',
  'store-key-version.c',
  'store-kms.c',
  'store-login.c',
  'store-luna.c',
  'store-mac.c',
  'store-mark.c',
  'store-network.c',
  'store-open.c',
  'store-partition.c',
  'store-policy.c',
  'store-quorum.c',
  'store-rows.c',
  'store-snapshot.c',
  'store-task.c',
  'store-transaction.c',
  'store-user.c',
)
store = static_library('store', sources, link_with: sqlite_driver, kwargs: layer)
