# These tests cover estates that are shared through PostgreSQL. Each test starts its own database servers,
# so the default tests omit them. Put each new test in the suite 'postgres'.

test('postgres/server', python, args: files('server.py'), env: base_env, depends: programs, suite: 'postgres',
  timeout: 120)
test('postgres/commands', python, args: files('commands.py'), env: test_env + table_env,
  depends: [tested, dumps], suite: 'postgres', timeout: 240)
test('postgres/page', python, args: [files('page.py'), 'docs/sharing' + '.md', '2'], env: base_env, depends: programs,
  suite: 'postgres', timeout: 120)
test('postgres/round_trips', python, args: files('round_trips.py'), depends: [programs, pkcs11_module],
  env: base_env + {'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()}, suite: 'postgres', timeout: 120)

# The following tests inject failures into database connections, client hosts, and database servers.
failures_env = openssl_env + {'PYTHONPATH': base_env['PYTHONPATH'] + ':' + tests / 'applications'}
if has_java
  failures_env += {'LOCALHSM_TEST_JDK': jdk, 'LOCALHSM_TEST_JAR': jce[0].full_path()}
endif
foreach name : ['absent_hosts', 'broken_changes', 'four_hosts', 'libraries', 'refusals', 'surroundings']
  test('postgres' / name, python, args: files(name + '.py'), env: failures_env,
    depends: [openssl_tested, has_java ? jce : []], suite: ['postgres', name == 'four_hosts' ? 'exhaustive' : []],
    priority: name == 'four_hosts' ? 10 : 5, timeout: 600)
endforeach
test('postgres/statements', python, args: files('statements.py'), env: base_env, depends: programs, suite: 'postgres',
  timeout: 120)
