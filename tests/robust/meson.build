# Robustness tests, which cover concurrent clients, killed processes, full disks, and damaged files.

robust = {'depends': tested, 'env': test_env, 'suite': 'robust', 'timeout': 300}
thoroughly = robust + {'suite': ['robust', 'thorough']}
test('robust/altered', python, args: files('altered.py'), kwargs: robust)
test('robust/one_schema', python, args: files('one_schema.py'), kwargs: robust)
test('robust/crowd', python, args: files('crowd.py'), is_parallel: false, kwargs: thoroughly)

breaker = []
unsanitized += [['a sanitizer intercepts the same calls as the library that it preloads',
  ['robust/broken_writes', 'robust/interrupted_commands', 'robust/key_store_writes', 'robust/set_access',
    'robust/short_of_memory', 'robust/statements']]]
if not is_sanitized
  breaker = shared_module('breaker', 'breaker.c', c_args: '-fvisibility=default',
    dependencies: cc.find_library('dl', required: false))
  tracer = shared_module('tracer', 'tracer.c', c_args: '-fvisibility=default',
    dependencies: [sqlite, cc.find_library('dl', required: false)])
  # The tracer can't intercept the PKCS #11 library's static SQLite, so build a copy that uses the shared SQLite.
  traced_module = shared_module('traced_pkcs11', objects: pkcs11_module.extract_all_objects(recursive: false),
    link_with: engine, dependencies: [cc.find_library('dl', required: false), dependency('threads')])
  tracer_env = {'LOCALHSM_TEST_TRACER': tracer.full_path(), 'LOCALHSM_TEST_TRACED': traced_module.full_path()}
  test('robust/statements', python, args: files('statements.py'), depends: [tested, traced_module, tracer],
    env: test_env + tracer_env,
    suite: 'robust', timeout: 120)
  foreach name : ['broken_writes', 'key_store_writes', 'set_access', 'short_of_memory']
    test('robust' / name, python, args: [files(name + '.py'), breaker], priority: 10, kwargs: thoroughly)
  endforeach
  test('robust/interrupted_commands', python, args: [files('interrupted_commands.py'), breaker], priority: 10,
    kwargs: robust + {'suite': ['robust', 'exhaustive']})
endif
test('robust/snapshots', python, args: [files('snapshots.py'), breaker], kwargs: thoroughly)
