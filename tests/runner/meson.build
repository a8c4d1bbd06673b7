# Sets up the test runner and its own tests. To use Meson's --gdb or --wrapper option, pass `--setup unsupervised`.

supervise = [python, '-IS', meson.current_source_dir() / 'supervise.py']
add_test_setup('supervised', exe_wrapper: supervise, is_default: true)
add_test_setup('postgres', timeout_multiplier: 2,
  exe_wrapper: supervise + [python.full_path(), '-IS', meson.current_source_dir() / '../postgres/over.py', 'test'])
add_test_setup('unsupervised')

foreach name, script : {'runner': 'runner_test.py', 'undeclared-packages': 'undeclared.py'}
  test(name, python, args: ['-B', files(script)], suite: ['runner', 'long'], timeout: 120)
endforeach

test('check-features', python, args: [files('features.py'), meson.project_build_root()], suite: 'static')
