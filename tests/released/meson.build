# Tests estates that earlier releases created. faketime sets the programs' clock back to the release date.
unsanitized += [[beside_faketime, ['released/released', 'released/released/further', 'released/released/exhaustive',
  'released/shared', 'released/shared/exhaustive']]]
if is_sanitized
  subdir_done()
endif

released_env = base_env + {'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()}
foreach kind, module : openssl_modules
  released_env += {'LOCALHSM_TEST_' + kind.to_upper(): module.full_path()}
endforeach
if has_java
  released_env += {'LOCALHSM_TEST_JAR': jce[0].full_path()}
endif

# The default test run only opens the files from each release. The 'thorough' suite also loads their snapshots, makes
# new changes, and finishes the slow migrations of two releases. The 'exhaustive' suite finishes the others.
foreach name, part : {
  'released/released': {'options': ['-k', 'test_files_answer'], 'suite': []},
  'released/released/further': {'options': ['--no-exhaustive', '--except', 'test_files_answer'], 'suite': 'thorough'},
  'released/released/exhaustive': {'options': '--exhaustive', 'suite': 'exhaustive'},
}
  test(name, python, args: [files('released.py'), part['options']],
    depends: [programs, pkcs11_module, openssl_libraries, has_java ? jce : []],
    env: released_env, suite: ['robust', part['suite']], timeout: 600, priority: 10)
endforeach
if not has_postgres
  subdir_done()
endif
foreach name, option : {'released/shared': '--no-exhaustive', 'released/shared/exhaustive': '--exhaustive'}
  test(name, python, args: [files('shared.py'), option],
    depends: [programs, pkcs11_module, openssl_libraries, has_java ? jce : []],
    env: released_env, suite: ['postgres', option == '--exhaustive' ? 'exhaustive' : []], timeout: 900, priority: 5)
endforeach
