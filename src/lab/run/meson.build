# Runs a command in an environment that uses localhsm instead of AWS.

sources = files(
  'aws-clients.c',
  'aws-files.c',
  'aws-profiles.c',
  'child.c',
  'cover.c',
  'diagnostics.c',
  'libraries.c',
  'network.c',
  'places.c',
  'programs.c',
  'workspace.c',
)

# The path is relative so that it stays valid in a staged or moved installation.
libdir_from_bindir = run_command('realpath', '--canonicalize-missing', '--no-symlinks',
  '--relative-to', get_option('prefix') / get_option('bindir'), get_option('prefix') / get_option('libdir'),
  check: true).stdout().strip()
run = static_library('run', sources,
  kwargs: layer + {'c_args': layer['c_args'] + [
    '-DLIBDIR_FROM_BINDIR="@0@"'.format(libdir_from_bindir)]})
