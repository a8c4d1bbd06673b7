# Builds the checks of 'localhsm doctor', which diagnoses a host's client setup.

sources = files(
  'access.c',
  'cluster.c',
  'component.c',
  'credentials.c',
  'database.c',
  'environment.c',
  'estate.c',
  'examine.c',
  'findings.c',
  'junit.c',
  'maven.c',
  'openssl.c',
  'repair.c',
  'rules.c',
  'sdk3.c',
  'target.c',
  'text.c',
)
doctor = static_library('doctor', sources, kwargs: layer)
