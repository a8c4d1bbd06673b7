#!/bin/sh
# Downloads the Debian source packages of the tarball's LGPL libraries, and packs them as one archive. Whoever
# distributes those libraries must also offer their source, and Debian's archive drops a version once it is superseded.
#
# usage: fetch-sources.sh TARBALL ARCHIVE
#
# Run it on the Debian 12 system that built TARBALL. It takes the names and the exact versions from the tarball's
# licenses/NOTICE.
set -eu

# shellcheck source=packaging/private-apt.sh
. "$(dirname -- "$0")/private-apt.sh"

fail() {
	echo "$*" >&2
	exit 1
}

# is_lgpl FILE: succeeds if a Debian copyright file mentions the LGPL, unless it gives the package as a whole a license
# outside the GPL family. For example, p11-kit has a BSD license, and only one of its tests is under the LGPL.
is_lgpl() {
	main_license=$(sed -n '/^Files: *\* *$/,/^$/s/^License://p' "$1")
	case $main_license in
	'' | *GPL*) LC_ALL=C grep -qiE 'LGPL|(Lesser|Library) General' "$1" ;;
	*) return 1 ;;
	esac
}

# lgpl_sources DIRECTORY: prints NAME=VERSION for the source package of each LGPL library in DIRECTORY/NOTICE.
lgpl_sources() {
	sed -n 's/.*: licence in \(.*\), built from the source package \([^ ]*\) \([^ ]*\).*/\1 \2=\3/p' "$1/NOTICE" |
		while read -r license source; do
			! is_lgpl "$1/$license" || echo "$source"
		done | sort -u
}

[ $# -eq 2 ] || fail 'usage: fetch-sources.sh TARBALL ARCHIVE'
archive=$(realpath -m -- "$2")
name=$(basename -- "$archive" .tar)
state=$(mktemp -d)
trap 'rm -rf -- "$state"' EXIT
trap 'exit 130' HUP INT TERM
tar -C "$state" --strip-components 1 --wildcards --no-wildcards-match-slash -xzf "$1" '*/licenses'
sources=$(lgpl_sources "$state/licenses")
[ -n "$sources" ] || fail "The file licenses/NOTICE in $1 lists no Debian source package of an LGPL library."

mkdir "$state/$name"
CDPATH='' cd -- "$state/$name"
write_sources deb-src bookworm target=Sources ||
	fail "apt has no package list from a Debian 12 mirror. Run this script on Debian 12, after 'apt-get update'."
private_apt update || fail "Could not download and verify Debian's list of source packages."
for source in $sources; do
	private_apt --quiet source --download-only --only-source "$source" ||
		fail "Could not download the source package $source. If apt can't find that version, Debian has superseded" \
			"it: run 'sudo apt-get update && sudo apt-get upgrade', and build the release again. Otherwise, check" \
			'that your Debian mirror has source packages.'
done
tar -C "$state" --sort=name --owner=0 --group=0 --numeric-owner -cf "$archive" "$name"
