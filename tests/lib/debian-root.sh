# Makes and enters a minimal Debian, for tests/fresh and tests/package. Sourced by sh.
# shellcheck shell=sh

fail() {
	echo "$0: $*" >&2
	exit 1
}

# Prints the script's opening comment, from "usage:" on.
usage() {
	sed -n '/^# usage:/,/^set /s/^# \{0,1\}//p' "$0" >&2
	exit 2
}

need_root() {
	[ "$(id -u)" -eq 0 ] || fail 'only root can make and enter a Debian root: run this with sudo'
}

# Sets $scratch to a new directory, which is removed at the end.
make_scratch() {
	scratch=$(mktemp -d /var/tmp/localhsm-root.XXXXXX)
	chmod 0755 "$scratch"
	trap 'rm -rf --one-file-system "$scratch"' EXIT
	trap 'exit 130' HUP INT PIPE TERM
}

# bootstrap RELEASE ROOT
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

# configure_apt ROOT: as in Debian's container images, packages start no service and dpkg does not wait for the disk.
# Name servers and proxies are those of the host.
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

# make_root RELEASE ROOT: unless an earlier run has made it.
make_root() {
	grep -qsx "localhsm-$1" "$2/etc/debian_chroot" || bootstrap "$1" "$2"
	configure_apt "$2"
}

# in_root ROOT COMMAND...: with nothing of the caller's environment but the proxies. Mounts and processes end with the
# command. It uses pivot_root, because the kernel allows no user namespace after chroot, and tests need those.
in_root() {
	# The inner shell expands the words.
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
			# This shell stays, as process 1, to reap orphans.
			"$@" || exit
		' sh "$@" </dev/null
}
