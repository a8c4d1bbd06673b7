# Starts a command where it finds the simulation in place of AWS.

sources = files(
  'aws-clients.c',
  'aws-profiles.c',
  'child.c',
  'cover.c',
  'network.c',
  'places.c',
  'programs.c',
  'workspace.c',
)
sources += embed.process('aws-wrapper.sh', extra_args: 'aws_wrapper_sh')
run = static_library('run', sources, kwargs: layer)
