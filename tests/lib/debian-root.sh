# Shell functions that create a minimal Debian root file system and run commands in it. tests/fresh and
# tests/packaging/package source this file.
# shellcheck shell=sh

fail() {
	echo "$0: $*" >&2
	exit 1
}

# Prints the calling script's header comment, starting at the "usage:" line, and exits.
usage() {
	sed -n '/^# usage:/,/^set /s/^# \{0,1\}//p' "$0" >&2
	exit 2
}

need_root() {
	[ "$(id -u)" -eq 0 ] || fail 'only root can make and enter a Debian root: run this with sudo'
}

# Sets $scratch to a new temporary directory, which is removed when the script exits.
make_scratch() {
	scratch=$(mktemp -d /var/tmp/localhsm-root.XXXXXX)
	chmod 0755 "$scratch"
	trap 'rm -rf --one-file-system "$scratch"' EXIT
	trap 'exit 130' HUP INT PIPE TERM
}

# bootstrap RELEASE ROOT: installs a minimal Debian release in the empty directory ROOT.
bootstrap() {
	keyring=/usr/share/keyrings/debian-archive-keyring.gpg
	command -v debootstrap >/dev/null || fail 'debootstrap is missing: apt-get install debootstrap'
	[ -e "$keyring" ] || fail "$keyring is missing: apt-get install debian-archive-keyring"
	mkdir -p "$2"
	[ -z "$(ls -A "$2")" ] || fail "$2 is not empty, and is not a $1 that these tests made: name another directory"
	debootstrap --variant=minbase --keyring="$keyring" "$1" "$2" ${LOCALHSM_MIRROR:+"$LOCALHSM_MIRROR"} ||
		fail 'debootstrap failed'
	echo "localhsm-$1" >"$2/etc/debian_chroot"
}

# configure_apt ROOT: configures apt like Debian's container images, so that packages don't start services and dpkg
# doesn't sync to disk. It also copies the host's name server and proxy settings.
configure_apt() {
	printf '#!/bin/sh\nexit 101\n' >"$1/usr/sbin/policy-rc.d"
	chmod 0755 "$1/usr/sbin/policy-rc.d"
	echo force-unsafe-io >"$1/etc/dpkg/dpkg.cfg.d/unsafe-io"
	echo 'Acquire::Languages "none";' >"$1/etc/apt/apt.conf.d/no-languages"
	for file in /etc/hosts /etc/resolv.conf; do
		[ ! -e "$file" ] || cp -L --remove-destination "$file" "$1$file"
	done
	apt-config dump 2>/dev/null | grep -E '^Acquire::(https?::Proxy(::[^ ]*)?|Check-(Date|Valid-Until)) "' \
		>"$1/etc/apt/apt.conf.d/99host" || true
}

# make_root RELEASE ROOT: creates a Debian system in ROOT, or reuses the system that an earlier run created there.
make_root() {
	grep -qsx "localhsm-$1" "$2/etc/debian_chroot" || bootstrap "$1" "$2"
	configure_apt "$2"
}

# in_root ROOT COMMAND...: runs COMMAND inside ROOT with a clean environment, except for the proxy variables. Its mounts
# and processes are removed when it exits. This uses pivot_root because the tests need user namespaces, which the kernel
# doesn't allow after chroot.
in_root() {
	# The single quotes are intentional, because the inner shell expands these variables.
	# shellcheck disable=SC2016
	env -i HOME=/root PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive \
		${http_proxy:+"http_proxy=$http_proxy"} ${https_proxy:+"https_proxy=$https_proxy"} \
		unshare --mount --propagation private --pid --kill-child sh -euc '
			mount --bind "$1" "$1"
			cd "$1"
			shift
			mount -t proc proc proc
			mount --rbind /dev dev
			pivot_root . mnt
			cd /
			umount --lazy /mnt
			# Do not use exec here. This shell must remain process 1 to reap orphaned processes.
			"$@" || exit
		' sh "$@" </dev/null
}
