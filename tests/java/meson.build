# These tests check the JCE provider's results against BouncyCastle and the JDK's providers.

bouncy_castle = ['/usr/share/java/bcprov.jar', '/usr/share/java/bcpkix.jar', '/usr/share/java/bcutil.jar']
# BouncyCastle has had bcutil.jar since version 1.69.
tests_java = has_java and import('fs').exists(bouncy_castle[1]) and import('fs').exists(bouncy_castle[2])
if not tests_java
  test('java/jce', bash, args: ['-c', 'echo it needs a JDK and BouncyCastle; exit 77'], suite: 'applications')
  subdir_done()
endif

sources = []
foreach name : ['Advice', 'Advised', 'AesWrapping', 'Blocks', 'Closing', 'Clusters', 'Codes', 'Controlled',
    'Derivation', 'Drilled', 'Ecdsa', 'EcTls', 'Edwards', 'Extraction', 'FirstInList', 'Gcm', 'Generation', 'Idle',
    'KeyStores', 'Life', 'Load', 'Logins', 'Mistakes', 'Mldsa', 'NeedsOptions', 'Program', 'Quorum',
    'Risks', 'Rsa', 'RsaWrapping', 'SecondProvider', 'Shared', 'SoftwareKey', 'Tls', 'Unapproved']
  sources += files('src' / name + '.java')
endforeach
class_path = ':'.join([jce[0].full_path()] + bouncy_castle)
java_programs = custom_target('java-programs', input: sources + files('../bench/Timing.java', '../bench/growth/Growth.java'),
  output: 'Program.class',
  depends: jce,
  command: [jdk / 'bin' / 'javac', javac_args, '-cp', class_path, '-d', '@OUTDIR@', '@INPUT@'],
  build_by_default: true)

java_env = base_env + {
  'LOCALHSM_TEST_JDK': jdk,
  'LOCALHSM_TEST_JAR': jce[0].full_path(),
  'LOCALHSM_TEST_LIBDIR': get_option('prefix') / get_option('libdir'),
  'LOCALHSM_TEST_CLASSES': class_path + ':' + meson.current_build_dir(),
}
unsanitized += [['it tests what the library needs of a system, and a sanitizer needs more', ['java/jce/systems']]]
foreach name : ['Services', 'Estates', 'Tools'] + (is_sanitized ? [] : ['Systems'])
  test('java/jce' / name.to_lower(), python, args: [files('jce.py'), name], depends: [programs, jce, java_programs],
    env: java_env, suite: ['applications', 'long', {'Estates': 'exhaustive', 'Tools': []}.get(name, 'thorough')],
    timeout: 240, priority: 5)
endforeach
test('java/jce/quorum', python, args: [files('jce.py'), 'Quorum'], depends: [programs, jce, java_programs],
  env: java_env, suite: ['applications', 'long'], timeout: 240)
test('java/jce/settings', python, args: [files('jce.py'), 'Settings'], depends: [programs, jce, java_programs],
  env: java_env, suite: ['applications', 'long', 'thorough'], timeout: 240)
unsanitized += [['its scripts would preload the sanitizer into every program, not only the JVM', ['java/jce/advice']]]
if not is_sanitized
  test('java/jce/advice', python, args: files('advice.py'), depends: [programs, jce, java_programs, pkcs11_module],
    env: java_env + {'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()},
    suite: ['applications', 'long', 'exhaustive'], timeout: 240)
endif
