# Sets up the test runner and its own tests. To use Meson's --gdb or --wrapper option, pass `--setup unsupervised`.

supervise = [python, '-IS', meson.current_source_dir() / 'supervise.py']

# On a machine that has AWS's client or configuration, supervise.py gives the tests this variant of localhsm.
clean_machine = executable('localhsm', 'clean-machine.c', mains['localhsm'], c_args: version + ['-DPROGRAM=localhsm'],
  link_with: [tables['localhsm'], cli] + engine, dependencies: [portable['crypto'], fast_linker],
  link_args: '-Wl,--wrap=run_has_real_sdk,--wrap=network_find_aws_file')

# Plain `meson test` runs the default tests, and skips those that need a missing package or an omitted part. The time
# limits of the tests assume an idle machine, hence the multiplier.
stubs = meson.current_build_dir() / 'stubs'
run_command(python, '-B', files('stub_missing.py'), stubs, has_endpoint ? [] : 'libmicrohttpd-dev', check: true)
default_env = environment({'LOCALHSM_TEST_STUBS': stubs})
# Prefer the system's programs, as scripts/test does. Servers such as nginx aren't in an ordinary user's PATH.
default_env.prepend('PATH', '/usr/sbin:/usr/bin:/sbin:/bin')
add_test_setup('default', exe_wrapper: supervise, is_default: true, timeout_multiplier: 5,
  exclude_suites: ['thorough', 'exhaustive', 'static', 'postgres', 'browser'], env: default_env)
# This setup can select any test, and a missing package is a failure. scripts/test uses it.
add_test_setup('all', exe_wrapper: supervise)
add_test_setup('postgres', timeout_multiplier: 2,
  exe_wrapper: supervise + [python.full_path(), '-IS', meson.current_source_dir() / '../postgres/over.py', 'test'])
add_test_setup('unsupervised')

foreach name : ['runner_test', 'undeclared']
  test('runner' / name, python, args: ['-B', files(name + '.py')], suite: ['runner', 'long'], timeout: 120)
endforeach
