# Checks our results against independent implementations, such as OpenSSL and SoftHSM. See README.md.

# These reference programs share no code with localhsm, so they are built without sanitizers.
evp = executable('evp', 'evp.c', dependencies: [openssl], override_options: ['b_sanitize=none'])
softhsm = executable('softhsm', 'softhsm.c',
  dependencies: [p11_kit.partial_dependency(compile_args: true, includes: true),
    cc.find_library('dl', required: false)],
  override_options: ['b_sanitize=none'])

interop_env = base_env + {
  'LOCALHSM_TEST_EVP': evp.full_path(),
  'LOCALHSM_TEST_SOFTHSM': softhsm.full_path(),
}

test('interop/x509', python, args: files('x509.py'), depends: [programs, evp, softhsm],
  env: interop_env, suite: ['interop', 'thorough'], timeout: 300)

# This test looks for memory errors by trying thousands of corrupted keys, so it runs only under a sanitizer.
if is_sanitized
  test('interop/altered_keys', python, args: files('altered_keys.py'), depends: [programs, evp, softhsm],
    env: interop_env, suite: 'interop', timeout: 300, priority: 10)
endif

foreach name : ['key_files', 'sign', 'softhsm', 'wrap']
  test('interop' / name, python, args: files(name + '.py'), depends: [programs, evp, softhsm],
    env: interop_env + (name == 'sign' ? own_crypto : {}),
    suite: ['interop', 'long', name == 'sign' ? 'thorough' : 'exhaustive'],
    timeout: 300, priority: 10)
endforeach

test('interop/cloudhsm_mgmt_util', python, args: files('cloudhsm_mgmt_util.py'), depends: [programs, evp, softhsm],
  env: interop_env, suite: ['interop', 'thorough'], timeout: 300)

test('interop/key_mgmt_util', python, args: files('key_mgmt_util.py'), depends: [programs, evp, softhsm],
  env: interop_env, suite: ['interop', 'thorough'], timeout: 300)

# This test can't run under a sanitizer, because it loads SoftHSM, which isn't instrumented, along with our library.
unsanitized += [[foreign_host, ['interop/softhsm_table']]]
if not is_sanitized
  test('interop/softhsm_table', python, args: files('softhsm_table.py'), depends: [programs, pkcs11_module],
    env: base_env + {'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()}, suite: 'interop', timeout: 120)
endif
