# Status, comparisons and rehearsals as JSON, text, Markdown and HTML.

sources = files(
  'comparison.c',
  'movement-json.c',
  'movement-words.c',
  'picture.c',
  'picture-assets.c',
  'picture-items.c',
  'picture-map.c',
  'picture-tables.c',
  'picture-words.c',
  'rehearsal.c',
  'rehearsal-json.c',
  'rehearsal-keys.c',
  'rehearsal-log.c',
  'rehearsal-page.c',
  'rehearsal-verdict.c',
  'rehearsal-way-back.c',
  'status.c',
)
report = static_library('report', sources, kwargs: layer)
