# The commands of README.md and of the pages under docs/, run as a reader types them. After each page: how many of its
# blocks no test can run, so that none is left out by accident.

forward = []
backward = []
foreach page, not_run : {
  'README': 2,
  'docs/check': 0,
  'docs/ci': 3,
  'docs/classic': 0,
  'docs/clusters': 0,
  'docs/containers': 3,
  'docs/drill': 0,
  'docs/faults': 0,
  'docs/fidelity': 0,
  'docs/from-sdk3': 0,
  'docs/lab': 0,
  'docs/migrating': 1,
  'docs/parity': 1,
  'docs/plan': 0,
  'docs/quorum': 4,
  'docs/report': 0,
  'docs/troubleshooting': 0,
  'docs/twin': 0,
  'docs/upgrading': 0,
  'docs/verify': 0,
  'docs/performance': 0,
  'docs/run': 1,
  'docs/runbook': 1,
  'docs/sdk3': 0,
  'docs/sessions': 0,
  'docs/setup': 5,
  'docs/tour': 0,
}
  name = 'page-' + page.split('/')[-1].to_lower()
  run = [page + '.md', not_run.to_string()]
  test(name, python, args: [files('run.py'), run, 'bash'], depends: tested, env: test_env,
    suite: ['runbooks', 'thorough'], timeout: 120)
  if page == 'README'
    readme = run
  else
    forward += run
    backward = run + backward
  endif
endforeach

test('page-readme-prose', python, args: files('readme.py'), depends: tested, env: test_env, suite: 'runbooks',
  timeout: 120)

# Each page also runs after the README, and both before and after each other page. Skipped without that shell.
foreach shell, pages : {'sh': forward, 'zsh': backward}
  test('pages-' + shell, python, args: [files('chain.py'), shell, readme, pages], depends: tested,
    env: test_env + (shell == 'zsh' ? own_crypto : {}),
    suite: ['runbooks', 'long', shell == 'sh' ? [] : 'thorough'], priority: 20, timeout: 600)
endforeach

unsanitized += [[foreign_host, ['page-applications', 'page-java']]]
# The same of the page that needs the library, which other programs load.
if not is_sanitized
  test('page-applications', python, args: [files('chain.py'), 'bash', 'docs/applications' + '.md', '5'],
    depends: [tested, openssl_tested], env: openssl_env, suite: ['runbooks', 'thorough'], timeout: 120)
endif

if tests_java and not is_sanitized
  test('page-java', python, args: [files('chain.py'), 'bash', 'docs/java' + '.md', '4'],
    depends: [programs, jce], env: java_env, suite: ['runbooks', 'thorough'], timeout: 120)
endif

# AWS CLI must not find a way out.
foreach page, not_run : {'docs/aws': 2, 'docs/kms': 0}
  test('page-' + page.split('/')[-1], find_program('sh'),
    args: [files('../aws/alone.sh', '../aws/loopback.py'), python.full_path(), files('chain.py'), 'bash',
      page + '.md', not_run.to_string()],
    depends: tested, env: test_env, suite: ['runbooks', 'thorough'], timeout: 120)
endforeach

test('count-of-guesses', python, args: [files('guesses.py'), fidelity_page], depends: tested, env: base_env,
  suite: 'table')

test('check-pages', python, args: [files('links.py'), meson.project_build_root() / 'man'],
  depends: man_pages, env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'static')
