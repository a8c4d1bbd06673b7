# Tests estates that earlier releases created. faketime sets the programs' clock back to the release date.
unsanitized += [[beside_faketime, ['released', 'released-further', 'postgres-released']]]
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

# The default test run only opens the files from each release. The 'thorough' suite also loads their snapshots and makes
# new changes.
foreach name, option : {'released': '-k', 'released-further': '--except'}
  test(name, python, args: [files('released.py'), option, 'test_files_answer'],
    depends: [programs, pkcs11_module, openssl_libraries, has_java ? jce : []],
    env: released_env, suite: ['robust', name == 'released' ? [] : 'thorough'], timeout: 180, priority: 10)
endforeach
test('postgres-released', python, args: files('shared.py'),
  depends: [programs, pkcs11_module, openssl_libraries, has_java ? jce : []],
  env: released_env, suite: 'postgres', timeout: 240, priority: 5)
