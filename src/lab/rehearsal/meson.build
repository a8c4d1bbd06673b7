# What a rehearsal did and where its keys went, for localhsm report.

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
  'movement/signing.c',
  'movement/sites.c',
  'movement/twins.c',
  'movement/way-back.c',
  'page/keys.c',
  'page/log.c',
  'page/losses.c',
  'page/page.c',
  'page/verdict.c',
  'page/way-back.c',
)
rehearsal = static_library('rehearsal', sources, kwargs: layer)
