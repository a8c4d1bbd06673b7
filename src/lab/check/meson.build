# Judges clusters by one table of rules.

sources = files(
  'checker.c',
  'estate.c',
  'lists.c',
  'output/csv.c',
  'output/ignore.c',
  'output/json.c',
  'output/junit.c',
  'output/page.c',
  'output/verdict.c',
  'repair.c',
  'repair-key.c',
  'rules/age.c',
  'rules/applications.c',
  'rules/availability.c',
  'rules/consistency.c',
  'rules/durability.c',
  'rules/lock-out.c',
  'rules/protection.c',
  'steps.c',
)
check = static_library('check', sources, kwargs: layer)
