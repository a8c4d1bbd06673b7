# The planner: which key and user can take which route, and what that costs.

sources = files(
  'copies.c',
  'csv.c',
  'export.c',
  'fingerprints.c',
  'json.c',
  'keys.c',
  'page.c',
  'plan.c',
  'side.c',
  'to-cluster.c',
  'to-kms.c',
  'users.c',
  'verdict.c',
  'words.c',
)
plan = static_library('plan', sources, kwargs: layer)
