# Compares the output of scripts/probe on a real cluster with its output on localhsm.

sources = files(
  'answer.c',
  'fields.c',
  'guesses.c',
  'page.c',
  'recording.c',
  'report.c',
  'steps.c',
)
parity = static_library('parity', sources, kwargs: layer)
