# The links that make /opt/cloudhsm look as the Client SDK of AWS leaves it. Sourced by debian/client-host and by
# link-opt, which set these:
#
#   root      the directory that stands for /; usually empty
#   host      /opt/cloudhsm
#   ours      the directory with our bin, lib and java
#   headers   the directory with our headers
#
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

# Any program that is not ours: the Client SDK has others, too, and may have come without dpkg.
has_other_client() {
	for file in "$root$host/bin"/*; do
		if is_there "$file" && ! is_our_link "$file"; then
			return 0
		fi
	done
	return 1
}

# link_into DIRECTORY FILE: if the package has the file, and its name is free there.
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
	# One by one: dpkg would follow a link to the directory when it unpacks the Client SDK.
	for name in cloudhsm_pkcs11_vendor_defs.h cryptoki.h p11-kit pkcs11.h pkcs11f.h pkcs11t.h; do
		link_into "$root$host/include/pkcs11" "$root$headers/$name"
	done
	# The jar of an earlier version has another name.
	for link in "$root$host/java"/*; do
		! is_our_link "$link" || is_there "$root$(readlink -- "$link")" || rm -- "$link"
	done
	for file in "$root$ours"/java/cloudhsm-jce-*.jar; do
		link_into "$root$host/java" "$file"
	done
	# Where OpenSSL looks for engines and providers, on Debian and on Red Hat's systems.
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
