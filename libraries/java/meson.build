# Builds the JCE provider, which is a JAR file that contains its own native library.

has_java = false
javac = find_program('javac', version: '>=17', required: get_option('java'))
if javac.found()
  # Ask javac for the JDK's location, because the javac in PATH can be a symlink or a version manager's wrapper script.
  settings = run_command(javac, '-J-XshowSettings:properties', '-version', check: true).stderr()
  jdk = settings.split('java.home = ')[1].split('\n')[0]
  jni_include_args = ['-isystem' + jdk / 'include', '-isystem' + jdk / 'include' / 'linux']
  has_java = cc.has_header('jni.h', args: jni_include_args, required: get_option('java'))
endif
summary('JCE provider', has_java ? 'on' : 'off: it needs a JDK 17 or later')
if not has_java
  subdir_done()
endif

java_prefix = get_option('client-prefix') != '' ? get_option('client-prefix') : get_option('prefix')
jni = static_library('jni',
  'native/argument.c', 'native/call.c', 'native/entry.c', 'native/failure.c', 'native/find.c', 'native/make.c',
  'native/scratch.c', 'native/session.c', 'native/test-estate.c', 'native/use-key.c', 'native/watch.c',
  c_args: jni_include_args + ['-DJAVA_PREFIX="@0@"'.format(java_prefix)],
  dependencies: threads)
# Link the objects directly instead of using link_whole, because symbols from static libraries are hidden.
jni_objects = jni.extract_all_objects(recursive: false)
jce_native = shared_module('cloudhsm_jce',
  objects: jni_objects,
  dependencies: [portable['crypto'], static_sqlite],
  link_with: engine,
  kwargs: portable['library'],
  install: true)

# This copy of the native library goes into the JAR file. Debian ships cJSON only as a shared library, so the JAR file
# bundles that library too.
jar_native = shared_module('cloudhsm_jce_in_jar',
  objects: jni_objects,
  link_args: '-Wl,--strip-debug',
  dependencies: [static_crypto, static_sqlite],
  link_with: engine)
summary('The jar needs', has_archives ? 'only the C library' : 'shared libraries of this system (see the warnings above)')

build_class = configure_file(input: 'Build.java.in', output: 'Build.java', configuration: {
  'VERSION': meson.project_version(),
  'SDK_VERSION': sdk_version,
  'ARCHITECTURE': settings.split('os.arch = ')[1].split('\n')[0],
  'LIBRARY_DIRECTORY': get_option('prefix') / get_option('libdir'),
})
# Disable the path warning, because the manifests of Debian's JAR files refer to other JARs that might not be installed.
javac_args = ['--release', '17', '-encoding', 'UTF-8', '-Xlint:all,-path'] + (get_option('werror') ? ['-Werror'] : [])
jce = custom_target('cloudhsm-jce',
  output: ['cloudhsm-jce-@0@.jar'.format(sdk_version), 'maven'],
  depfile: 'cloudhsm-jce.d',
  command: [find_program('sh'), files('make-jar.sh'), jdk, '@OUTPUT0@', '@DEPFILE@', jar_native, cjson_file,
    ':'.join(crypto_archives + sqlite_archives), sdk_version, meson.project_version(), javac_args, build_class],
  depend_files: files('../../packaging/bundle.sh'),
  install: true,
  install_dir: [import('fs').parent(get_option('bindir')) / 'java', get_option('datadir') / 'localhsm'])
