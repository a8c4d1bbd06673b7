# This test covers the behavior of Luna appliances that transcript tests can't check.

test('lunash', python, args: files('appliance.py'),
  depends: judged, env: table_env, suite: 'terminal', timeout: 180)
