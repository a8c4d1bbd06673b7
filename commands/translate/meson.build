# localhsm translate.

sources = files(
  'translate-command.c',
  'translate-page.c',
  'translate-rules.c',
  'translate-script.c',
  'translate-value.c',
  'translate-words.c',
)
translate = static_library('commands-translate', sources, c_args: version, kwargs: layer)
