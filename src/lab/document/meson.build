# This library writes reports as text, Markdown, HTML, CSV, and JUnit XML.

sources = files(
  'csv.c',
  'junit.c',
  'page.c',
  'page-flow.c',
  'page-form.c',
  'page-plot.c',
  'page-table.c',
  'screen.c',
  'verdict.c',
)
document = static_library('document', sources, kwargs: layer)
