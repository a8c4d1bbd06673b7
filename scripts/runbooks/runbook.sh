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
CDPATH='' cd -- "$work"
# "localhsm drill" sets LOCALHSM_TRIAL, and provides its own estate. Keep that estate, because the drill
# can't inject failures into any other.
[ -n "${LOCALHSM_TRIAL-}" ] || export LOCALHSM_HOME="$work/estate"
# Without this variable, the programs would change the client configuration in the installation prefix, if there is one.
export LOCALHSM_CLIENT="$LOCALHSM_HOME/client"
unset CLOUDHSM_CONFIG_FILENAME LOCALHSM_ADMIN_PASSWORD LOCALHSM_ERROR_DETAIL LOCALHSM_OUTPUT
unset CLOUDHSM_ROLE CLOUDHSM_PIN DESTINATION_CLOUDHSM_ROLE DESTINATION_CLOUDHSM_PIN
unset AWS_PROFILE AWS_DEFAULT_PROFILE AWS_REGION AWS_DEFAULT_REGION AWS_DEFAULT_OUTPUT
export AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null

# Turn on strict mode, so that an example can't depend on a request that AWS might reject.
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

# run_quietly COMMAND...: works like run, but hides the command's warnings unless the command fails.
run_quietly() {
	show "$@"
	"$@" 2>errors.txt || fail "The command '$*' failed. $(cat errors.txt)"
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

# Prints an example's last line. A failed check exits, so an example that gets this far has passed.
report_success() {
	printf '\nThe example %s passed.\n' "${0##*/}" >&2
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

# wait_for DESCRIPTION EXPECTED COMMAND...: repeats a command until it prints the expected value. Exits with an error
# after 120 attempts. On AWS, a new HSM takes several minutes, so sleep for 10 seconds or more there.
wait_for() {
	local actual
	for _ in {1..120}; do
		actual=$("${@:3}") || exit
		[ "$actual" != "$2" ] || break
		sleep 1
	done
	expect_equal "$1" "$2" "$actual"
}

# library_path VARIABLE: prints the path that "localhsm env" exports in this variable, such as LOCALHSM_PKCS11_MODULE.
library_path() {
	eval "$(localhsm env 2>/dev/null)"
	[ -n "${!1-}" ] || fail "This installation of localhsm doesn't include the library for $1."
	printf '%s\n' "${!1}"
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
	run_quietly localhsm up --admin-password 'Passw0rd!' "$@" | jq -r '.data["cluster-id"]'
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

# The following functions pass each OPTION, such as --region, to the API.

# state_of CLUSTER OPTION...: prints the cluster's state, such as ACTIVE.
state_of() {
	api describe-clusters --filters "clusterIds=$1" "${@:2}" --query 'Clusters[0].State'
}

# hsm_state_of CLUSTER HSM OPTION...: prints the HSM's state, or DELETED if the cluster no longer lists the HSM.
hsm_state_of() {
	api describe-clusters --filters "clusterIds=$1" "${@:3}" \
		--query "Clusters[0].Hsms[?HsmId=='$2'].State | [0] || 'DELETED'"
}

# add_hsm CLUSTER ZONE OPTION...: creates an HSM, waits until it is active, and prints its ID.
add_hsm() {
	local hsm
	hsm=$(run api create-hsm --cluster-id "$1" --availability-zone "$2" "${@:3}" --query Hsm.HsmId) || exit
	wait_for "State of HSM $hsm" ACTIVE hsm_state_of "$1" "$hsm" "${@:3}"
	echo "$hsm"
}

# delete_hsm CLUSTER HSM OPTION...: deletes an HSM, and waits until it is gone.
delete_hsm() {
	run api delete-hsm --cluster-id "$1" --hsm-id "$2" "${@:3}" >/dev/null || exit
	wait_for "State of HSM $2" DELETED hsm_state_of "$@"
}

# newest_backup FILTER OPTION...: waits until the newest backup that matches the filter is ready, and prints its ID.
# Filtering by the state READY instead would select an older backup, which might lack the latest keys.
newest_backup() {
	local backup
	backup=$(api describe-backups --filters "$@" --query 'sort_by(Backups,&CreateTimestamp)[-1].BackupId') || exit
	wait_for "State of backup $backup" READY \
		api describe-backups --filters "backupIds=$backup" "${@:2}" --query 'Backups[0].BackupState'
	echo "$backup"
}
