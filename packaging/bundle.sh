# What the jar and the tarball need to know about the libraries that they carry. Sourced by sh.
# shellcheck shell=sh

# without_c_library: of the names on standard input, those that the C library does not provide.
without_c_library() {
	sed -E '/^(lib(c|m|dl|rt|pthread|resolv)\.so|libc\.musl|ld-linux|ld64\.so)/d'
}

# needed_libraries FILE...: the shared libraries that the files name, except the C library.
needed_libraries() {
	LC_ALL=C readelf --dynamic -- "$@" | sed -n 's/.*(NEEDED).*\[\(.*\)\]$/\1/p' | without_c_library | sort -u
}

# needed_glibc FILE...: the oldest glibc that has all their symbol versions. Nothing for another C library.
needed_glibc() {
	LC_ALL=C readelf --wide --version-info -- "$@" |
		sed -n -e 's/GLIBC_ABI_DT_RELR/GLIBC_2.36/' -e 's/GLIBC_ABI_[A-Z0-9_]*/GLIBC_2.42/' \
			-e 's/.*Name: GLIBC_\([0-9.]*\) .*/\1/p' | sort -V | tail -n 1
}

# add_debian_licence DIRECTORY FILE: dpkg can know a file of /usr/lib as one of /lib.
add_debian_licence() {
	owner=$(dpkg-query --search "$2" "${2#/usr}" 2>/dev/null | sed -n '/^diversion /d; s/: .*//p' | head -n 1)
	copyright=/usr/share/doc/${owner%:*}/copyright
	[ -n "$owner" ] && cp -L "$copyright" "$1/${owner%:*}.txt" || return
	# Debian's files refer to these texts instead of quoting them.
	grep -o '/usr/share/common-licenses/[A-Za-z0-9.-]*[A-Za-z0-9]' "$copyright" | sort -u | while read -r text; do
		[ ! -f "$text" ] || cp -L "$text" "$1/"
	done
	# The fields are dpkg's.
	# shellcheck disable=SC2016
	origin=$(dpkg-query --show --showformat '${source:Package} ${source:Version}' "$owner")
	echo "${2##*/}: licence in ${owner%:*}.txt, built from the source package $origin" >>"$1/NOTICE"
}

# add_rpm_licence DIRECTORY FILE: the licence can be in another package of the same source.
add_rpm_licence() {
	origin=$(rpm --query --queryformat '%{SOURCERPM}' --file "$2" 2>/dev/null) || return
	owner=${origin%-*-*}
	rpm --query --all --queryformat '%{SOURCERPM} %{NAME}\n' | awk -v origin="$origin" '$1 == origin { print $2 }' |
		xargs rpm --query --licensefiles | while read -r text; do
		[ ! -f "$text" ] || cat "$text"
	done >"$1/$owner.txt"
	[ -s "$1/$owner.txt" ] || return
	echo "${2##*/}: licence in $owner.txt, built from the source package $origin" >>"$1/NOTICE"
}

# add_licence DIRECTORY FILE: copies the licence of a library of the system, and names its source in NOTICE.
add_licence() {
	if [ ! -f "$1/NOTICE" ]; then
		system=$(sed -n 's/^PRETTY_NAME="\(.*\)"$/\1/p' /etc/os-release 2>/dev/null) || system=
		printf '%s\n' 'localhsm is under the licence in LICENSE. It contains these libraries, unchanged. Their source' \
			"packages are in the archive of ${system:-the system that built it}." '' >"$1/NOTICE"
	fi
	set -- "$1" "$(realpath -- "$2")"
	add_debian_licence "$@" || add_rpm_licence "$@" || {
		echo "Cannot find the licence of $2: no package of the system has it." >&2
		return 1
	}
}
