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
sources += embed.process('page.css', extra_args: 'page_style')
document = static_library('document', sources, kwargs: layer)
