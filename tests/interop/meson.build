# Programs of others judge: see README.md.

# The strangers share nothing with the programs, so they are not instrumented as those are.
evp = executable('evp', 'evp.c', dependencies: [openssl], override_options: ['b_sanitize=none'])
softhsm = executable('softhsm', 'softhsm.c',
  dependencies: [p11_kit.partial_dependency(compile_args: true, includes: true),
    cc.find_library('dl', required: false)],
  override_options: ['b_sanitize=none'])

interop_env = base_env + {
  'LOCALHSM_TEST_EVP': evp.full_path(),
  'LOCALHSM_TEST_SOFTHSM': softhsm.full_path(),
}

test('x509', python, args: files('x509.py'), depends: [programs, evp, softhsm],
  env: interop_env, suite: ['interop', 'thorough'], timeout: 300)

# Thousands of keys that are none: what they do to memory is the question, which a sanitizer answers.
if is_sanitized
  test('altered-keys', python, args: files('altered_keys.py'), depends: [programs, evp, softhsm],
    env: interop_env, suite: 'interop', timeout: 300, priority: 10)
endif

foreach name : ['key_files', 'sign', 'softhsm', 'wrap']
  test(name, python, args: files(name + '.py'), depends: [programs, evp, softhsm],
    env: interop_env + (name == 'sign' ? own_crypto : {}),
    suite: ['interop', 'long', 'thorough'], timeout: 300, priority: 10)
endforeach

test('cloudhsm_mgmt_util', python, args: files('cloudhsm_mgmt_util.py'), depends: [programs, evp, softhsm],
  env: interop_env, suite: 'interop', timeout: 300)

test('key_mgmt_util', python, args: files('key_mgmt_util.py'), depends: [programs, evp, softhsm],
  env: interop_env, suite: ['interop', 'thorough'], timeout: 300)

# Python loads both PKCS #11 libraries, and SoftHSM is not instrumented.
unsanitized += [[foreign_host, ['pkcs11-softhsm-table']]]
if not is_sanitized
  test('pkcs11-softhsm-table', python, args: files('softhsm_table.py'), depends: [programs, pkcs11_module],
    env: base_env + {'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()}, suite: 'interop', timeout: 120)
endif
