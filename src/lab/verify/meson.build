# Verifies a migration against its plan and a fresh inventory.

sources = files(
  'clusters.c',
  'json.c',
  'junit.c',
  'keys.c',
  'kms.c',
  'labels.c',
  'lists.c',
  'mtls.c',
  'page.c',
  'pair.c',
  'plan.c',
  'progress.c',
  'quorum.c',
  'record.c',
  'results.c',
  'store.c',
  'summary.c',
  'unplanned.c',
  'users.c',
  'verify.c',
)
verify = static_library('verify', sources, kwargs: layer)
