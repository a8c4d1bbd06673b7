# These tests cover the Client SDK 3 tools, their configuration, and 'localhsm translate'.

look_toy = executable('look-toy', 'look-toy.c', link_with: [cli, json, base])

test('sdk3/look', python, args: [files('look.py'), look_toy],
  depends: judged, env: table_env, suite: 'terminal', timeout: 180)
test('sdk3/translate', python, args: files('translate.py'),
  depends: judged, env: table_env, suite: ['runbooks', 'thorough'], timeout: 180)
test('sdk3/dialect', python, args: files('dialect.py'),
  depends: judged, env: table_env, suite: ['terminal', 'thorough'], timeout: 300)
test('sdk3/key_mgmt_util', python, args: files('key_mgmt_util.py'),
  depends: judged, env: table_env, suite: 'runbooks', timeout: 180)
