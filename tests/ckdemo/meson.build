# These tests use keys in Luna partitions through ckdemo's menu.

foreach name : ['dialogue', 'mechanisms', 'rules']
  test('ckdemo-' + name, python, args: files(name + '.py'),
    depends: tested, env: test_env, suite: 'transcripts', timeout: 180)
endforeach

foreach name : ['classic', 'classic-master-key']
  test('ckdemo-' + name, find_program('env'),
    args: ['MODULE=' + pkcs11_module.full_path(), bash.full_path(), tests / 'runbooks' / 'published.sh', name],
    depends: [tested, pkcs11_module], env: test_env, suite: ['runbooks', 'long'], timeout: 120)
endforeach
