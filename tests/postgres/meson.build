# Tests of shared estates. Each starts PostgreSQL servers of its own. Only `scripts/test postgres` runs them.
# Give each the suite 'postgres', and a name that begins with 'postgres-'.

test('postgres-server', python, args: files('server.py'), env: base_env, depends: programs, suite: 'postgres', timeout: 120)
test('postgres-commands', python, args: files('commands.py'), env: test_env, depends: tested, suite: 'postgres', timeout: 240)
test('postgres-page', python, args: [files('page.py'), 'docs/sharing' + '.md', '2'], env: base_env, depends: programs,
  suite: 'postgres', timeout: 120)
