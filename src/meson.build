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
  'lab/document',
  'lab/up',
  'lab/apply',
  'lab/approve',
  'lab/key',
  'lab/inventory-reader',
  'lab/twin',
  'lab/inventory',
  'lab/compare',
  'lab/check',
  'lab/plan',
  'lab/verify',
  'lab/status',
  'lab/rehearsal',
  'lab/drill',
  'lab/parity',
  'lab/doctor',
  'lab/run',
  'lab/translate',
  'host',
  'server',
]
  subdir(name)
  engine = [get_variable(name.split('/')[-1].underscorify())] + engine
endforeach
