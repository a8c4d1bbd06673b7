# Crowds, kills, full disks and damaged files.

robust = {'depends': tested, 'env': test_env, 'suite': 'robust', 'timeout': 300}
test('altered', python, args: files('altered.py'), kwargs: robust)
test('crowd', python, args: files('crowd.py'), is_parallel: false, kwargs: robust)

breaker = []
# A sanitizer intercepts the same calls as the breaker.
if not is_sanitized
  breaker = shared_module('breaker', 'breaker.c', c_args: '-fvisibility=default',
    dependencies: cc.find_library('dl', required: false))
  foreach name : ['broken_writes', 'interrupted_commands', 'key_store_writes', 'set_access', 'short_of_memory']
    test(name.replace('_', '-'), python, args: [files(name + '.py'), breaker], priority: 10, kwargs: robust)
  endforeach
endif
test('snapshots', python, args: [files('snapshots.py'), breaker], kwargs: robust)
