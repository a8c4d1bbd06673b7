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

keyring=/usr/share/keyrings/debian-archive-keyring.gpg

fail() {
	echo "$*" >&2
	exit 1
}

# Prints a Debian 13 source for the system's Debian 12 source, and another for its source of security updates.
trixie_sources() {
	# apt-get, not the shell, expands the fields in this format.
	# shellcheck disable=SC2016
	apt-get indextargets --format '$(REPO_URI) $(CODENAME)' 'Origin: Debian' 'Component: main' 'Created-By: Packages' |
		sed -n 's/ bookworm\(-security\)\{0,1\}$/ trixie\1/p' | sort -u | while read -r source; do
		echo "deb [signed-by=$keyring arch=$(dpkg --print-architecture) target=Packages] $source main"
	done
}

# Writes settings that disable the system's hooks and pins, and that make every download error fatal. Otherwise, apt
# would fall back to an older index without the security updates.
write_settings() {
	cat >"$state/apt.conf" <<'END'
#clear APT::Default-Release;
#clear APT::Update;
APT::Update::Error-Mode "any";
APT::Get::AllowUnauthenticated "false";
Acquire::AllowInsecureRepositories "false";
Acquire::AllowDowngradeToInsecureRepositories "false";
Dir::Etc::Preferences "/dev/null";
Dir::Etc::PreferencesParts "/dev/null";
Dir::Etc::SourceParts "/dev/null";
Dir::State::status "/dev/null";
END
}

private_apt() {
	apt-get --quiet --config-file "$state/apt.conf" -o Dir::Etc::SourceList="$state/sources.list" \
		-o Dir::State::Lists="$state/lists" -o Dir::Cache="$state" "$@"
}

[ $# -eq 1 ] || fail 'usage: fetch-libcrypto.sh DIRECTORY'
directory=$(realpath -m -- "$1")
state=$directory/apt
rm -rf "$state/package"
mkdir -p "$state/lists/partial" "$state/package"
cd "$state/package"

trixie_sources >"$state/sources.list"
[ -s "$state/sources.list" ] ||
	fail "apt has no package list from a Debian 12 mirror. Build the tarball on Debian 12, after 'apt-get update'."
write_settings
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
