# Documents as text, Markdown and HTML.

sources = files(
  'page.c',
  'page-flow.c',
  'page-form.c',
  'page-style.c',
  'page-table.c',
)
document = static_library('document', sources, kwargs: layer)
