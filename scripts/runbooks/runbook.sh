# This file contains the setup that all examples share. It creates a temporary estate, so the examples
# don't change your own clusters. It also defines helper functions that print commands and check their results. Source
# this file from bash, with localhsm on the PATH.
# shellcheck shell=bash

set -euo pipefail

# Put the directory that contains localhsm first on the PATH. The package doesn't install "configure" on the PATH, and
# a cloudhsm-cli that is already on the PATH might be AWS's real client.
localhsm=$(command -v localhsm) || {
	echo 'localhsm is not on the PATH. Add the directory that contains localhsm to the PATH.' >&2
	exit 1
}
PATH=$(dirname -- "$(realpath -- "$localhsm")"):$PATH

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
# "localhsm drill" sets LOCALHSM_TRIAL, and provides its own estate. Keep that estate, because the drill
# can't inject failures into any other.
[ -n "${LOCALHSM_TRIAL-}" ] || export LOCALHSM_HOME="$work/estate"
unset LOCALHSM_CLIENT LOCALHSM_ADMIN_PASSWORD LOCALHSM_ERROR_DETAIL LOCALHSM_OUTPUT
unset CLOUDHSM_ROLE CLOUDHSM_PIN DESTINATION_CLOUDHSM_ROLE DESTINATION_CLOUDHSM_PIN
unset AWS_PROFILE AWS_DEFAULT_PROFILE AWS_REGION AWS_DEFAULT_REGION AWS_DEFAULT_OUTPUT
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null

# Turn on strict mode, so that an example can't depend on a request that AWS would reject.
localhsm set strict on >/dev/null

# step TEXT: prints a heading for the next part of the example.
step() {
	printf '\n== %s\n' "$*" >&2
}

# note TEXT: prints an indented explanation.
note() {
	printf '   %s\n' "$*" >&2
}

# show COMMAND...: prints a command as you would type it. If the command starts with one of this file's helper
# functions, prints the full command that the function runs.
show() {
	case $1 in
	as) printf "   \$ CLOUDHSM_ROLE=%s CLOUDHSM_PIN='%s:Passw0rd!' %s\n" "$2" "$3" "${*:4}" ;;
	as_on_both)
		printf "   \$ CLOUDHSM_ROLE=%s CLOUDHSM_PIN='%s:Passw0rd!' \\\n" "$2" "$3"
		printf "     DESTINATION_CLOUDHSM_ROLE=%s DESTINATION_CLOUDHSM_PIN='%s:Passw0rd!' %s\n" \
			"$2" "$3" "${*:4}"
		;;
	api) printf '   $ localhsm cloudhsmv2 %s --output text\n' "${*:2}" ;;
	*) printf '   $ %s\n' "$*" ;;
	esac >&2
}

# run COMMAND...: prints a command, and then runs it.
run() {
	show "$@"
	"$@"
}

# session OPTION...: prints the commands on standard input, and then runs them in an interactive cloudhsm-cli session.
session() {
	local lines
	lines=$(cat)
	printf '   $ cloudhsm-cli interactive %s <<END\n' "$*" >&2
	printf '%s\nEND\n' "$lines" | sed 's/^/   > /' >&2
	cloudhsm-cli interactive "$@" <<<"$lines"
}

fail() {
	printf 'FAILED: %s\n' "$*" >&2
	exit 1
}

# expect_equal DESCRIPTION EXPECTED ACTUAL: prints the value if it is the expected one, and exits with an error
# otherwise.
expect_equal() {
	[ "$2" = "$3" ] || fail "$1: The expected value is '$2', but the actual value is '$3'."
	note "$1: $3"
}

# expect_error TEXT COMMAND...: runs a command that should fail. Exits with an error unless the command fails and its
# output contains TEXT.
expect_error() {
	local text=$1 status=0
	shift
	show "$@"
	"$@" >answer.txt 2>&1 || status=$?
	[ "$status" -ne 0 ] || fail "This command should have failed, but it succeeded: $*"
	grep -qF -- "$text" answer.txt ||
		fail "The command '$*' failed without the expected message '$text'. Its output was: $(cat answer.txt)"
	note "The command failed as expected: $(jq -r .data answer.txt 2>/dev/null || sed '/^$/d' answer.txt)"
}

# as ROLE USER COMMAND...: runs a command as this HSM user, with the credentials in environment variables.
as() {
	local role=$1 user=$2
	shift 2
	CLOUDHSM_ROLE=$role CLOUDHSM_PIN="$user:Passw0rd!" "$@"
}

# as_on_both ROLE USER COMMAND...: runs a replication command, logged in as this HSM user on both clusters.
as_on_both() {
	local role=$1 user=$2
	shift 2
	DESTINATION_CLOUDHSM_ROLE=$role DESTINATION_CLOUDHSM_PIN="$user:Passw0rd!" as "$role" "$user" "$@"
}

# api OPERATION OPTION...: calls the simulated AWS CloudHSM API, like "aws cloudhsmv2 ... --output text".
api() {
	localhsm cloudhsmv2 "$@" --output text
}

# cluster_up OPTION...: creates and activates a cluster, and prints its ID.
cluster_up() {
	run localhsm up --admin-password 'Passw0rd!' "$@" | jq -r '.data["cluster-id"]'
}

# create_users CLUSTER NAME...: logs in as the admin, and creates a crypto user for each name.
create_users() {
	local cluster=$1 name
	shift
	for name; do
		run as admin admin cloudhsm-cli user create --cluster-id "$cluster" --role crypto-user \
			--username "$name" --password 'Passw0rd!' >/dev/null
	done
}

# create_aes_key CLUSTER USER LABEL OPTION...: generates an AES-256 key that this crypto user owns.
create_aes_key() {
	local cluster=$1 user=$2 label=$3
	shift 3
	run as crypto-user "$user" cloudhsm-cli key generate-symmetric aes --cluster-id "$cluster" \
		--label "$label" --key-length-bytes 32 "$@" >/dev/null
}

# key_labels CLUSTER USER: prints the sorted labels of all keys that the user can see, on one line.
key_labels() {
	as crypto-user "$2" cloudhsm-cli key list --cluster-id "$1" --max-items 100 --verbose |
		jq -r '[.data.matched_keys[].attributes.label] | sort | join(" ")'
}

# state_of CLUSTER: prints the cluster's state, such as ACTIVE.
state_of() {
	api describe-clusters --filters "clusterIds=$1" --query 'Clusters[0].State'
}
