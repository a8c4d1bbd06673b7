#!/usr/bin/env bash
# Tests packaging/make-tarball.sh and link-opt with small mock programs. The real programs need a separate build, and
# tests/packaging/tarball tests them.
set -euo pipefail

tree=$(cd "$(dirname -- "$0")/../.." && pwd)
if ! command -v dpkg-query >/dev/null || ! command -v jar >/dev/null; then
	echo 'It needs Debian and a JDK.' >&2
	exit 77
fi
if ! sh "$tree/packaging/make-tarball.sh" --check-system; then
	echo "This system's libraries are too new for the tarball, which is built on Debian 12." >&2
	exit 77
fi
lab=$(realpath "$(mktemp -d)")
trap 'rm -rf "$lab"' EXIT
cd "$lab"

fail() {
	echo "FAILED: $*" >&2
	exit 1
}

# refused TEXT COMMAND...: checks that COMMAND fails, and that its error output contains TEXT.
refused() {
	! "${@:2}" 2>said || fail "not refused: ${*:2}"
	grep -qF -- "$1" said || fail "not '$1', but: $(cat said)"
}

# library FILE FUNCTION ARGUMENT...: builds a shared library that calls FUNCTION. The ARGUMENTs are passed to gcc.
library() {
	echo "void $2(void); void call(void) { $2(); }" | gcc -x c -shared -fPIC -o "$1" - -x none "${@:3}"
}

# pack FUNCTION ARGUMENT...: builds a tarball whose mock PKCS #11 library calls FUNCTION.
pack() {
	rm -rf prefix
	cp -a template prefix
	library prefix/lib/libcloudhsm_pkcs11.so "$@"
	sh "$tree/packaging/make-tarball.sh" prefix localhsm-1
}

mkdir -p template/{bin,lib/ossl-modules,java,include/pkcs11,share/localhsm} jar/{native,META-INF/licenses/localhsm}
# The single quotes are intentional, because the dynamic loader expands $ORIGIN.
# shellcheck disable=SC2016
echo 'char *cJSON_Version(void); int main(void) { return !cJSON_Version(); }' |
	gcc -x c -o template/bin/localhsm - -lcjson -Wl,--disable-new-dtags,-rpath,'$ORIGIN/../lib/private'
library jar/native/libcloudhsm_jce.so cJSON_Version -lcjson
echo 'libcrypto.a: licence in libssl-dev.txt' >jar/META-INF/licenses/localhsm/NOTICE
(cd jar && zip -qr ../template/java/cloudhsm-jce-5.jar .)
touch template/include/pkcs11/cryptoki.h template/lib/ossl-modules/cloudhsm.so

echo '== symbol versions and needed libraries' >&2
echo 'GLIBC_2.35 { global: *; };' >versions
echo 'void newer(void) {}' | gcc -x c -shared -fPIC -o libnewer.so - -Wl,--version-script=versions
refused 'libcloudhsm_pkcs11.so needs glibc 2.35' pack newer -L. -lnewer
refused 'libcloudhsm_pkcs11.so needs libsqlite3.so.0' pack sqlite3_initialize -lsqlite3
[ ! -e localhsm-1.tar.gz ] || fail 'a refused tarball was written'

echo '== unpacked anywhere' >&2
pack cJSON_Version -lcjson
mkdir 'first place' second
tar -C 'first place' -xf localhsm-1.tar.gz
tar -C second -xf localhsm-1.tar.gz
first="$lab/first place/localhsm-1"
ln -s "$first/bin/localhsm" link
LD_DEBUG=libs ./link 2>loaded
grep -qF "calling init: $first/bin/../lib/private/libcjson.so.1" loaded || fail "$(cat loaded)"
for library in libmicrohttpd.so.12 libgnutls.so.30; do
	[ -f "$first/lib/private/$library" ] || fail "no $library, which a server loads"
done
[ "$(grep -c '^libc[rj].*: licence in' "$first/licenses/NOTICE")" = 2 ] || fail "$(cat "$first/licenses/NOTICE")"
grep -q 'Dave Gamble' "$first/licenses/libcjson1.txt" || fail 'no licence of cJSON'

echo '== linked into /opt/cloudhsm' >&2
export DESTDIR=$lab/root
host=$DESTDIR/opt/cloudhsm
mkdir -p "$DESTDIR"/{opt,usr/lib64/ossl-modules}
listing() {
	find "$DESTDIR" -printf '%P %l\n' | sort
}
empty=$(listing)
refused 'No tarball is linked' "$first/link-opt" --remove
"$first/link-opt"
for file in bin/localhsm lib/libcloudhsm_pkcs11.so java/cloudhsm-jce-5.jar include/pkcs11/cryptoki.h; do
	[ "$(readlink "$host/$file")" = "/opt/cloudhsm/localhsm/$file" ] || fail "no link $file"
done
[ -L "$DESTDIR/usr/lib64/ossl-modules/cloudhsm.so" ] || fail 'OpenSSL does not find the provider'
[ "$(readlink "$host/localhsm")" = "$first" ] || fail 'the links lead elsewhere'
"$first/link-opt" --remove
[ "$(listing)" = "$empty" ] || fail "left: $(listing)"

echo '== another tarball takes over from one that is gone, and the configuration stays' >&2
"$first/link-opt"
echo changed >"$host/etc/cloudhsm-cli.cfg"
rm -r "$first"
second/localhsm-1/link-opt
[ "$(readlink "$host/localhsm")" = "$lab/second/localhsm-1" ] || fail 'the links lead to the old one'
second/localhsm-1/link-opt --remove
[ "$(cat "$host/etc/cloudhsm-cli.cfg")" = changed ] || fail 'the configuration is lost'

echo '== beside the Client SDK' >&2
for file in bin/configure-dyn lib/libcloudhsm_pkcs11.so java/cloudhsm-jce-5.18.1.jar; do
	install -D /dev/null "$host/$file"
	before=$(listing)
	refused "/opt/cloudhsm/$file is not a link of a tarball" second/localhsm-1/link-opt
	[ "$(listing)" = "$before" ] || fail "changed: $(listing)"
	rm "$host/$file"
done
