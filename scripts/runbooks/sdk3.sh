# What the runbooks of Client SDK 3 share. Sourced by bash, with all programs of localhsm on the PATH.
# shellcheck shell=bash source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

# sdk3_up NAME...: a cluster of hsm1.medium with these crypto users, and both tools configured for it.
sdk3_up() {
	local cluster
	run localhsm set password-cost fast >/dev/null
	cluster=$(cluster_up --hsm-type hsm1.medium)
	user_on "$cluster" "$@"
	run configure -a "$(api describe-clusters --query 'Clusters[0].Hsms[0].EniIp')" >&2
}

# kmu USER COMMAND...: one command of key_mgmt_util.
kmu() {
	local user=$1
	shift
	run key_mgmt_util singlecmd loginHSM -u CU -s "$user" -p 'Passw0rd!' "$@"
}

# cmu TYPE USER LINE...: a session of cloudhsm_mgmt_util. The tool's status is 0 after refusals, so this reads its answer.
cmu() {
	local answer
	note "$2 at aws-cloudhsm> ${*:3}"
	answer=$(printf '%s\n' "loginHSM $1 $2 Passw0rd!" "${@:3}" quit |
		cloudhsm_mgmt_util "${CMU_CONFIG:-/opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg}" 2>&1) || true
	if grep -E ' failed: |^Error: ' <<<"$answer" >&2; then
		return 1
	fi
	grep -q '^disconnecting' <<<"$answer" && printf '%s\n' "$answer"
}

# handle [public|private]: the handle in the answer on standard input.
# shellcheck disable=SC2120
handle() {
	grep -ioE "${1-} key handle: [0-9]+" | grep -oE '[0-9]+'
}
