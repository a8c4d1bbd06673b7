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

# says STATUS TEXT...: checks that scripts/deps exits with STATUS for $groups, and that its messages contain each TEXT.
groups=(build)
says() {
	local status=0
	PATH=$lab/bin sh "$tree/scripts/deps" "${groups[@]}" >"$lab/out" 2>"$lab/said" || status=$?
	for text in "${@:2}"; do
		if [ "$status" != "$1" ] || [[ $(<"$lab/said") != *"$text"* ]]; then
			echo "FAILED: not status $1 and '$text', but $status and: $(cat "$lab/said")" >&2
			exit 1
		fi
	done
}

for name in sh env sed sort head tail dirname true; do
	ln -s "$(type -P "$name")" "$lab/bin/"
done
for name in gcc ninja openssl; do
	tool "$name"
done
tool id 'echo 0'
tool meson 'echo 0.55.3'
# shellcheck disable=SC2016
tool pkg-config 'case $* in "--modversion libcrypto") echo 1.1.1n ;; "--modversion sqlite3") echo 3.9.0 ;;
	"--modversion libmicrohttpd") echo 0.9.73 ;; esac'

says 1 'too old: meson libssl-dev libsqlite3-dev' 'libssl-dev is 1.1.1n, and has to be 3.0 or newer'

# If scripts/deps can't install the packages, it prints the way forward.
says 1 'Install the equivalent packages' 'docker build --target release'
tool dnf 'exit 1'
says 1 'sudo dnf install meson openssl-devel openssl-devel-engine sqlite-devel' "Amazon Linux 2023 and RHEL 9 can't build localhsm"
groups=(build static)
says 1 'sqlite-devel clang-tools-extra cppcheck' "The dnf names of these packages aren't known: esbuild"
groups=(build package)
says 1 "can't build or install a Debian package"
groups=(build tarball)
says 1 'only on Debian 12'
groups=(build)
rm "$lab/bin/dnf"
tool apt-get
tool id 'echo 1000'
says 1 'apt-get install --no-install-recommends meson libssl-dev libsqlite3-dev'
tool sudo 'exit 1'
says 1 'Ask an administrator'
tool id 'echo 0'

says 1 'meson is 0.55.3, and has to be ' 'libsqlite3-dev is 3.9.0, and has to be 3.37 or newer'
rm "$lab/bin/ninja"
says 1 'missing or too old: meson ninja-build'
mkdir "$lab/new"
printf '#!/bin/sh\necho 10.0\n' | tee "$lab/new/meson" "$lab/new/ninja" >"$lab/new/pkg-config"
chmod +x "$lab/new"/*
tool apt-get "[ \"\$2\" != install ] || $(command -v cp) '$lab/new'/* '$lab/bin'"
says 0 'Installing: meson ninja-build libssl-dev libsqlite3-dev'
says 0 ''

# compiler NAME MACRO VERSION: creates a mock compiler, whose preprocessor reports only this version.
compiler() {
	tool "$1" "PATH='$PATH' exec gcc -undef -D$2=$3 \"\$@\""
}

# A compiler that is too old is replaced by GCC 16 if apt-get knows that package, and by Clang otherwise.
ln -s "$(command -v grep)" "$lab/bin/"
compiler gcc __GNUC__ 15
compiler clang __clang_major__ 18
says 1 'Installing: clang-19' 'the compiler has to be GCC 16, Clang 19, or newer'
tool apt-cache "echo 'Package: gcc-16'"
says 1 'Installing: gcc-16'
rm "$lab/bin/apt-cache"
groups=(--cc)
says 1 "run 'sh scripts/deps build'"
compiler clang-19 __clang_major__ 19
says 0 ''
[ "$(<"$lab/out")" = "$lab/bin/clang-19" ]

# GCC 16 is preferred, even if an older GCC precedes it in PATH.
mkdir "$lab/later"
compiler ../later/gcc __GNUC__ 16
[ "$(PATH=$lab/bin:$lab/later sh "$tree/scripts/deps" --cc)" = "$lab/later/gcc" ]
tool gcc
groups=(build)

# scripts/deps must disable the services that it installs, even if installation fails, and no other services.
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

# This apt-get fails with the message in the file 'update' or 'install'. Each sleep adds its seconds to the file 'slept'.
tool apt-get "[ -e '$lab/'\"\$2\" ] || exit 0; [ \"\$LC_ALL\" != C ] || sed '' '$lab/'\"\$2\" >&2; exit 100"
tool sleep "echo \"+\$1\" >>'$lab/slept'"
echo 'E: Could not get lock /var/lib/apt/lists/lock' | tee "$lab/update" >"$lab/install"
says 1 "Another process holds apt's lock" 'E: Could not get lock'
[ $(($(<"$lab/slept"))) = 300 ]

# Other errors aren't retried.
rm "$lab/slept"
echo 'E: Failed to fetch' | tee "$lab/update" >"$lab/install"
says 1 'E: Failed to fetch'
[ ! -e "$lab/slept" ]

# Each command runs again after its lock is released.
echo 'E: Could not get lock /var/lib/dpkg/lock-frontend' | tee "$lab/update" >"$lab/install"
tool apt-get "[ ! -e '$lab/'\"\$2\" ] || { sed '' '$lab/'\"\$2\" >&2; $(type -P rm) '$lab/'\"\$2\"; exit 100; }
	[ \"\$2\" != install ] || $(type -P cp) '$lab/new/ninja' '$lab/bin'"
says 0 "Another process holds apt's lock"
[ "$(wc -l <"$lab/slept")" = 2 ]
[ ! -s "$lab/out" ]

# This apt-get logs its updates and installations, and rejects any request for a package in the file 'unavailable'.
cat >"$lab/bin/apt-get" <<END
#!/bin/sh
[ "\$1" != indextargets ] || { echo 'Created-By: Packages'; exit; }
for word; do
	! grep -qxF -- "\$word" '$lab/unavailable' || exit 100
done
case \$2 in
--simulate) echo "Inst \$word" ;;
*) echo "\$2" >>'$lab/calls' ;;
esac
[ "\$2" != install ] || for word; do
	[ ! -f "$lab/new/\$word" ] || $(type -P cp) "$lab/new/\$word" '$lab/bin'
done
END
for name in cppcheck esbuild flake8 mypy shellcheck clang-format-22 clang-tidy-22 jq; do
	cp "$lab/new/meson" "$lab/new/$name"
done

# An unavailable optional package doesn't stop the others from being installed, and is reported on standard output.
groups=(demo static)
printf '%s\n' esbuild mypy >"$lab/unavailable"
says 0 'Installing: jq clang-format-22 clang-tidy-22 cppcheck flake8 shellcheck'
diff - "$lab/out" <<-'END'
	esbuild is missing or too old
	mypy is missing or too old
END

# The next run has nothing to install, so it doesn't ask for root access.
rm "$lab/calls"
says 0 'which only some tests need, are unavailable: esbuild mypy'
[ ! -e "$lab/calls" ]

# An administrator is asked only for the available packages.
rm "$lab/bin/flake8"
tool id 'echo 1000'
says 0 'Ask an administrator'
grep -q 'apt-get install --no-install-recommends flake8$' "$lab/said"
tool id 'echo 0'

# An unavailable required package is still an error.
rm "$lab/bin/jq"
echo jq >>"$lab/unavailable"
says 1 'These packages are missing or too old: jq'
[ -x "$lab/bin/flake8" ]

# An optional package that is too old counts as unavailable.
groups=(test)
# Make the system's Python fail at once, because importing its modules is slow.
export PYTHONHOME=$lab
rm "$lab/bin/apt-get"
for name in jq python3; do
	tool "$name"
done
tool node 'echo 18.20.4'
tool javac 'echo javac 1.8.0_392 >&2'
says 0 'default-jdk-headless is 1.8.0_392, and has to be 17 or newer'
grep -qx 'nodejs is 18.20.4, and has to be 26 or newer' "$lab/out"

# The distribution's Node.js is never installed, and doesn't hide a newer version that comes later in PATH.
tool apt-get
says 0 'Installing: ' 'install Node.js 26'
[ "$(grep -c '^Installing:.* nodejs' "$lab/said")" = 0 ]
rm "$lab/bin/apt-get"
tool ../later/node 'echo 26.1.0'
[ "$(PATH=$lab/bin:$lab/later sh "$tree/scripts/deps" --missing test | grep -c ^nodejs)" = 0 ]

# An old javac in PATH doesn't prevent packaging if the system has a newer JDK.
groups=(--jdk)
says 0 ''
if compgen -G '/usr/lib/jvm/*-17-*/bin/javac' >/dev/null || compgen -G '/usr/lib/jvm/*-2?-*/bin/javac' >/dev/null; then
	[ -x "$(<"$lab/out")/javac" ]
	groups=(jar)
	says 0 ''
fi
tool javac 'echo javac 21.0.1'
groups=(--jdk)
says 0 ''
[ ! -s "$lab/out" ]
