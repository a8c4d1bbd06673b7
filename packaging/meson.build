# Selects the libraries that the jar and the tarball bundle, so that they depend only on the C library. See
# docs/design/packages.md.

fs = import('fs')
is_portable = get_option('portable')

# Look for each static archive in the library directory that pkg-config reports, so that it matches the headers.
archives = {}
foreach name, library : {
  'crypto': openssl,
  'sqlite3': sqlite,
  'z': dependency('zlib', method: 'pkg-config', required: false),
  'zstd': dependency('libzstd', method: 'pkg-config', required: false),
}
  if library.found()
    file = library.get_variable(pkgconfig: 'libdir', default_value: '') / 'lib' + name + '.a'
    archives += fs.is_file(file) ? {name: file} : {}
  endif
endforeach
cjson_file = cjson.get_variable(pkgconfig: 'libdir', default_value: '') / 'libcjson.so'

# Hide the symbols of the static archives, so that the application can use a different OpenSSL or SQLite.
hide_archives = ['-Wl,--exclude-libs,ALL']
system_libraries = [libm, threads, cc.find_library('dl', required: false)]
probe = '''#include <openssl/crypto.h>
  #include <sqlite3.h>
  int main(void) { return OPENSSL_init_crypto(0, NULL) + sqlite3_initialize(); }'''

# Find a set of static archives that can be linked into a shared library. The list stays empty if there is none. Some
# builds of OpenSSL support compression, and also need zlib and zstd.
crypto_archives = []
foreach names : [['crypto'], ['crypto', 'z', 'zstd']]
  candidates = []
  foreach name : names
    candidates += archives.get(name, [])
  endforeach
  if crypto_archives.length() == 0 and 'crypto' in archives and 'sqlite3' in archives and cc.links(probe,
      name: 'static ' + ', '.join(names + 'sqlite3'),
      args: ['-shared', '-fPIC', '-Wl,-z,defs'] + hide_archives,
      dependencies: [openssl.partial_dependency(compile_args: true), sqlite.partial_dependency(compile_args: true),
        declare_dependency(link_args: candidates + archives['sqlite3']), system_libraries])
    crypto_archives = candidates
  endif
endforeach
has_archives = crypto_archives.length() > 0
if is_portable and not has_archives
  error('-Dportable=true needs libcrypto.a and libsqlite3.a: sh scripts/deps build installs them')
endif

# Meson links a target's own dependencies before the dependencies of our static libraries. The linker therefore takes
# the OpenSSL and SQLite symbols from these archives, and drops the shared libraries.
library_archives = has_archives ? crypto_archives + archives['sqlite3'] : []
static_crypto = declare_dependency(link_args: hide_archives + crypto_archives,
  sources: has_archives ? files('../src/crypto/no-config.c') : [],
  dependencies: [openssl.partial_dependency(compile_args: true), system_libraries])
# Every library links its own copy of SQLite, because the application may configure, limit, or shut down the shared
# copy.
static_sqlite = declare_dependency(link_args: hide_archives + (has_archives ? [archives['sqlite3']] : []),
  dependencies: system_libraries)

# Settings that -Dportable=true adds to the targets. The OpenSSL engine and provider don't link OpenSSL statically,
# because they use the copy that loads them.
portable = {'crypto': [], 'program': {}, 'library': {}}
if is_portable
  portable = {
    'crypto': static_crypto,
    # Use RPATH, because RUNPATH doesn't apply to the dependencies of the bundled libraries.
    'program': {'install_rpath': '$ORIGIN/../lib/private', 'link_args': '-Wl,--disable-new-dtags'},
    # If a library is opened through a symbolic link, $ORIGIN is the link's directory. The absolute path covers links
    # outside /opt/cloudhsm.
    'library': {'install_rpath': '$ORIGIN/private:$ORIGIN/../private:/opt/cloudhsm/localhsm/lib/private'},
  }
endif
