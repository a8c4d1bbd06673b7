# Builds the engine as a shared library, and tests its exports and that it doesn't conflict with the host program.

layers_library = shared_library('layers', 'layers.c', link_whole: engine)
application = executable('application', 'application.c', export_dynamic: true,
  dependencies: [cc.find_library('dl', required: false), dependency('threads')])

test('applications/embedding/exports', python, args: [files('exports.py'), layers_library, application],
  env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: ['applications', 'long'])
