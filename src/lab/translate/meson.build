# Translates Client SDK 3 commands into cloudhsm-cli commands.

sources = files(
  'command.c',
  'flow.c',
  'leftovers.c',
  'outline.c',
  'page.c',
  'rules.c',
  'script.c',
  'value.c',
  'words.c',
)
translate = static_library('translate', sources, kwargs: layer)
