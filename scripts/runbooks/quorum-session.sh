# This file defines helper functions for the quorum examples. The functions keep a cloudhsm-cli session open, and sign
# quorum tokens. Source this file from bash, with localhsm on the PATH.
# shellcheck shell=bash
scripts=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd)
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

# sign_token ARGUMENT...: signs a token file with the sign-token script. An approver can also use openssl directly.
sign_token() {
	show sign-token "$@"
	sh "$scripts/sign-token" "$@"
}

# hsm_open OPTION...: starts an interactive cloudhsm-cli session in the background. The session must stay open, because
# a quorum token becomes invalid when the user who generated it logs out.
hsm_open() {
	show cloudhsm-cli interactive "$@"
	coproc HSM { cloudhsm-cli interactive "$@" 2>&1; }
}

hsm_close() {
	local pid=$HSM_PID
	echo quit >&"${HSM[1]}"
	# Ignore the exit status. It is 0 even if commands failed, so only their responses show whether they succeeded.
	wait "$pid" || :
}

# hsm COMMAND...: sends a command to the open session, and prints the JSON response, whose last line is "}". Exits if
# the session prints anything else, such as a usage error, or prints nothing for five minutes.
hsm() {
	local line
	printf '   aws-cloudhsm > %s\n' "$*" >&2
	# After an unclosed quote, the session would wait for the rest of the command.
	xargs true <<<"$*" || fail "This command has an unclosed quote: $*"
	printf '%s\n' "$*" >&"${HSM[1]}"
	while IFS= read -r -t 300 line <&"${HSM[0]}"; do
		case $line in
		'{') break ;;
		Warning:* | Note:* | Hint:*) printf '%s\n' "$line" >&2 ;;
		*) fail "The session rejected the command '$*': $line" ;;
		esac
	done
	while [ -n "$line" ]; do
		printf '%s\n' "$line"
		[ "$line" != '}' ] || return 0
		IFS= read -r -t 300 line <&"${HSM[0]}" || break
	done
	fail "The cloudhsm-cli session didn't respond to this command: $*"
}

# hsm_run COMMAND...: runs a command in the open session, and exits if it fails. Saves the response in answer.json.
hsm_run() {
	hsm "$@" >answer.json
	[ "$(jq .error_code answer.json)" = 0 ] || fail "The command '$*' returned an error: $(cat answer.json)"
}

# hsm_expect_error MESSAGE COMMAND...: runs a command in the open session, and exits unless it fails with this message.
hsm_expect_error() {
	hsm "${@:2}" >answer.json
	expect_equal 'Error message' "$1" "$(jq -r .data answer.json)"
}

# register USER ROLE: generates a key pair with openssl, and registers the public key as the user's quorum signing key.
register() {
	run openssl genrsa -out "$1.key" 2048
	run openssl pkey -in "$1.key" -pubout -out "$1.pub"
	hsm_run login --username "$1" --role "$2" --password 'Passw0rd!'
	hsm_run quorum token-sign generate --service registration --token "$1.token"
	sign_token "$1.key" "$1.token"
	hsm_run user change-quorum token-sign register --public-key "$1.pub" --signed-token "$1.token"
	hsm_run logout
}
