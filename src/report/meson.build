# Status, comparisons and rehearsals as JSON, text, Markdown and HTML.

sources = files(
  'page.c',
  'page-form.c',
  'rehearsal-page.c',
)
report = static_library('report', sources, kwargs: layer)
