# Runs a command with a fault at each of its changes, and compares the ends.

sources = files(
  'changes.c',
  'client.c',
  'copy.c',
  'descendants.c',
  'drill.c',
  'end/compare.c',
  'end/item.c',
  'end/read.c',
  'input.c',
  'isolation.c',
  'listing.c',
  'output/findings.c',
  'output/grid.c',
  'output/json.c',
  'output/junit.c',
  'output/page.c',
  'output/words.c',
  'process.c',
  'run.c',
  'trial.c',
)
drill = static_library('drill', sources, kwargs: layer)
