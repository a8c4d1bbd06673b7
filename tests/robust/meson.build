# Crowds, kills, full disks, edited state, full HSMs, and long walks through commands.

foreach name : ['altered', 'declared', 'faults', 'filters', 'gone', 'one_key', 'outputs', 'pages', 'repairs', 'seen']
  test(name.replace('_', '-'), python, args: files(name + '.py'),
    depends: tested, env: test_env, suite: 'robust', timeout: 180)
endforeach

# They sign by the openssl command line.
foreach name : ['audit', 'lacking', 'lasting', 'saved', 'texts']
  test(name, python, args: files(name + '.py'), depends: tested, env: test_env, suite: 'robust', timeout: 180)
endforeach

# It wraps keys outside, as the tests of interop do.
test('secrets', python, args: files('secrets.py'), depends: tested,
  env: test_env, suite: 'robust', timeout: 180)

# They do the same things many times: once is enough for a sanitizer, and other tests do that.
foreach name : ['alone', 'approvals', 'capacity', 'guessing', 'fixing', 'following', 'hostile_text', 'mutual_tls', 'templates',
    'rehearsal', 'twin', 'twin_lists']
  test(name.replace('_', '-'), python, args: files(name + '.py'),
    depends: tested, env: test_env, suite: ['robust', 'long'], timeout: 300, priority: 10)
endforeach

test('renewal', python, args: files('renewal.py'), depends: tested, env: test_env, suite: 'robust', timeout: 180)
test('collect', python, args: files('collect.py'), depends: tested, env: test_env, suite: ['robust', 'long'], timeout: 300)

test('crowd', python, args: files('crowd.py'),
  depends: tested, env: test_env, suite: 'robust', timeout: 180, is_parallel: false)

breaking = []
# A sanitizer has its own say about writes, before the breaker has.
if not is_sanitized
  breaker = shared_module('breaker', 'breaker.c', c_args: '-fvisibility=default',
    dependencies: cc.find_library('dl', required: false))
  test('broken-writes', python, args: [files('broken_writes.py'), breaker],
    depends: tested, env: test_env, suite: 'robust', timeout: 300)
  test('true-answers', python, args: [files('true_answers.py'), breaker],
    depends: tested, env: test_env, suite: 'robust', timeout: 300, priority: 10)
  test('short-of-memory', python, args: [files('short_of_memory.py'), breaker],
    depends: tested, env: test_env, suite: 'robust', timeout: 180)
  test('key-store-writes', python, args: [files('key_store_writes.py'), breaker],
    depends: tested, env: test_env, suite: 'robust', timeout: 180)
  test('dates', python, args: files('dates.py'), depends: tested, env: test_env, suite: 'robust', timeout: 180)
  test('set-access', python, args: [files('set_access.py'), breaker],
    depends: tested, env: test_env, suite: 'robust', timeout: 180)
  breaking = [breaker]
endif

test('snapshots', python, args: [files('snapshots.py'), breaking],
  depends: tested, env: test_env, suite: 'robust', timeout: 180)
