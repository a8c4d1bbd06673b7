# Creates and removes the symbolic links that give /opt/cloudhsm the layout of AWS's Client SDK. debian/client-host and
# link-opt source this file, and set these variables:
#
#   root      the directory to use instead of /; usually empty
#   host      /opt/cloudhsm
#   ours      the directory that contains our bin, lib, and java directories
#   headers   the directory that contains our headers
# shellcheck shell=sh disable=SC2154

is_there() {
	[ -e "$1" ] || [ -L "$1" ]
}

is_our_link() {
	case $(readlink -- "$1") in
	"$ours"/*/"${1##*/}" | "$headers/${1##*/}") return 0 ;;
	esac
	return 1
}

# Succeeds if the bin directory contains any file that isn't one of our links. The Client SDK has programs that we don't
# provide, and it may have been installed without dpkg.
has_other_client() {
	for file in "$root$host/bin"/*; do
		if is_there "$file" && ! is_our_link "$file"; then
			return 0
		fi
	done
	return 1
}

# link_into DIRECTORY FILE: links FILE into DIRECTORY, unless FILE is missing or its name is already in use there.
link_into() {
	if is_there "$2" && ! is_there "$1/${2##*/}"; then
		mkdir -p "$1"
		ln -s "${2#"$root"}" "$1/"
	fi
}

link_client() {
	for file in "$root$ours/bin"/*; do
		link_into "$root$host/bin" "$file"
	done
	for file in "$root$ours"/lib/libcloudhsm_*.so "$root$ours/lib/cloudhsm.so"; do
		link_into "$root$host/lib" "$file"
	done
	# Link the headers individually. If we linked the directory, dpkg would follow the link when it unpacks the
	# Client SDK.
	for name in cloudhsm_pkcs11_vendor_defs.h cryptoki.h p11-kit pkcs11.h pkcs11f.h pkcs11t.h; do
		link_into "$root$host/include/pkcs11" "$root$headers/$name"
	done
	# Remove dangling links left by an upgrade, because the jar's file name includes the version.
	for link in "$root$host/java"/*; do
		! is_our_link "$link" || is_there "$root$(readlink -- "$link")" || rm -- "$link"
	done
	for file in "$root$ours"/java/cloudhsm-jce-*.jar; do
		link_into "$root$host/java" "$file"
	done
	# Link into the directories where OpenSSL looks for engines and providers on Debian and Red Hat systems.
	for dir in "$root"/usr/lib/*/engines-3 "$root"/usr/lib/*/ossl-modules "$root"/usr/lib64/engines-3 \
		"$root"/usr/lib64/ossl-modules; do
		[ ! -d "$dir" ] || link_into "$dir" "$root$ours/lib/${dir##*/}/cloudhsm.so"
	done
}

unlink_client() {
	for link in "$root$host/bin"/* "$root$host/lib"/* "$root$host/java"/* "$root$host/include/pkcs11"/* \
		"$root"/usr/lib/*/engines-3/cloudhsm.so "$root"/usr/lib/*/ossl-modules/cloudhsm.so \
		"$root"/usr/lib64/*/cloudhsm.so; do
		! is_our_link "$link" || rm -- "$link"
	done
}
