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
  'compare',
  'overview',
  'twin',
  'migration',
  'report',
  'host',
  'server',
]
  subdir(name)
  engine = [get_variable(name)] + engine
endforeach
