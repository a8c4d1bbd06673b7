# The engine, lowest layer first. tests/checks/layers.py says what each layer may include.

engine = []
foreach name : [
  'base',
  'key',
  'crypto',
  'json',
  'store',
  'partition',
  'topology',
  'config',
  'kms',
  'luna',
  'estate',
  'client',
  'api',
  'lab',
  'lab/document',
  'lab/compare',
  'overview',
  'lab/twin',
  'lab/plan',
  'lab/verify',
  'report',
  'host',
  'server',
]
  subdir(name)
  engine = [get_variable(name.split('/')[-1])] + engine
endforeach
