project('localhsm', 'c',
  version: '0.1.0',
  license: 'Apache-2.0',
  meson_version: '>=0.61.0',
  default_options: [
    'c_std=c11',
    'warning_level=3',
    'buildtype=debugoptimized',
    'b_pie=true',
    'b_lundef=true',
  ])

cc = meson.get_compiler('c')

add_project_arguments('-D_GNU_SOURCE', '-D_FILE_OFFSET_BITS=64', language: 'c')
# A shared library that is made of the layers exports only what it marks EXPORTED.
add_project_arguments('-fvisibility=hidden', language: 'c')
add_project_arguments(cc.get_supported_arguments(
    '-Wshadow', '-Wconversion', '-Wsign-conversion', '-Wcast-qual', '-Wstrict-prototypes',
    '-Wmissing-prototypes', '-Wold-style-definition', '-Wvla', '-Wformat=2', '-Wundef',
    '-Wpointer-arith', '-Wwrite-strings', '-Wswitch-enum', '-Wnull-dereference',
    '-Wimplicit-fallthrough', '-Wunused-result', '-Wno-missing-field-initializers',
    '-fstack-protector-strong', '-fstack-clash-protection', '-fcf-protection',
    '-ftrivial-auto-var-init=zero', '-fno-strict-aliasing'),
  language: 'c')

# The C library warns of _FORTIFY_SOURCE where nothing is optimised. A value that the packager brings stays.
optimises = get_option('optimization') not in ['plain', '0', 'g']
foreach argument : get_option('c_args')
  if argument.startswith('-O')
    optimises = argument not in ['-O0', '-Og']
  endif
endforeach
if optimises and get_option('b_sanitize') == 'none' and cc.get_define('_FORTIFY_SOURCE') == ''
  add_project_arguments('-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=2', language: 'c')
endif

add_project_link_arguments(cc.get_supported_link_arguments('-Wl,-z,relro', '-Wl,-z,now',
    '-Wl,-z,noexecstack'),
  language: 'c')

openssl = dependency('libcrypto', version: '>=3.0')
sqlite = dependency('sqlite3', version: '>=3.37')
cjson = dependency('libcjson')
libedit = dependency('libedit')
microhttpd = dependency('libmicrohttpd')

# A layer sees the headers that are named here and no other header of ours: each folder is on the
# path of quoted includes only (-iquote), so that a forbidden include does not compile.
root = meson.current_source_dir()
quote = {}
foreach folder : [
    'include/base', 'include/json', 'include/localhsm', 'include/cli', 'include/pkcs11', 'libraries/pkcs11',
    'src/crypto', 'src/json', 'src/store', 'src/store/sqlite', 'src/partition', 'src/topology', 'src/kms', 'src/luna', 'src/config',
    'src/client', 'src/estate', 'src/api', 'src/api/cloudhsm', 'src/api/cloudhsmv2', 'src/api/kms', 'src/server', 'src/lab', 'src/host', 'cli', 'commands/common',
    'commands/sdk3', 'commands/translate']
  quote += {folder: ['-iquote', root / folder]}
endforeach

# Each program has a folder of its name in commands.
configure_libraries = ['configure-dyn', 'configure-jce', 'configure-openssl-provider', 'configure-pkcs11']
sdk3_tools = ['cloudhsm_mgmt_util', 'key_mgmt_util']
program_names = ['ckdemo', 'cloudhsm-cli', 'configure', 'configure-cli'] + configure_libraries + sdk3_tools + ['localhsm']
program_names += ['lunash']
program_names += ['cloudhsm', 'cmu']
foreach name : program_names
  quote += {'commands' / name: ['-iquote', root / 'commands' / name]}
endforeach

see_base = quote['include/base']
# With clang's AddressSanitizer, the programs of tests/fuzz are fuzzers, and need the coverage of every layer.
has_libfuzzer = cc.get_id() == 'clang' and get_option('b_sanitize').contains('address')
if has_libfuzzer
  see_base += '-fsanitize-coverage=inline-8bit-counters,pc-table,trace-cmp'
endif
see_engine = see_base + quote['include/json'] + quote['include/localhsm']
see_command = see_engine + quote['include/cli'] + quote['commands/common']
client_prefix = ['-DCLIENT_PREFIX="@0@"'.format(get_option('client-prefix'))]

subdir('src')
subdir('cli')
subdir('commands')
p11_kit = dependency('p11-kit-1', required: get_option('tests') == 'true')
subdir('libraries')
subdir('man')
install_data('share/estate.schema.json', 'share/estate.example.json', 'share/kms.example.json',
  install_dir: get_option('datadir') / 'localhsm')
install_data('scripts/collect', install_dir: get_option('datadir') / 'localhsm', install_mode: 'rwxr-xr-x')
if get_option('tests') != 'false'
  subdir('tests')
else
  summary('tests', 'off: -Dtests=false')
endif
