# Parses the saved inventory of real clusters.

sources = files(
  'answer.c',
  'clones.c',
  'cluster.c',
  'collected.c',
  'count.c',
  'directory.c',
  'encoding.c',
  'file.c',
  'folder.c',
  'json.c',
  'key.c',
  'lists.c',
  'merge.c',
  'origin.c',
  'prefix.c',
  'presume.c',
  'read.c',
  'rows.c',
  'scan.c',
  'sdk3-key.c',
  'sdk3.c',
  'terminal.c',
  'user.c',
  'yaml.c',
)
lists = static_library('lists', sources, kwargs: layer)
