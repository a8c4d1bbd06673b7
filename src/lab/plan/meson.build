# The planner: which key and user can take which route, and what that costs.

sources = files(
  'clashes.c',
  'copies.c',
  'csv.c',
  'cut-over.c',
  'doubts.c',
  'export.c',
  'file.c',
  'fingerprints.c',
  'first.c',
  'iam.c',
  'json.c',
  'keys.c',
  'names.c',
  'page.c',
  'page-details.c',
  'place.c',
  'plan.c',
  'row.c',
  'side.c',
  'to-cluster.c',
  'to-kms.c',
  'users.c',
  'verdict.c',
  'words.c',
)
plan = static_library('plan', sources, kwargs: layer)
