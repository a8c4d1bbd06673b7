# Sets up the environment in which a command finds the simulation in place of AWS.

sources = files(
  'aws-clients.c',
  'aws-profiles.c',
  'cover.c',
  'programs.c',
  'workspace.c',
)
sources += embed.process('aws-wrapper.sh', extra_args: 'aws_wrapper_sh')
run = static_library('run', sources, kwargs: layer)
