# The status page in Chromium, without a network. Only `scripts/test browser` runs it.

test('browser', find_program('sh'),
  args: [files('../aws/alone.sh', '../aws/loopback.py'), python.full_path(), files('status_page.py')],
  env: base_env, depends: programs, suite: 'browser', timeout: 120)
