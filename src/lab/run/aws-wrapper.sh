# Wraps the AWS CLI so that it always calls the local endpoint. 'localhsm run' prepends lines that
# export its variables and set $substitute and $marker, and installs the result as 'aws' at the front of PATH.
# shellcheck shell=sh disable=SC2154
# Remove all wrappers from PATH, because a version manager's 'aws' shim searches PATH again.
# shellcheck disable=SC2123
rest=$PATH: PATH='' is_installed=''
while [ -n "$rest" ]; do
	directory=${rest%%:*} rest=${rest#*:}
	case $directory in */localhsm-run-??????/bin) continue ;; esac
	PATH=${PATH:+$PATH:}${directory:-.}
	if [ -f "${directory:-.}/aws" ] && [ -x "${directory:-.}/aws" ]; then is_installed=1; fi
done
# Decide on every call, so that the substitute never hides an AWS CLI that the command installs or adds to PATH.
if [ -z "$is_installed" ]; then
	PATH=$substitute
	true 2>/dev/null >>"$marker"
fi
# Find the service name, which is the first argument that isn't an option or an option's value.
url=$AWS_ENDPOINT_URL is_value=
for word; do
	case $is_value:$word in
	1:* | :--*=* | :--d* | :--no-* | :--cli-a*) is_value= ;;
	:--*) is_value=1 ;;
	:kms | :cloudhsm | :cloudhsmv2 | :sts) url=$AWS_ENDPOINT_URL_KMS && break ;;
	*) break ;;
	esac
done
replaced() {
	[ "${1%/}" = "${url%/}" ] ||
		printf 'Warning: localhsm run sends this call to its own endpoint, not to %s\n' \
			"$1" >&2
}
# Matches --endpoint-url and its abbreviations, because the AWS CLI accepts any prefix of an option.
is_endpoint_option() {
	# shellcheck disable=SC2194
	case $1 in --e*) case --endpoint-url in "$1"*) return 0 ;; esac ;; esac
	return 1
}
left=$#
while [ "$left" -gt 0 ]; do
	word=$1 left=$((left - 1))
	shift
	if is_endpoint_option "$word" && [ "$left" -gt 0 ]; then
		replaced "$1"
		left=$((left - 1))
		shift
	elif [ "$word" != "${word%%=*}" ] && is_endpoint_option "${word%%=*}"; then
		replaced "${word#*=}"
	else
		set -- "$@" "$word"
	fi
done
exec aws --endpoint-url "$url" "$@"
