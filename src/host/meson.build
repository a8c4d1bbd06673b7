# Finds localhsm's directories, and opens the configuration, log, and estate for a program or library.

sources = files(
  'application.c',
  'application-advice.c',
  'application-report.c',
  'doubtful.c',
  'home.c',
  'home-access.c',
  'home-client.c',
  'home-sandbox.c',
  'home-sudo.c',
  'host.c',
  'luna.c',
  'machine.c',
  'program.c',
  'risk-count.c',
  'risk-report.c',
  'strict.c',
  'trial.c',
)
host = static_library('host', sources, kwargs: layer)
