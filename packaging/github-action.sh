#!/bin/sh
# Runs the shell steps of the GitHub Action in action.yml.
#
# usage: github-action.sh identify    checks the runner, and sets the step outputs 'key' and 'directory'
#        github-action.sh build       builds the Debian package in that directory
#        github-action.sh install     installs the package from that directory
set -eu

root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd)
directory=${RUNNER_TEMP:?run this script from GitHub Actions}/localhsm-package

fail() {
	echo "::error::$*"
	exit 1
}

as_root() {
	if [ "$(id -u)" -eq 0 ]; then
		"$@"
	else
		sudo "$@"
	fi
}

# run_apt ARGUMENT...: runs apt-get as root, and retries while another process holds one of apt's locks. All calls share
# one time limit. apt's own option, DPkg::Lock::Timeout, doesn't apply to 'update'. scripts/deps has the same function.
seconds_waited=0
run_apt() {
	while :; do
		status=0
		# apt translates its messages, so select English.
		errors=$(as_root env LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get -qq "$@" 2>&1 >&3 3>&-) || status=$?
		case $status:$errors in
		0:*) break ;;
		*'Could not get lock'*) [ $seconds_waited -lt 300 ] || break ;;
		*) break ;;
		esac
		[ $seconds_waited -gt 0 ] || echo "Another process holds apt's lock. Waiting up to five minutes for it..." >&2
		sleep 5
		seconds_waited=$((seconds_waited + 5))
	done 3>&2
	[ -z "$errors" ] || printf '%s\n' "$errors" >&2
	return "$status"
}

# GitHub downloads an action without its Git history, and a branch or tag can move, so hash the files.
source_hash() (
	cd "$root"
	find . \( -path ./.git -o -path './build*' \) -prune -o -type f -exec sha256sum {} + |
		LC_ALL=C sort | sha256sum | cut -d ' ' -f 1
)

# The package depends on the shared libraries of the distribution release that built it.
distribution() (
	# shellcheck source=/dev/null
	. /etc/os-release
	echo "$ID-${VERSION_ID:-${VERSION_CODENAME:-unknown}}"
)

identify() {
	case ${INPUT_CACHE-} in
	true | false) ;;
	*) fail "The 'cache' input must be true or false." ;;
	esac
	command -v apt-get >/dev/null ||
		fail 'This action requires an Ubuntu or Debian runner. On other Linux systems, use the localhsm tarball.'
	[ "$(id -u)" -eq 0 ] || command -v sudo >/dev/null ||
		fail 'This action installs a package, so it must run as root or have access to sudo.'
	key=localhsm-$(distribution)-$(dpkg --print-architecture)-$(source_hash)
	printf 'key=%s\ndirectory=%s\n' "$key" "$directory" >>"$GITHUB_OUTPUT"
}

build() {
	rm -rf -- "$directory"
	mkdir -- "$directory"
	cd "$directory"
	# The job's CC is meant for the job's own code, and might be too old for localhsm.
	unset CC
	LOCALHSM_BUILD=$RUNNER_TEMP/localhsm-build sh "$root/scripts/package"
}

install_package() {
	set -- "$directory"/localhsm_*.deb
	[ -f "$1" ] ||
		fail "The cache entry doesn't contain a localhsm package. Delete the entry, or set the 'cache' input to false."
	run_apt update
	run_apt install --yes --reinstall "$1"
}

case $#${1-} in
1identify) identify ;;
1build) build ;;
1install) install_package ;;
*)
	echo 'usage: github-action.sh identify | build | install' >&2
	exit 2
	;;
esac
