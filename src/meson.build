# The engine, lowest layer first. tests/checks/layers.py says what each layer may include.
#
# A 'localhsm' command that needs more than one call to the engine should be a tool. To add one, use its name
# everywhere:
# 1. Put the code in lab/NAME, and add that directory here and to tests/checks/layers.py. Declare the interface in
#    include/lab/NAME.h. Allocate the result from a struct pool, write reports with lab/document/page.h, format counts
#    with include/base/plural.h, and define JSON output with the macros in lab/document/columns.h.
# 2. Add the command as commands/localhsm/NAME.c. If its JSON output has a 'passed' field, add it to JUDGES in
#    tests/table/own_commands.py, and to the list in commands/localhsm/manual.c. To keep it out of the journal, set
#    'is_unrecorded' in commands/localhsm/app.c.
# 3. Describe it in docs/NAME.md, add that page to a chain in tests/docs/meson.build, and add a row to ARCHITECTURE.md.
# 4. Put the tests in tests/unit/lab/NAME, tests/features/NAME, and tests/transcripts/NAME. List each in its parent's
#    meson.build, and add a row to tests/features.txt.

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
