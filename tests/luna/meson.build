# Luna appliances: what a transcript cannot show.

test('lunash', python, args: files('appliance.py'),
  depends: judged, env: table_env, suite: 'terminal', timeout: 180)
