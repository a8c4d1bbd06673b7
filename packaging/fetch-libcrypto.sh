#!/bin/sh
# Downloads Debian 13's static OpenSSL library for the tarball, because Debian 12's version lacks ML-DSA and Ed25519ph.
#
# usage: fetch-libcrypto.sh DIRECTORY
#
# Run it on Debian 12. It uses the Debian mirrors and the proxy that apt is configured with, and takes the latest
# security update. apt verifies the package against Debian's signed index. The script doesn't need root, and doesn't
# change the system's packages or package lists.
#
# DIRECTORY receives libcrypto.a, and the files 'copyright' and 'origin', which add_license in bundle.sh reads.
set -eu

# shellcheck source=packaging/private-apt.sh
. "$(dirname -- "$0")/private-apt.sh"

fail() {
	echo "$*" >&2
	exit 1
}

[ $# -eq 1 ] || fail 'usage: fetch-libcrypto.sh DIRECTORY'
directory=$(realpath -m -- "$1")
state=$directory/apt
rm -rf "$state/package"
mkdir -p "$state/package"
cd "$state/package"

write_sources deb trixie "arch=$(dpkg --print-architecture) target=Packages" ||
	fail "apt has no package list from a Debian 12 mirror. Build the tarball on Debian 12, after 'apt-get update'."
{ private_apt update && private_apt download libssl-dev; } ||
	fail "Could not download and verify Debian 13's libssl-dev package. Check that your Debian mirror is reachable and" \
		'has Debian 13 (trixie), and that the debian-archive-keyring package is up to date.'
dpkg-deb --extract libssl-dev_*.deb .

# Since glibc 2.38, a call to strtol() is compiled as __isoc23_strtol(), which differs only in that it accepts binary
# numbers. OpenSSL needs nothing else that glibc 2.34 lacks.
objcopy --enable-deterministic-archives --redefine-sym __isoc23_strtol=strtol usr/lib/*/libcrypto.a libcrypto.a
cp usr/share/doc/libssl-dev/copyright "$directory/"
echo "openssl $(dpkg-deb --field libssl-dev_*.deb Version) of Debian 13, with __isoc23_strtol renamed to strtol" \
	>"$directory/origin"
# Keep the timestamp of an unchanged library, so that nothing is linked again.
cmp -s libcrypto.a "$directory/libcrypto.a" || mv libcrypto.a "$directory/"
rm -rf "$state/package"
