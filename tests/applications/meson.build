# These tests run applications against the PKCS #11 library and the OpenSSL engine and provider.

applications_env = base_env + {'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()}

# Check that our PKCS #11 headers compile with the include directories that an application would use.
static_library('vendor', 'vendor.c', 'standard.c', include_directories: include_directories('../../include/pkcs11'),
  dependencies: p11_kit.partial_dependency(compile_args: true, includes: true))

# Check that library code doesn't compile if it returns a PKCS #11 error code without a message for the log.
foreach what, body : {
  'a cause': ['refuse(CKR_DATA_INVALID, "why")', true],
  'a bare code': ['CKR_DATA_INVALID', false],
  'a code in the member': ['(struct result){.logged_code = CKR_DATA_INVALID}', false],
}
  program = '#include "libraries/pkcs11/result.h"\nstruct result f(void) { return @0@; }'.format(body[0])
  assert(cc.compiles(program, args: include_path, dependencies: p11_kit) == body[1], 'struct result, with ' + what)
endforeach

test('applications/slot-id', executable('slot-id', 'slot-id.c',
  dependencies: p11_kit.partial_dependency(compile_args: true, includes: true)), suite: 'applications')

walk = executable('walk', 'walk.c',
  dependencies: [p11_kit.partial_dependency(compile_args: true, includes: true), cc.find_library('dl', required: false),
    dependency('threads')])
walk_env = base_env + {
  'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path(),
  'LOCALHSM_TEST_WALK': walk.full_path(),
}
test('applications/walk', bash, args: files('walk.sh'), depends: [programs, pkcs11_module, walk],
  env: walk_env, suite: 'applications', timeout: 120)

foreach name : ['mechanisms', 'pkcs11-advice', 'pkcs11-causes', 'pkcs11-faults', 'pkcs11-handles', 'pkcs11-limits',
  'pkcs11-locale', 'pkcs11-logs', 'pkcs11-null', 'pkcs11-outages', 'pkcs11-quorum', 'pkcs11-strict',
  'protected-attributes', 'run-errors', 'run-warnings', 'sessions']
  test('applications' / name, python, args: files(name + '.py'), depends: [programs, pkcs11_module],
    env: applications_env, suite: ['applications', name == 'pkcs11-logs' ? 'thorough' : []], timeout: 120)
endforeach

hosts = ['access', 'gnutls', 'go', 'java', 'nginx', 'openssl', 'osslsigncode', 'pkcs11-tool', 'python', 'ssh']
foreach name : hosts
  unsanitized += [[foreign_host, ['applications' / name]]]
endforeach
foreach name : is_sanitized ? [] : hosts
  test('applications' / name, bash, args: files(name + '.sh'), depends: [programs, pkcs11_module],
    env: applications_env, suite: ['applications', name == 'java' ? 'exhaustive' : []], timeout: 120)
endforeach

# The following tests also use the OpenSSL engine and provider.
openssl_env = base_env + {'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()}
openssl_tested = [programs, pkcs11_module, openssl_libraries]
foreach kind, module : openssl_modules
  openssl_env += {'LOCALHSM_TEST_' + kind.to_upper(): module.full_path()}
endforeach
unsanitized += [[foreign_host, ['runbooks/published/classic-ca']]]
if 'engine' in openssl_modules and not is_sanitized
  test('runbooks/published/classic-ca', bash, args: [tests / 'runbooks' / 'published.sh', 'classic-ca'],
    depends: openssl_tested, env: openssl_env, suite: ['runbooks', 'long'], timeout: 120)
endif
unsanitized += [[foreign_host, ['applications/engine-start']]]
if 'engine' in openssl_modules and not is_sanitized
  test('applications/engine-start', bash, args: [files('engine-start.sh'), 'engine'], depends: openssl_tested,
    env: openssl_env, suite: ['applications', 'openssl'], timeout: 180)
endif
foreach name : ['error-queue', 'exit-handler', 'reference-bypass']
  helper = executable(name, name + '.c',
    dependencies: [openssl, p11_kit.partial_dependency(compile_args: true, includes: true),
      cc.find_library('dl', required: false)])
  test('applications' / name, bash, args: [files(name + '.sh'), helper, get_option('b_sanitize')],
    depends: openssl_tested, env: openssl_env, suite: ['applications', 'openssl'], timeout: 180)
endforeach
if 'engine' in openssl_modules and has_archives
  test('applications/own-libcrypto', bash,
    args: [files('own-libcrypto.sh'), executable('own-libcrypto', 'reference-bypass.c',
      link_args: crypto_archives, dependencies: [openssl.partial_dependency(compile_args: true), system_libraries])],
    depends: openssl_tested, env: openssl_env, suite: ['applications', 'openssl'], timeout: 180)
endif
unsanitized += [['a sanitizer makes the frames larger', ['applications/job-stack']]]
if not is_sanitized
  test('applications/job-stack', bash,
    args: [files('job-stack.sh'), executable('job-stack', 'job-stack.c', dependencies: openssl)],
    depends: openssl_tested, env: openssl_env, suite: ['applications', 'openssl'], timeout: 180)
endif
signers = executable('signers', 'signers.c', dependencies: [openssl, dependency('threads')])
foreach way, servers : {'engine': ['nginx', 'apache'], 'provider': ['nginx', 'haproxy'], 'provider-first': ['nginx']}
  if way.split('-')[0] not in openssl_modules
    continue
  endif
  cases = {
    'openssl-threads' / way: [files('openssl-threads.sh'), way, signers],
    'openssl-commands' / way: [files('openssl-commands.sh'), way],
  }
  foreach server : servers
    cases += {'openssl-server' / way + '-' + server: [files('openssl-server.sh'), way, server]}
  endforeach
  foreach name, arguments : cases
    if is_sanitized and not name.startswith('openssl-threads')
      unsanitized += [[foreign_host, ['applications' / name]]]
      continue
    endif
    is_slow = way == 'provider-first' or name.startswith('openssl-server')
    test('applications' / name, bash, args: arguments, depends: openssl_tested, env: openssl_env,
      suite: ['applications', 'openssl', is_slow ? 'thorough' : []], timeout: 180)
  endforeach
endforeach

foreach name : ['host_process', 'kills']
  test('applications' / name, python, args: files(name + '.py'), depends: openssl_tested, env: openssl_env,
    suite: ['applications', name == 'kills' ? 'thorough' : []], timeout: 120)
endforeach

unsanitized += [['its programs end without freeing what they have opened', ['applications/program_exit']],
  [foreign_host, ['applications/drill-daemon', 'applications/node']]]
if not is_sanitized
  test('applications/program_exit', python, args: files('program_exit.py'), depends: openssl_tested, env: openssl_env,
    suite: 'applications', timeout: 120)
  test('applications/drill-daemon', bash, args: files('drill-daemon.sh'), depends: openssl_tested, env: openssl_env,
    suite: ['applications', 'thorough'], timeout: 180)
  test('applications/node', bash, args: files('node.sh'), depends: openssl_tested, env: openssl_env,
    suite: ['applications', 'openssl'], timeout: 120)

  # Repeat some application tests with each localhsm setting that changes the libraries' behavior.
  foreach setting : ['strict on', 'logs changes']
    foreach name, arguments : {
      'java': files('java.sh'),
      'nginx': files('nginx.sh'),
      'node': files('node.sh'),
      'pkcs11-tool': files('pkcs11-tool.sh'),
      'openssl-server/provider-haproxy': [files('openssl-server.sh'), 'provider', 'haproxy'],
      'openssl-server/provider-nginx': [files('openssl-server.sh'), 'provider', 'nginx'],
    }
      test('applications' / name / 'setting-' + setting.split()[0], bash, args: arguments, depends: openssl_tested,
        env: openssl_env + {'LOCALHSM_TEST_SETTING': setting}, suite: ['applications', 'exhaustive'], timeout: 180)
    endforeach
  endforeach
endif

subdir('embedding')
