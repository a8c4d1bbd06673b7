#!/usr/bin/env bash
# Tests that packaging/fetch-libcrypto.sh rejects an unsigned mirror, even if the system's apt trusts that mirror. The
# mirror is a local directory. tests/portability/glibc runs this script, because the other tests don't have apt-get.
set -euo pipefail

tree=$(cd "$(dirname -- "$0")/../.." && pwd)
lab=$(realpath "$(mktemp -d)")
trap 'rm -rf "$lab"' EXIT
cd "$lab"

fail() {
	echo "FAILED: $*" >&2
	exit 1
}

mkdir -p apt/{etc/apt/apt.conf.d,etc/apt/preferences.d,var/lib/apt/lists/partial}
architecture=$(dpkg --print-architecture)
for release in bookworm trixie; do
	index=main/binary-$architecture/Packages
	printf '%s\n' 'Package: libssl-dev' 'Version: 3.5' "Architecture: $architecture" |
		install -D -m 644 /dev/stdin "mirror/dists/$release/$index"
	(cd "mirror/dists/$release" && printf '%s\n' 'Origin: Debian' "Codename: $release" "Date: $(date -Ru)" 'SHA256:' \
		" $(sha256sum <"$index" | cut -d ' ' -f 1) $(stat -c %s "$index") $index" >Release)
done
echo "deb [trusted=yes] file:$lab/mirror bookworm main" >apt/etc/apt/sources.list
printf '%s\n' "Dir \"$lab/apt\";" 'Dir::State::status "/dev/null";' 'Acquire::AllowInsecureRepositories "true";' \
	'APT::Get::AllowUnauthenticated "true";' >apt.conf
export APT_CONFIG=$lab/apt.conf LC_ALL=C
! sh "$tree/packaging/fetch-libcrypto.sh" fetched 2>said || fail 'it succeeds without package lists'
grep -q "apt-get update" said || fail "$(cat said)"
apt-get -qq -o APT::Sandbox::User=root update
! sh "$tree/packaging/fetch-libcrypto.sh" fetched >said 2>&1 || fail 'it accepts an unsigned mirror'
grep -q "trixie Release' is not signed" said || fail "$(cat said)"
[ ! -e fetched/libcrypto.a ] || fail 'it writes a library from an unsigned mirror'
