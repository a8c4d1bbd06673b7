# Judges a migration by its plan and by fresh lists.

sources = files(
  'clusters.c',
  'json.c',
  'junit.c',
  'keys.c',
  'kms.c',
  'labels.c',
  'lists.c',
  'page.c',
  'pair.c',
  'plan.c',
  'record.c',
  'results.c',
  'store.c',
  'unplanned.c',
  'users.c',
  'verify.c',
)
verify = static_library('verify', sources, kwargs: layer)
