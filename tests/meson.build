# Defines the tests. Each unit test links one layer, and all other tests run the built programs.
# Name each test after its path, as README.md describes.

must_have = get_option('tests') == 'true'
check = dependency('check', version: '>=0.15', required: must_have)
# Prefer the system's Python, because it has the modules that scripts/deps installs.
python = find_program('/usr/bin/python3', 'python3', required: must_have)
bash = find_program('bash', required: must_have)
missing = []
foreach name, found : {'check': check, 'python3': python, 'bash': bash}
  if not found.found()
    missing += name
  endif
endforeach
if missing.length() > 0
  summary('Tests', 'off: they need ' + ', '.join(missing))
  subdir_done()
endif
summary('Tests', 'on')

# Link the many small test programs with gold, which is faster than GNU ld. Installed binaries use the default linker.
fast_linker = declare_dependency(
  link_args: cc.get_linker_id() == 'ld.bfd' ? cc.get_supported_link_arguments('-fuse-ld=gold') : [])

# Add this to a test's environment to turn off the cache of primes and password hashes (see runner/share-crypto.c), so
# that the programs compute their own.
own_crypto = {'LOCALHSM_TEST_CRYPTO': ''}

subdir('runner')
# This library validates command tables. Both the CLI unit tests and tests/table use it.
table_faults = static_library('table-faults', 'table/faults.c')

subdir('unit')

program_paths = []
foreach program : programs
  program_paths += program.full_path()
endforeach

tests = meson.current_source_dir()
# The base environment for every test that runs the programs. Each folder adds any other paths that its tests need.
base_env = {
  'LOCALHSM_TEST_PROGRAMS': ':'.join(program_paths),
  'LOCALHSM_TEST_BUILD': meson.project_build_root(),
  'PYTHONDONTWRITEBYTECODE': '1',
  'PYTHONPATH': tests / 'lib' + ':' + tests / 'interop',
}
is_sanitized = get_option('b_sanitize') != 'none'
if is_sanitized
  sanitizer = {'address': 'asan', 'thread': 'tsan', 'memory': 'msan', 'undefined': 'ubsan_standalone', 'leak': 'lsan'}.get(
    get_option('b_sanitize').split(',')[0])
  runtime = cc.get_id() == 'clang' ? 'libclang_rt.@0@-@1@.so' : 'lib@0@.so'
  runtime = runtime.format(cc.get_id() == 'clang' ? sanitizer : sanitizer.split('_')[0], host_machine.cpu_family())
  base_env += {
    'LOCALHSM_TEST_SLOWNESS': '4',
    'LOCALHSM_TEST_SANITIZER': run_command(cc.cmd_array(), '-print-file-name=' + runtime, check: true).stdout().strip(),
  }
endif
# Tests that can't run under a sanitizer. Each entry is [reason, list of test names].
unsanitized = []
beside_faketime = 'faketime cannot be loaded beside a sanitizer'
foreign_host = 'its scripts load the libraries into programs that have no sanitizer'

# This folder must come first, because it builds the 'evp' program that other folders use.
subdir('interop')
test_env = base_env + {'LOCALHSM_TEST_EVP': evp.full_path()}
# A test that uses test_env must list these targets in `depends`, so that `meson test` builds them first. The
# test checks/depends enforces this.
tested = [programs, clean_machine, evp]
# A test that can also run without the PKCS #11 library uses these instead of pkcs11_module.
optional_pkcs11 = p11_kit.found() ? [pkcs11_module] : []
optional_pkcs11_env = p11_kit.found() ? {'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()} : {}

if get_option('share-crypto')
  test('runner/share_crypto', python, args: files('runner/share_crypto.py'), depends: tested, env: test_env,
    suite: 'runner')
endif

subdir('table')
subdir('transcripts')
subdir('sdk3')
subdir('classic')
subdir('features')
subdir('robust')

foreach name : ['session', '3des', 'demo', 'install', 'opt']
  test('runbooks' / name, bash, args: tests / 'runbooks' / name + '.sh',
    depends: [tested, man_pages, migrate_script, optional_pkcs11, openssl_libraries, has_java ? [jce, jce_native] : []],
    env: test_env, suite: ['runbooks', name == 'install' ? 'thorough' : []], timeout: 120)
endforeach

# Run the example scripts that are shipped in scripts/runbooks. The test runbooks/demo runs 3des.sh.
foreach name : ['adding-an-hsm', 'backup-restore', 'blue-green', 'cross-region', 'custodian', 'in-place', 'kms',
  'quorum', 'classic-clone', 'classic-deprovision', 'sdk3-custodian', 'sdk3-quorum', 'sdk3-sync-key', 'sdk3-transfer']
  test('runbooks/published' / name, bash, args: [tests / 'runbooks' / 'published.sh', name],
    depends: tested, env: test_env, suite: ['runbooks', 'long'], timeout: 120)
endforeach

test('runbooks/key-ceremony', bash, args: tests / 'runbooks' / 'key-ceremony.sh',
  depends: tested, env: test_env, suite: ['runbooks', 'long', 'thorough'], timeout: 240)

# The published examples and the transcripts use clusters with two HSMs, so these tests use one and three.
foreach name : ['quorum', 'mfa']
  foreach hsms : ['1', '3']
    test('runbooks' / name / hsms, bash, args: [tests / 'runbooks' / name + '.sh', hsms],
      depends: tested, env: test_env, suite: ['runbooks', 'long', 'exhaustive'], timeout: 120)
  endforeach
endforeach

foreach name : ['hints', 'job_control', 'next_steps', 'pasting', 'progress', 'quorum_terminal', 'shells',
  'terminal_test']
  test('terminal' / name, python, args: files('terminal' / name + '.py'), depends: [tested, dumps],
    env: test_env + table_env,
    suite: ['terminal', {'hints': 'exhaustive', 'next_steps': 'thorough', 'progress': 'exhaustive'}.get(name, [])],
    timeout: name == 'hints' ? 400 : 180, priority: name in ['hints', 'progress'] ? 5 : 0)
endforeach
test('terminal/completion', bash, args: tests / 'terminal' / 'completion.sh',
  depends: tested, env: test_env, suite: 'terminal')

subdir('released')
subdir('fuzz')
subdir('packaging')
subdir('aws')
subdir('applications')
subdir('java')
subdir('docs')

subdir('checks')
if has_postgres
  subdir('postgres')
endif
if has_endpoint
  subdir('browser')
endif

unsanitized_names = []
foreach row : unsanitized
  unsanitized_names += row[1]
  foreach name : is_sanitized ? row[1] : []
    test(name, bash, args: ['-c', 'echo "$0"; exit 77', row[0]], suite: ['long', 'unsanitized'])
  endforeach
endforeach

# If the build omits some tests, a name that matches no test isn't necessarily a mistake.
has_all_tests = (has_endpoint and has_postgres and p11_kit.found() and tests_java and has_archives and
  'engine' in openssl_modules and not is_sanitized)
test('runner/names', python, suite: 'static', args: [files('runner/names.py'), 'check', meson.project_build_root(),
  has_all_tests ? unsanitized_names : '--partial'])

subdir('bench')
