# The JCE provider: a jar with its native library inside.

has_java = false
javac = find_program('javac', version: '>=17', required: get_option('java'))
if javac.found()
  # The javac of PATH can be a link or a script of a version manager.
  settings = run_command(javac, '-J-XshowSettings:properties', '-version', check: true).stderr()
  jdk = settings.split('java.home = ')[1].split('\n')[0]
  see_jni = ['-isystem' + jdk / 'include', '-isystem' + jdk / 'include' / 'linux']
  has_java = cc.has_header('jni.h', args: see_jni, required: get_option('java'))
endif
summary('Java', has_java ? 'on' : 'off: it needs a JDK 17 or later')
if not has_java
  subdir_done()
endif

sdk_version = '5.18.1'
java_prefix = get_option('client-prefix') != '' ? get_option('client-prefix') : get_option('prefix')
jce_native = shared_module('cloudhsm_jce',
  'native/argument.c', 'native/call.c', 'native/entry.c', 'native/find.c', 'native/make.c', 'native/scratch.c',
  'native/session.c', 'native/test-estate.c', 'native/use-key.c',
  c_args: see_jni + ['-DJAVA_PREFIX="@0@"'.format(java_prefix)],
  dependencies: dependency('threads'),
  link_with: engine,
  install: true)

build_class = configure_file(input: 'Build.java.in', output: 'Build.java', configuration: {
  'VERSION': meson.project_version(),
  'SDK_VERSION': sdk_version,
  'LIBRARY_DIRECTORY': get_option('prefix') / get_option('libdir'),
})
# Debian's jars name others in their manifests that need not be installed.
javac_args = ['--release', '17', '-encoding', 'UTF-8', '-Xlint:all,-path'] + (get_option('werror') ? ['-Werror'] : [])
jce = custom_target('cloudhsm-jce',
  output: ['cloudhsm-jce-@0@.jar'.format(sdk_version), 'maven'],
  depfile: 'cloudhsm-jce.d',
  command: [find_program('sh'), files('make-jar.sh'), jdk, '@OUTPUT0@', '@DEPFILE@', jce_native, sdk_version,
    meson.project_version(), javac_args, build_class],
  install: true,
  install_dir: [import('fs').parent(get_option('bindir')) / 'java', get_option('datadir') / 'localhsm'])
