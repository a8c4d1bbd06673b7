# Shell functions that find the dependencies and licenses of the libraries bundled in the jar and the tarball. Source
# this file from sh.
# shellcheck shell=sh

# Filters the library names on standard input, and drops the ones that are part of the C library.
without_c_library() {
	sed -E '/^(lib(c|m|dl|rt|pthread|resolv)\.so|libc\.musl|ld-linux|ld64\.so)/d'
}

# needed_libraries FILE...: prints the shared libraries that the files link to directly, except the C library.
needed_libraries() {
	LC_ALL=C readelf --dynamic -- "$@" | sed -n 's/.*(NEEDED).*\[\(.*\)\]$/\1/p' | without_c_library | sort -u
}

# needed_glibc FILE...: prints the oldest glibc version that can load all the files. Prints nothing if they use a
# different C library.
needed_glibc() {
	LC_ALL=C readelf --wide --version-info -- "$@" |
		sed -n -e 's/GLIBC_ABI_DT_RELR/GLIBC_2.36/' -e 's/GLIBC_ABI_[A-Z0-9_]*/GLIBC_2.42/' \
			-e 's/.*Name: GLIBC_\([0-9.]*\) .*/\1/p' | sort -V | tail -n 1
}

# add_debian_license DIRECTORY FILE: copies the license of the Debian package that owns FILE into DIRECTORY. FILE is
# looked up with and without the /usr prefix, because dpkg may record a file in /usr/lib under /lib.
add_debian_license() {
	owner=$(dpkg-query --search "$2" "${2#/usr}" 2>/dev/null | sed -n '/^diversion /d; s/: .*//p' | head -n 1)
	copyright=/usr/share/doc/${owner%:*}/copyright
	[ -n "$owner" ] && cp -L "$copyright" "$1/${owner%:*}.txt" || return
	# Debian's copyright files refer to common licenses instead of quoting them, so copy those licenses too.
	grep -o '/usr/share/common-licenses/[A-Za-z0-9.-]*[A-Za-z0-9]' "$copyright" | sort -u | while read -r text; do
		[ ! -f "$text" ] || cp -L "$text" "$1/"
	done
	# dpkg-query, not the shell, expands the fields in this format.
	# shellcheck disable=SC2016
	origin=$(dpkg-query --show --showformat '${source:Package} ${source:Version}' "$owner")
	echo "${2##*/}: licence in ${owner%:*}.txt, built from the source package $origin" >>"$1/NOTICE"
}

# add_rpm_license DIRECTORY FILE: copies the license of the RPM package that owns FILE into DIRECTORY. The license can
# be in any package that was built from the same source RPM.
add_rpm_license() {
	origin=$(rpm --query --queryformat '%{SOURCERPM}' --file "$2" 2>/dev/null) || return
	owner=${origin%-*-*}
	rpm --query --all --queryformat '%{SOURCERPM} %{NAME}\n' | awk -v origin="$origin" '$1 == origin { print $2 }' |
		xargs rpm --query --licensefiles | while read -r text; do
		[ ! -f "$text" ] || cat "$text"
	done >"$1/$owner.txt"
	[ -s "$1/$owner.txt" ] || return
	echo "${2##*/}: licence in $owner.txt, built from the source package $origin" >>"$1/NOTICE"
}

# add_license DIRECTORY FILE: copies the license of the system library FILE into DIRECTORY, and records the library's
# source package in NOTICE.
add_license() {
	if [ ! -f "$1/NOTICE" ]; then
		system=$(sed -n 's/^PRETTY_NAME="\(.*\)"$/\1/p' /etc/os-release 2>/dev/null) || system=
		printf '%s\n' 'localhsm is under the licence in LICENSE. It contains these libraries, unchanged. Their source' \
			"packages are in the archive of ${system:-the system that built it}." '' >"$1/NOTICE"
	fi
	set -- "$1" "$(realpath -- "$2")"
	add_debian_license "$@" || add_rpm_license "$@" || {
		echo "Cannot find the licence of $2: no package of the system has it." >&2
		return 1
	}
}
