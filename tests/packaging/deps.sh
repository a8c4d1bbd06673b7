#!/usr/bin/env bash
# Tests scripts/deps with mock tools that are missing or too old, and with a mock apt-get.
set -euo pipefail

tree=$(cd "$(dirname -- "$0")/../.." && pwd)
lab=$(mktemp -d)
trap 'rm -rf "$lab"' EXIT
mkdir "$lab/bin"

# tool NAME [LINE]: creates a mock program that runs the shell command LINE, or does nothing.
tool() {
	printf '#!/bin/sh\n%s\n' "${2-}" >"$lab/bin/$1"
	chmod +x "$lab/bin/$1"
}

# says STATUS TEXT: checks that `scripts/deps build` exits with STATUS, and that its output contains TEXT.
says() {
	local status=0
	PATH=$lab/bin sh "$tree/scripts/deps" build >"$lab/said" 2>&1 || status=$?
	if [ "$status" != "$1" ] || [[ $(<"$lab/said") != *"$2"* ]]; then
		echo "FAILED: not status $1 and '$2', but $status and: $(cat "$lab/said")" >&2
		exit 1
	fi
}

for name in sh env sed sort head dirname; do
	ln -s "$(command -v "$name")" "$lab/bin/"
done
for name in gcc ninja openssl; do
	tool "$name"
done
tool id 'echo 0'
tool meson 'echo 0.55.3'
# shellcheck disable=SC2016
tool pkg-config 'case $* in "--modversion libcrypto") echo 1.1.1n ;; "--modversion sqlite3") echo 3.9.0 ;;
	"--modversion libmicrohttpd") echo 0.9.73 ;; esac'

says 1 'too old: meson libssl-dev libsqlite3-dev'
says 1 'libssl-dev is 1.1.1n, and has to be 3.0 or newer'
tool apt-get
says 1 'meson is 0.55.3, and has to be '
says 1 'libsqlite3-dev is 3.9.0, and has to be 3.37 or newer'
rm "$lab/bin/ninja"
says 1 'missing or too old: meson ninja-build'
mkdir "$lab/new"
printf '#!/bin/sh\necho 10.0\n' | tee "$lab/new/meson" "$lab/new/ninja" >"$lab/new/pkg-config"
chmod +x "$lab/new"/*
tool apt-get "[ \"\$2\" != install ] || $(command -v cp) '$lab/new'/* '$lab/bin'"
says 0 'Installing: meson ninja-build libssl-dev libsqlite3-dev'
says 0 ''

# scripts/deps must disable the services that it installs, even if installation fails, and no other services.
ln -s "$(command -v grep)" "$lab/bin/"
mkdir "$lab/installed"
# shellcheck disable=SC2016
tool dpkg-query "[ -e '$lab/installed/'"'"$4" ] && echo installed'
for name in service update-rc.d; do
	tool "$name" "echo $name \"\$*\" >>'$lab/calls'"
done
rm "$lab/bin/ninja"
for status in 0 100; do
	rm -f "$lab/installed"/* "$lab/calls"
	touch "$lab/installed/nginx-common"
	tool apt-get "[ \"\$2\" = install ] || exit 0; : >'$lab/installed/haproxy'; exit $status"
	says 1 'Stopping and disabling the new haproxy service'
	diff - "$lab/calls" <<-'END'
		service haproxy stop
		update-rc.d haproxy disable
	END
done
