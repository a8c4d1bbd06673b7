# Tests the status page in Chromium, without network access. Only `scripts/test browser` runs this test.

test('browser/status_page', find_program('sh'),
  args: [files('../aws/alone.sh', '../aws/loopback.py'), python.full_path(), files('status_page.py')],
  env: base_env, depends: programs, suite: 'browser', timeout: 120)
