# Runs the commands in README.md and in each page under docs/, as a reader would type them. Each chain is one shell
# session that runs the README and then its pages. A chain groups pages that need the same packages and targets.
#
# The number after each page is the expected count of blocks marked "not run", so that no block is skipped by accident.

chains = {}
foreach name, pages : {
  'start': {'docs/concepts': 1, 'docs/setup': 5, 'docs/tour': 0},
  'cluster': {'docs/clusters': 0, 'docs/sessions': 2, 'docs/check': 0, 'docs/faults': 0, 'docs/lab': 0,
    'docs/quorum': 5, 'docs/troubleshooting': 0, 'docs/sdk3': 0, 'docs/classic': 0, 'docs/examples': 1,
    'docs/fidelity': 0, 'docs/performance': 0, 'docs/upgrading': 0},
  'migration': {'docs/twin': 0, 'docs/plan': 0, 'docs/migrating': 1, 'docs/runbook': 0,
    'docs/report': 0, 'docs/verify': 0},
  'run': {'docs/run': 2, 'docs/ci': 4, 'docs/containers': 3, 'docs/drill': 1},
  'aws': {'docs/kms': 0, 'docs/scripts': 1, 'docs/aws': 2},
  'softhsm': {'docs/softhsm': 1},
  'applications': {'docs/applications': 5, 'docs/importing': 0, 'docs/services': 1, 'docs/parity': 9},
  'java': {'docs/java': 5},
}
  chain = [files('chain.py')]
  foreach page, not_run : pages
    chain += [page + '.md', not_run.to_string()]
  endforeach
  chains += {name: chain}
endforeach

foreach name : ['start', 'cluster', 'migration', 'run']
  test('docs/chain' / name, python, args: chains[name], depends: tested, env: test_env,
    suite: ['runbooks', name == 'start' ? [] : 'thorough'], timeout: 480)
endforeach

# This chain calls the AWS CLI outside of 'localhsm run', so it gets no network access.
test('docs/chain/aws', find_program('sh'),
  args: [files('../aws/alone.sh', '../aws/loopback.py'), python.full_path(), chains['aws']],
  depends: tested, env: test_env, suite: ['runbooks', 'thorough'], timeout: 600)

# These tests load our libraries into programs that aren't instrumented, so they can't run under a sanitizer.
unsanitized += [[foreign_host, ['docs/aws_recipe', 'docs/chain/applications', 'docs/chain/java', 'docs/chain/softhsm']]]
if p11_kit.found() and not is_sanitized
  pkcs11_page_env = test_env + {'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()}
  test('docs/chain/softhsm', python, args: chains['softhsm'], depends: [tested, pkcs11_module], env: pkcs11_page_env,
    suite: 'runbooks', timeout: 240)
  test('docs/chain/applications', python, args: chains['applications'], depends: [tested, openssl_tested],
    env: openssl_env, suite: ['runbooks', 'thorough'], timeout: 720)
  test('docs/aws_recipe', python, args: files('aws_recipe.py'), depends: [tested, pkcs11_module], env: pkcs11_page_env,
    suite: ['runbooks', 'exhaustive'], timeout: 600)
endif
if tests_java and not is_sanitized
  test('docs/chain/java', python, args: chains['java'], depends: [programs, jce], env: java_env,
    suite: ['runbooks', 'thorough'], timeout: 240)
endif

test('docs/readme', python, args: files('readme.py'), depends: tested, env: test_env + own_crypto, suite: 'runbooks',
  timeout: 120)

test('docs/readme_cli', python, args: files('readme_cli.py'), depends: tested, env: test_env, suite: 'runbooks')

test('docs/guesses', python, args: [files('guesses.py'), fidelity_page], depends: tested, env: base_env,
  suite: 'table')

test('docs/links', python, args: [files('links.py'), meson.project_build_root() / 'man'],
  depends: man_pages, env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'static')

test('docs/man_markdown/built', python, args: [files('../../man/to_markdown.py'), '--check', meson.project_build_root()],
  depends: man_pages, env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'static')

test('docs/man_markdown', python, args: files('man_markdown.py'), env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'static')
