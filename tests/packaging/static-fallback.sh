#!/usr/bin/env bash
# Tests that packaging/meson.build warns if it can't link a static OpenSSL because that needs another library.
set -euo pipefail

tree=$(cd "$(dirname -- "$0")/../.." && pwd)
lab=$(realpath "$(mktemp -d)")
trap 'rm -rf "$lab"' EXIT
cd "$lab"

fail() {
	echo "FAILED: $*" >&2
	exit 1
}

# archive NAME CODE: builds the static library lib/libNAME.a from C code.
archive() {
	echo "$2" | gcc -x c -c -fPIC -o "$1.o" -
	ar rc "lib/lib$1.a" "$1.o"
}

# Configures a project that has only the 'packaging' directory, and prints Meson's output.
configure() {
	rm -rf build
	CC="gcc -B $lab/lib/" PKG_CONFIG_PATH=$lab/lib meson setup build project
}

mkdir -p lib project/packaging project/src/crypto
cp "$tree/packaging/meson.build" project/packaging/
cp "$tree/meson_options.txt" project/
touch project/src/crypto/no-config.c
cat >project/meson.build <<'END'
project('probe', 'c')
cc = meson.get_compiler('c')
openssl = dependency('mock')
sqlite = openssl
cjson = openssl
libm = []
threads = []
subdir('packaging')
message('static OpenSSL: @0@, static SQLite: @1@'.format(crypto_archives != [], sqlite_archives != []))
END
printf '%s\n' "libdir=$lab/lib" 'Name: mock' 'Description: mock' 'Version: 3' >lib/mock.pc
archive sqlite3 'int sqlite3_initialize(void) { return 0; }'
archive crypto 'int mock_entropy(void); int OPENSSL_init_crypto(void) { return mock_entropy(); }'
configure >said
grep -q "packaging/meson.build:[0-9]*: WARNING: $lab/lib/libcrypto.a cannot be linked" said || fail "$(cat said)"
grep -q 'static OpenSSL: false, static SQLite: true' said || fail "$(cat said)"
archive jitterentropy 'int mock_entropy(void) { return 0; }'
configure >said
! grep WARNING said || fail 'a warning remains although the library is installed'
grep -q 'static OpenSSL: true' said || fail "$(cat said)"
