# This file defines helper functions for the Client SDK 3 examples. Source it from bash, with localhsm on the PATH.
# shellcheck shell=bash source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

# sdk3_up NAME...: creates an hsm1.medium cluster with these crypto users, and configures key_mgmt_util and
# cloudhsm_mgmt_util to connect to it.
sdk3_up() {
	local cluster
	run localhsm set password-cost fast >/dev/null
	cluster=$(cluster_up --hsm-type hsm1.medium)
	create_users "$cluster" "$@"
	run configure -a "$(api describe-clusters --query 'Clusters[0].Hsms[0].EniIp')" >&2
}

# kmu USER COMMAND...: runs one key_mgmt_util command as this crypto user.
kmu() {
	local user=$1
	shift
	run key_mgmt_util singlecmd loginHSM -u CU -s "$user" -p 'Passw0rd!' "$@"
}

# cmu TYPE USER LINE...: logs in to cloudhsm_mgmt_util, and enters each LINE. The tool exits with status 0 even after
# an error, so this function checks the output for errors.
cmu() {
	local answer
	note "(as $2) aws-cloudhsm> ${*:3}"
	answer=$(printf '%s\n' "loginHSM $1 $2 Passw0rd!" "${@:3}" quit |
		cloudhsm_mgmt_util "${CMU_CONFIG:-/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg}" 2>&1) || true
	if grep -E ' failed: |^Error: ' <<<"$answer" >&2; then
		return 1
	fi
	grep -q '^disconnecting' <<<"$answer" && printf '%s\n' "$answer"
}

# handle [public|private]: reads key_mgmt_util's output from standard input, and prints the key handle that it reports.
# shellcheck disable=SC2120
handle() {
	grep -ioE "${1-} key handle: [0-9]+" | grep -oE '[0-9]+'
}
