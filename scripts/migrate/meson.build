# The runbook. bundle.py finds the modules itself, and reports them to Ninja in a depfile.

bundle = [find_program('python3'), '-B', files('bundle.py')]

runbook_table = custom_target(output: 'runbook-files.c', depfile: 'runbook-files.c.d',
  command: [bundle, 'table', '@OUTPUT@', '@DEPFILE@'])

migrate_script = custom_target(output: 'migrate.sh', depfile: 'migrate.sh.d',
  command: [bundle, 'script', '@OUTPUT@', '@DEPFILE@'],
  install: true, install_dir: get_option('datadir') / 'localhsm', install_mode: 'rwxr-xr-x')
