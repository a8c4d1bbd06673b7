# The engine as a shared library: what it exports, and whether it gets along with the program that loads it.

layers_library = shared_library('layers', 'layers.c', link_whole: engine)
application = executable('application', 'application.c', export_dynamic: true,
  dependencies: [cc.find_library('dl', required: false), dependency('threads')])

test('exports', python, args: [files('exports.py'), layers_library, application],
  env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: ['applications', 'long'])
