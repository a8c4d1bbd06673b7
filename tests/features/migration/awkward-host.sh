#!/bin/bash
# Wraps aws, cloudhsm-cli, and openssl to simulate the quirks listed in $QUIRKS. This script runs the next program of
# the same name on the PATH. See awkward_hosts.py.
PATH=${PATH#*:}
program=${0##*/}

has() { [[ " $QUIRKS " == *" $1 "* ]]; }
fail() { printf '%s\n' "${@:2}" >&2 && exit "$1"; }

# setting VARIABLE NAME: prints the environment variable if it is set, or else setting NAME from the AWS config file.
setting() {
	printenv "$1" || sed -n "s/^$2 = //p" "$AWS_CONFIG_FILE"
}

# refuse CODE: fails with an AWS error in the configured error format. Older AWS CLI versions have only one format.
refuse() {
	local text="An error occurred ($1) when calling the operation: Rate exceeded"
	has new-aws || fail 255 '' "$text"
	[[ $(setting AWS_CLI_ERROR_FORMAT cli_error_format) != json ]] || fail 254 '{' "    \"Code\": \"$1\"" '}'
	fail 254 '' "aws: [ERROR]: $text"
}

aws() {
	local output
	! has old-aws || [[ $* != *--key-spec* ]] || fail 255 'usage: aws [options]' 'Unknown options: --key-spec'
	! has broken-aws || [[ $* != *skeleton* ]] || fail 255 'MemoryError'
	[[ $(setting AWS_CLI_AUTO_PROMPT cli_auto_prompt) != on || $1 == --version ]] || fail 255 'Input is not a terminal'
	[[ $* == *--output* || $1 == --version || ! $(setting AWS_DEFAULT_OUTPUT output) ]] || set -- "$@" --output table
	! has throttled || [[ $2 != "$THROTTLED" || $* == *skeleton* ]] || ! mkdir "throttled-$2" 2>/dev/null ||
		refuse ThrottlingException
	# With text output, the AWS CLI applies --query to each page separately.
	! has small-pages || [[ $* != *'describe-clusters --query length'*'--output text'* ]] || exec printf '2\n2\n'
	output=$(command aws "$@") || exit
	! has strict-locale || [[ $LC_ALL != C || $*$output != *[^[:print:][:space:]]* ]] ||
		fail 255 "'ascii' codec can't encode character"
	[[ ! $(setting AWS_PAGER cli_pager) ]] || echo ':'
	printf '%s\n' "$output"
}

client() {
	local log='2026-01-02T03:04:05.000+02:00 INFO  [7] ThreadId(1) [pool] Adding: Hsm { "data": "x", Port: 2223 } }'
	local start=("thread 'CloudHSM Worker' panicked at 'failed to create appender: Os { code: 13 }', rolling.rs:1:1"
		'note: run with RUST_BACKTRACE=1' 'Error writing to log file. Falling back to standard error.' "$log")
	[[ $1 != --version || ! $CLIENT_VERSION ]] || exec echo "$CLIENT_VERSION (localhsm)"
	! has log-lines || printf '%s\n' "${start[@]}" >&2
	[[ $1 == interactive ]] || exec cloudhsm-cli "$@"
	if has log-lines; then
		# Insert log lines before, after, and inside each response, and even in the middle of a line.
		cloudhsm-cli "$@" 2>&1 | sed -u -E -e "/^\{/ s/.*/$log\naws-cloudhsm > &\n$log/; t" \
			-e "/^\}/ s/.*/$log\n&\n$log/; t" -e "/(role|label|reference|data)\":/ s/\"../&$log\n/"
	elif has history; then
		tee -a "$HOME/.cloudhsm_history" | cloudhsm-cli "$@"
	elif has wrong-signature; then
		cloudhsm-cli "$@" | sed -u -E '0,/"signature": / s/("signature": ".{8}).{8}/\1AAAAAAAA/'
	else
		exec cloudhsm-cli "$@"
	fi
}

case $program in
aws) aws "$@" ;;
cloudhsm-cli) client "$@" ;;
openssl)
	! has no-secp256k1 || [[ $* != *secp256k1* ]] || fail 1 'unable to create curve (secp256k1)'
	! has no-verification || [[ $* != *' -verify '* ]] || fail 1 'Error setting context'
	exec openssl "$@"
	;;
esac
