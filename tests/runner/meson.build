# Sets up the test runner and its own tests. To use Meson's --gdb or --wrapper option, pass `--setup unsupervised`.

supervise = [python, '-IS', meson.current_source_dir() / 'supervise.py']
add_test_setup('supervised', exe_wrapper: supervise, is_default: true)
add_test_setup('postgres', timeout_multiplier: 2,
  exe_wrapper: supervise + [python.full_path(), '-IS', meson.current_source_dir() / '../postgres/over.py', 'test'])
add_test_setup('unsupervised')

foreach name : ['runner_test', 'undeclared']
  test('runner' / name, python, args: ['-B', files(name + '.py')], suite: ['runner', 'long'], timeout: 120)
endforeach
