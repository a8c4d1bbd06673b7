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
		LC_ALL=C sed -n -e 's/GLIBC_ABI_DT_RELR/GLIBC_2.36/' -e 's/GLIBC_ABI_[A-Z0-9_]*/GLIBC_2.42/' \
			-e 's/.*Name: GLIBC_\([0-9.]*\) .*/\1/p' | sort -V | tail -n 1
}

# copy_copyright FILE COPY: copies a Debian copyright file. Such files refer to common licenses instead of quoting them,
# so this also copies those licenses to the directory of COPY.
copy_copyright() {
	cp -L "$1" "$2" || return
	LC_ALL=C grep -o '/usr/share/common-licenses/[A-Za-z0-9.-]*[A-Za-z0-9]' "$1" | sort -u | while read -r text; do
		[ ! -f "$text" ] || cp -L "$text" "${2%/*}/"
	done
}

# add_fetched_license DIRECTORY FILE: copies the license of FILE into DIRECTORY, if fetch-libcrypto.sh downloaded FILE.
add_fetched_license() {
	[ -f "${2%/*}/origin" ] && copy_copyright "${2%/*}/copyright" "$1/libssl-dev.txt" || return
	echo "${2##*/}: licence in libssl-dev.txt, built from the source package $(cat "${2%/*}/origin")" >>"$1/NOTICE"
}

# add_debian_license DIRECTORY FILE: copies the license of the Debian package that owns FILE into DIRECTORY. FILE is
# looked up with and without the /usr prefix, because dpkg may record a file in /usr/lib under /lib.
add_debian_license() {
	owner=$(dpkg-query --search "$2" "${2#/usr}" 2>/dev/null | sed -n '/^diversion /d; s/: .*//p' | head -n 1)
	[ -n "$owner" ] && copy_copyright "/usr/share/doc/${owner%:*}/copyright" "$1/${owner%:*}.txt" || return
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

# add_license DIRECTORY FILE: copies the license of the library FILE into DIRECTORY, and records the library's source
# package in NOTICE.
add_license() {
	if [ ! -f "$1/NOTICE" ]; then
		system=$(sed -n 's/^PRETTY_NAME="\(.*\)"$/\1/p' /etc/os-release 2>/dev/null) || system=
		printf '%s\n' 'localhsm is under the licence in LICENSE. It contains these libraries. Except as noted, they are' \
			"unchanged, and their source packages are in the archive of ${system:-the system that built it}." '' >"$1/NOTICE"
	fi
	set -- "$1" "$(realpath -- "$2")"
	add_fetched_license "$@" || add_debian_license "$@" || add_rpm_license "$@" || {
		echo "Cannot find the licence of $2: no package of the system has it." >&2
		return 1
	}
}
