# Turns commands of the tools of Client SDK 3 into those of cloudhsm-cli.

sources = files(
  'command.c',
  'flow.c',
  'outline.c',
  'page.c',
  'rules.c',
  'script.c',
  'value.c',
  'words.c',
)
translate = static_library('translate', sources, kwargs: layer)
