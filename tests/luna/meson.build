# Luna appliances: what a transcript cannot show.

test('luna-appliance', python, args: files('appliance.py'),
  depends: judged, env: table_env, suite: 'terminal', timeout: 180)
