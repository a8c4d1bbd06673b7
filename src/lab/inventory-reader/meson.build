# Parses the saved inventory of real clusters.

sources = files(
  'answer.c',
  'clones.c',
  'cluster.c',
  'collected.c',
  'contradictions.c',
  'count.c',
  'directory.c',
  'file.c',
  'folder.c',
  'json.c',
  'key.c',
  'merge.c',
  'origin.c',
  'prefix.c',
  'presume.c',
  'read.c',
  'rows.c',
  'saved-inventory.c',
  'scan.c',
  'sdk3-key.c',
  'sdk3.c',
  'terminal.c',
  'user.c',
  'yaml.c',
)
inventory_reader = static_library('inventory-reader', sources, kwargs: layer)
