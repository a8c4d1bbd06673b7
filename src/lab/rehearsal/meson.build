# Summarizes a rehearsal and where its keys were copied, for 'localhsm report'.

sources = files(
  'counted.c',
  'guesses.c',
  'json.c',
  'rehearsal.c',
  'words.c',
  'movement/losses.c',
  'movement/movement.c',
  'movement/origin.c',
  'movement/outcome.c',
  'movement/protection.c',
  'movement/record.c',
  'movement/repairs.c',
  'movement/rollback.c',
  'movement/signing.c',
  'movement/sites.c',
  'movement/twins.c',
  'page/keys.c',
  'page/log.c',
  'page/losses.c',
  'page/page.c',
  'page/rollback.c',
  'page/verdict.c',
)
rehearsal = static_library('rehearsal', sources, kwargs: layer)
