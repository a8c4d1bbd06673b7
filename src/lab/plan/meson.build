# The planner: which key and user can take which route, and what that costs.

sources = files(
  'names.c',
  'place.c',
  'plan.c',
  'side.c',
  'users.c',
  'words.c',
  'keys/clashes.c',
  'keys/copies.c',
  'keys/export.c',
  'keys/keys.c',
  'keys/to-cluster.c',
  'keys/to-kms.c',
  'output/csv.c',
  'output/file.c',
  'output/iam.c',
  'output/json.c',
  'output/page.c',
  'output/page-details.c',
  'verdict/cut-over.c',
  'verdict/doubts.c',
  'verdict/findings.c',
  'verdict/first.c',
  'verdict/members.c',
  'verdict/verdict.c',
)
plan = static_library('plan', sources, kwargs: layer)
