# Selects the libraries that the jar and the tarball bundle, so that they depend only on the C library. See
# docs/design/packages.md.

fs = import('fs')
is_portable = get_option('portable')

# Look for the static archives in the library directory that pkg-config reports, so that they match the headers.
archives = {}
foreach name, library : {'crypto': openssl, 'sqlite3': sqlite}
  file = library.get_variable(pkgconfig: 'libdir', default_value: '') / 'lib' + name + '.a'
  archives += fs.is_file(file) ? {name: file} : {}
endforeach
# Ask the compiler for the archives that OpenSSL might need. Debian 12's pkg-config module for zstd reports the wrong
# directory.
foreach name : ['z', 'zstd', 'jitterentropy']
  file = run_command(cc.cmd_array(), '-print-file-name=lib' + name + '.a', check: true).stdout().strip()
  archives += fs.is_absolute(file) ? {name: file} : {}
endforeach
# The tarball replaces the system's archive with a newer one. The code is still compiled with the system's headers,
# because the OpenSSL engine and provider must load into the system's OpenSSL. It detects newer algorithms at run time.
if get_option('libcrypto-archive') != ''
  archives += {'crypto': get_option('libcrypto-archive')}
endif
cjson_file = cjson.get_variable(pkgconfig: 'libdir', default_value: '') / 'libcjson.so'

# Hide the symbols of the static archives, so that the application can use a different OpenSSL or SQLite.
hide_archives = ['-Wl,--exclude-libs,ALL']
system_libraries = [libm, threads, cc.find_library('dl', required: false)]

# For OpenSSL and SQLite, find a set of static archives that can be linked into a shared library. Depending on how it
# was built, OpenSSL needs further archives. The list stays empty if no set works.
linkable = {}
foreach library, probe : {
  'crypto': ['OPENSSL_init_crypto', [[], ['z', 'zstd'], ['z', 'zstd', 'jitterentropy']]],
  'sqlite3': ['sqlite3_initialize', [[]]],
}
  linkable += {library: []}
  foreach extras : library in archives ? probe[1] : []
    candidates = []
    foreach name : [library] + extras
      candidates += archives.get(name, [])
    endforeach
    if cc.links('int @0@(void); int main(void) { return @0@(); }'.format(probe[0]),
        name: 'static ' + ', '.join([library] + extras), args: ['-shared', '-fPIC', '-Wl,-z,defs'] + hide_archives,
        dependencies: [declare_dependency(link_args: candidates), system_libraries])
      linkable += {library: candidates}
      break
    endif
  endforeach
endforeach
crypto_archives = linkable['crypto']
sqlite_archives = linkable['sqlite3']
has_archives = crypto_archives.length() > 0 and sqlite_archives.length() > 0

# A build without the archives works on this system, so only the tarball requires them. scripts/package repeats these
# warnings, which must each fit on one line.
fallbacks = []
if 'crypto' not in archives
  fallbacks += ['libcrypto.a is not installed. Without it, the JAR file works only on systems that have the same ' +
    'shared OpenSSL library. To avoid that, install the static OpenSSL library and configure a new build.']
elif crypto_archives.length() == 0
  fallbacks += [archives['crypto'] + ' cannot be linked into a shared library. Without it, the JAR file works only on ' +
    'systems that have the same shared OpenSSL library. To avoid that, install the static libraries that ' +
    '"pkg-config --static --libs libcrypto" lists and configure a new build.']
endif
if sqlite_archives.length() == 0
  fallbacks += ['libsqlite3.a is not installed, or cannot be linked into a shared library. Without it, the JAR file ' +
    'needs the shared SQLite library, and the client libraries share SQLite with the application that loads them.']
endif
foreach fallback : fallbacks
  warning(fallback)
endforeach
if is_portable and not has_archives
  error('-Dportable=true needs static OpenSSL and SQLite libraries. To install them, run: sh scripts/deps build tarball')
endif

# Meson links a target's own dependencies before the dependencies of our static libraries. The linker therefore takes
# the OpenSSL and SQLite symbols from these archives, and drops the shared libraries.
static_crypto = declare_dependency(link_args: hide_archives + crypto_archives,
  sources: crypto_archives.length() > 0 ? files('../src/crypto/no-config.c') : [],
  dependencies: [openssl.partial_dependency(compile_args: true), system_libraries])
# Every library links its own copy of SQLite, because the application may configure, limit, or shut down the shared
# copy.
static_sqlite = declare_dependency(link_args: hide_archives + sqlite_archives, dependencies: system_libraries)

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
