#!/bin/sh
# Adds the bundled libraries and their licenses to PREFIX, and packs it as NAME.tar.gz in the current directory. PREFIX
# must contain an installed build that was configured with -Dportable=true.
#
# usage: make-tarball.sh PREFIX NAME
#        make-tarball.sh --check-system    fails if the libraries of this system are too new for the tarball
set -eu

tree=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd)
# shellcheck source=packaging/bundle.sh
. "$tree/packaging/bundle.sh"

oldest_glibc=2.34

fail() {
	echo "$*" >&2
	exit 1
}

# check_glibc FILE...: fails if a file requires a glibc version newer than $oldest_glibc.
check_glibc() {
	too_new=
	for file; do
		needed=$(needed_glibc "$file")
		if [ "$(printf '%s\n' "$needed" "$oldest_glibc" | sort -V | tail -n 1)" != "$oldest_glibc" ]; then
			too_new="$too_new  ${file##*/} needs glibc $needed
"
		fi
	done
	[ -z "$too_new" ] || fail "The tarball must run with glibc $oldest_glibc, but on this system:
${too_new}Build it on Debian 12, or in its container image."
}

# library_file MODULE NAME: prints the path of the file NAME in the library directory of a pkg-config module.
library_file() {
	echo "$(pkg-config --variable libdir "$1")/$2"
}

check_system() {
	check_glibc "$(library_file libcrypto libcrypto.so)" "$(library_file sqlite3 libsqlite3.so)" \
		"$(library_file libcjson libcjson.so)" "$(library_file libedit libedit.so)" \
		"$(library_file libmicrohttpd libmicrohttpd.so)" "$(library_file libcbor libcbor.so)" \
		"$(library_file libseccomp libseccomp.so)" "$(library_file yaml-0.1 libyaml.so)"
}

# loaded_libraries PROGRAM...: prints the paths of the shared libraries that the programs load, except the C library.
loaded_libraries() {
	LC_ALL=C ldd "$@" | sed -n 's/^\t\([^ ]* => .*\)/\1/p' | without_c_library | sed 's/.* => //; s/ (0x.*//' | sort -u
}

add_private_libraries() {
	# ldd doesn't list libmicrohttpd, because the programs load it only when the HTTP server starts.
	microhttpd=$(library_file libmicrohttpd libmicrohttpd.so.12)
	{ echo "$microhttpd" && loaded_libraries "$prefix"/bin/* "$microhttpd"; } | while read -r library; do
		cp -L -- "$library" "$prefix/lib/private/"
		add_license "$licenses" "$library"
	done
}

# Copies the licenses from the jar, which links the same static libraries as the programs.
add_jar_licenses() {
	jar_licenses=META-INF/licenses/localhsm
	(CDPATH='' cd -- "$scratch" && jar --extract --file "$prefix"/java/*.jar native "$jar_licenses")
	cp -- "$scratch/$jar_licenses"/* "$licenses/"
	# Remove cJSON's entry from NOTICE, because add_private_libraries adds it again.
	sed -i '/^libcjson/d' "$licenses/NOTICE"
}

# check_needs PATTERN FILE...: fails if a file links to a shared library whose name doesn't match PATTERN.
check_needs() {
	allowed=$1
	shift
	for file; do
		extra=$(needed_libraries "$file" | grep -Ev "$allowed" | paste -sd ' ')
		[ -z "$extra" ] || fail "${file##*/} needs $extra, which it must not load. Was it built with -Dportable=true?"
	done
}

# Checks the dependencies of every binary. Our libraries must not load a shared OpenSSL or SQLite of their own, because
# it would conflict with the copy that the application uses.
check_contents() {
	check_glibc "$prefix"/bin/* "$prefix"/lib/lib*.so "$prefix"/lib/private/* "$scratch"/native/lib*
	for program in "$prefix"/bin/*; do
		case ${program##*/} in
		localhsm) check_needs '^lib(cbor\.|cjson\.|edit\.|seccomp\.|sqlite3\.|yaml-0\.)' "$program" ;;
		*) check_needs '^lib(cbor|cjson|edit|sqlite3)\.' "$program" ;;
		esac
	done
	for library in "$prefix"/lib/lib*.so "$scratch"/native/lib*; do
		case ${library##*/} in
		libcloudhsm_openssl_*) check_needs '^lib(cjson|crypto)\.' "$library" ;;
		*) check_needs '^libcjson\.' "$library" ;;
		esac
	done
}

make_tarball() {
	prefix=$(realpath -- "$1")
	licenses=$prefix/licenses
	scratch=$(mktemp -d)
	trap 'rm -rf "$scratch"' EXIT
	mkdir "$prefix/lib/private" "$licenses"
	add_jar_licenses
	add_private_libraries
	printf '\n%s\n' "A release has the source packages of the LGPL libraries in $2-lgpl-sources.tar." >>"$licenses/NOTICE"
	check_contents
	cp "$tree/packaging/link-opt" "$prefix/"
	cp "$tree/packaging/links.sh" "$tree/packaging/cloudhsm-cli.cfg" "$prefix/share/localhsm/"
	tar -C "$prefix" --sort=name --owner=0 --group=0 --numeric-owner --mode=u+w,a+rX,go-w \
		--transform="s|^\\.|$2|S" -czf "$scratch/archive" .
	mv -- "$scratch/archive" "$2.tar.gz"
}

case $#${1-} in
1--check-system) check_system ;;
2*) make_tarball "$@" ;;
*) fail 'usage: make-tarball.sh PREFIX NAME | --check-system' ;;
esac
