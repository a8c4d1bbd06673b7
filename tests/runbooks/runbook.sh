# Common setup for the Bash tests, which source this file. It puts the built programs in the PATH, creates a temporary
# estate, and defines assertion functions. LOCALHSM_TEST_PROGRAMS is a colon-separated list of the programs.
# shellcheck shell=bash

set -euo pipefail
# shellcheck source=tests/lib/programs.sh
. "$(dirname -- "${BASH_SOURCE[0]}")/../lib/programs.sh"

lab=$(mktemp -d)
trap 'rm -rf "$lab"' EXIT
mkdir "$lab/bin" "$lab/work"
install_programs "$lab/bin"
export PATH="$lab/bin:$PATH" LOCALHSM_HOME="$lab/home" LC_ALL=C.UTF-8
unset HOME XDG_STATE_HOME LOCALHSM_CLIENT LOCALHSM_ADMIN_PASSWORD LOCALHSM_ERROR_DETAIL
unset CLOUDHSM_ROLE CLOUDHSM_PIN DESTINATION_CLOUDHSM_ROLE DESTINATION_CLOUDHSM_PIN
unset AWS_PROFILE AWS_DEFAULT_PROFILE AWS_REGION AWS_DEFAULT_REGION AWS_DEFAULT_OUTPUT
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null
cd "$lab/work"

step() {
	echo "== $*" >&2
}

fail() {
	echo "FAILED: $*" >&2
	exit 1
}

# same WHAT EXPECTED ACTUAL: fails unless EXPECTED equals ACTUAL. WHAT labels the failure message.
same() {
	[ "$2" = "$3" ] || fail "$1: expected '$2', got '$3'"
}

# Prints standard input as hexadecimal digits.
hex() {
	od -An -v -tx1 | tr -d ' \n'
}

# as ROLE USER COMMAND...: runs COMMAND with the HSM user's credentials in the environment.
as() {
	local role=$1 user=$2
	shift 2
	CLOUDHSM_ROLE=$role CLOUDHSM_PIN="$user:Passw0rd!" "$@"
}

# refused TEXT COMMAND...: checks that COMMAND fails with error_code 1 and a message that contains TEXT.
refused() {
	local text=$1 answer status=0
	shift
	answer=$("$@") || status=$?
	same "exit status of $*" 1 "$status"
	same "error_code of $*" 1 "$(jq .error_code <<<"$answer")"
	grep -qF -- "$text" <<<"$(jq -r .data <<<"$answer")" || fail "$*: no '$text' in $answer"
}

# make_users USER...: logs in as admin, and creates crypto users in the currently configured cluster.
make_users() {
	local user
	for user; do
		as admin admin cloudhsm-cli user create --username "$user" --role crypto-user \
			--password 'Passw0rd!' >/dev/null
	done
}
