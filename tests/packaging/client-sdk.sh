#!/usr/bin/env bash
# Tests that our Debian package can coexist with a mock Client SDK package that uses the same paths. dpkg installs and
# removes both, in various orders, in a temporary root directory. Our package has the real maintainer scripts from
# debian/, and placeholders for the programs.
set -euo pipefail

tree=$(cd "$(dirname -- "$0")/../.." && pwd)
if ! command -v dpkg-deb dpkg-divert >/dev/null; then
	echo 'This is no Debian.' >&2
	exit 77
fi
lab=$(mktemp -d)
trap 'rm -rf "$lab"' EXIT
root=$lab/root
config=$root/opt/cloudhsm/etc/cloudhsm-cli.cfg
template=$tree/packaging/cloudhsm-cli.cfg
export PATH=$PATH:/usr/sbin:/sbin LC_ALL=C.UTF-8
unset DPKG_ROOT DPKG_ADMINDIR

fail() {
	echo "FAILED: $*" >&2
	cat "$lab/log" >&2 || true
	exit 1
}

# same EXPECTED ACTUAL: fails unless the two strings are equal.
same() {
	[ "$1" = "$2" ] || fail "expected '$1', got '$2'"
}

# Runs dpkg without a terminal, so that any prompt causes a failure. The options let it run as any user, in a root
# directory that has no other packages.
package() {
	echo "== dpkg $*" >&2
	dpkg --root="$root" --log=/dev/null --force-script-chrootless,not-root,bad-path "$@" \
		</dev/null >"$lab/log" 2>&1 || fail "dpkg $*"
}

make_ours() {
	local ours=$lab/ours name
	mkdir -p "$ours"/{DEBIAN,usr/bin,usr/lib/localhsm/{bin,java},usr/lib/{localhsm/lib,arch}/{engines-3,ossl-modules},usr/share/localhsm}
	printf '%s\n' 'Package: localhsm' "Version: $1" 'Architecture: all' 'Maintainer: x <x@localhost>' \
		'Description: x' >"$ours/DEBIAN/control"
	for name in postinst prerm postrm; do
		install -m 0755 "$tree/debian/localhsm.$name" "$ours/DEBIAN/$name"
	done
	install -m 0644 "$tree/debian/localhsm.triggers" "$ours/DEBIAN/triggers"
	install -m 0755 "$tree/debian/client-host" "$tree/packaging/links.sh" "$ours/usr/lib/localhsm/"
	install -m 0644 "$template" "$ours/usr/share/localhsm/"
	for name in bin/{cloudhsm-cli,configure-cli,configure-pkcs11,localhsm} lib/libcloudhsm_{pkcs11,openssl_engine}.so \
		lib/{,engines-3/,ossl-modules/}cloudhsm.so java/cloudhsm-jce-5.jar; do
		echo "$name of localhsm" >"$ours/usr/lib/localhsm/$name"
	done
	mkdir -p "$ours/usr/include/pkcs11/p11-kit"
	for name in cryptoki.h p11-kit/pkcs11.h; do
		echo "$name of localhsm" >"$ours/usr/include/pkcs11/$name"
	done
	ln -sf ../lib/localhsm/bin/localhsm "$ours/usr/bin/localhsm"
	dpkg-deb --root-owner-group --build "$ours" "$lab/localhsm-$1.deb" >/dev/null
}

# configured TEXT: fails unless the client configuration file contains exactly TEXT.
configured() {
	same "$1" "$(cat "$config")"
}

simulated() {
	local link
	for link in usr/bin/{cloudhsm-cli,configure-cli,configure-pkcs11} \
		opt/cloudhsm/bin/{cloudhsm-cli,configure-cli,configure-pkcs11,localhsm}; do
		[ "$(readlink "$root/$link")" = "/usr/lib/localhsm/bin/${link##*/}" ] || fail "$link is not ours"
	done
	for link in opt/cloudhsm/{lib/libcloudhsm_{pkcs11,openssl_engine}.so,lib/cloudhsm.so,java/cloudhsm-jce-5.jar} \
		usr/lib/arch/{engines-3,ossl-modules}/cloudhsm.so; do
		grep -q "${link#*/*/*/} of localhsm" "$root$(readlink "$root/$link")" || fail "$link is not ours"
	done
	for link in cryptoki.h p11-kit; do
		same "/usr/include/pkcs11/$link" "$(readlink "$root/opt/cloudhsm/include/pkcs11/$link")"
	done
	[ -d "$root/opt/cloudhsm/run" ] || fail 'no run'
}

# real [localhsm]: checks that the mock Client SDK's files are intact and that no other files exist. With the argument,
# the link to localhsm must also exist.
real() {
	local file
	for file in cloudhsm-cli configure-cli; do
		grep -q 'the real' "$root/opt/cloudhsm/bin/$file" || fail "$file is not the real one"
	done
	file=$(cd "$root" && { find opt/cloudhsm/* usr/bin/* 2>/dev/null || true; } | sort | tr '\n' ' ')
	same "opt/cloudhsm/bin opt/cloudhsm/bin/cloudhsm-cli opt/cloudhsm/bin/configure-cli opt/cloudhsm/etc $(
	)opt/cloudhsm/etc/cloudhsm-cli.cfg opt/cloudhsm/lib opt/cloudhsm/run ${1:+usr/bin/$1 }" "$file"
}

# Checks that no files remain in the root directory, except for dpkg's database.
empty() {
	local rest
	rest=$(cd "$root" && find . -path ./var/lib/dpkg -prune -o -type f -print -o -type l -print -o -path './opt/*' -print)
	[ -z "$rest" ] || fail "left: $rest"
}

begin() {
	rm -rf "$root"
	mkdir -p "$root"/{opt,usr/bin,var/lib/dpkg}
	: >"$root/var/lib/dpkg/status"
}

# The version in debian/changelog must match the version in meson.build.
same "$(sed -n "s/^  version: '\(.*\)',/\1/p" "$tree/meson.build")" \
	"$(sed -n '1s/^localhsm (\(.*\)) .*/\1/p' "$tree/debian/changelog")"
make_ours 1
make_ours 2
for kind in conffile file script; do
	sh "$tree/tests/packaging/stand-in" "$kind" 1 "$lab/$kind.deb"
	first='the real template'
	[ "$kind" != script ] || first=$(cat "$template")

	echo "== The Client SDK comes second; its configuration is a $kind" >&2
	begin
	package --install "$lab/localhsm-1.deb"
	simulated
	configured "$(cat "$template")"
	echo 'a simulated cluster' >"$config"
	echo 'a CA' >"$root/opt/cloudhsm/etc/customerCA.crt"
	echo 'a log' >"$root/opt/cloudhsm/run/cloudhsm-cli.log"
	package --install "$lab/localhsm-2.deb"
	simulated
	configured 'a simulated cluster'
	package --install "$lab/$kind.deb"
	real localhsm
	configured "$first"
	grep -q 'are in /usr/lib/localhsm/bin\.$' "$lab/log" || fail 'nobody says where our programs are'
	package --install "$lab/localhsm-1.deb"
	real localhsm
	configured "$first"

	echo '== It goes, comes again, and is purged' >&2
	echo 'a real cluster' >"$config"
	package --remove cloudhsm-cli
	simulated
	configured 'a simulated cluster'
	[ "$(cat "$root/opt/cloudhsm/etc/customerCA.crt")" = 'a CA' ] || fail 'the CA is lost'
	package --install "$lab/$kind.deb"
	real localhsm
	[ "$kind" = file ] || configured 'a real cluster'
	package --purge cloudhsm-cli
	simulated
	configured 'a simulated cluster'
	package --install "$lab/$kind.deb"
	real localhsm
	package --purge localhsm
	real
	package --purge cloudhsm-cli
	[ "$kind" = script ] || empty

	echo '== The Client SDK was there first' >&2
	begin
	package --install "$lab/$kind.deb"
	echo 'a real cluster' >"$config"
	package --install "$lab/localhsm-1.deb"
	real localhsm
	grep -q 'are in /usr/lib/localhsm/bin\.$' "$lab/log" || fail 'nobody says where our programs are'
	configured 'a real cluster'
	package --remove localhsm
	real
	configured 'a real cluster'
	package --install "$lab/localhsm-1.deb"
	package --purge cloudhsm-cli
	simulated
	package --purge localhsm
	[ "$kind" = script ] || empty
done

echo '== Alone: removing keeps the configuration, purging does not, and what was there before stays' >&2
begin
package --install "$lab/localhsm-1.deb"
echo 'a simulated cluster' >"$config"
package --remove localhsm
[ ! -e "$root/opt/cloudhsm" ] || fail '/opt/cloudhsm is left'
package --install "$lab/localhsm-1.deb"
configured 'a simulated cluster'
package --purge localhsm
empty
mkdir -p "$root/opt/cloudhsm/etc"
echo 'a real CA' >"$root/opt/cloudhsm/etc/customerCA.crt"
echo 'a real cluster' >"$config"
package --install "$lab/localhsm-1.deb"
configured "$(cat "$template")"
package --purge localhsm
configured 'a real cluster'
[ "$(cat "$root/opt/cloudhsm/etc/customerCA.crt")" = 'a real CA' ] || fail 'the CA that was there is lost'
