#!/usr/bin/env bash
# This example retires two CloudHSM Classic HSMs. It zeroizes (erases) one HSM with a factory reset, and the other
# with failed logins, as you would if the password were lost. It then deletes both HSMs.
#
# The example is based on "Deprovisioning Unused CloudHSM Classic HSMs" in AWS's guide to migrating from CloudHSM
# Classic.
#
# usage: classic-deprovision.sh
#
# localhsm and lunash must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

export LOCALHSM_LUNA

# about HSM QUERY: prints a field from the describe-hsm output for the HSM that has this ARN.
about() {
	localhsm cloudhsm describe-hsm --hsm-arn "$1" --query "$2" --output text
}

step 'Create two HSMs, and list them'
run localhsm set password-cost fast >/dev/null
run localhsm up --hsm-type luna --hsms 2 --admin-password so-password --partition-password password >/dev/null
run localhsm set lag realistic >/dev/null
read -r first second < <(run localhsm cloudhsm list-hsms --query HsmList --output text)

step 'Try to delete an HSM. AWS rejects the request until the HSM is zeroized'
refused 'is not zeroized' localhsm cloudhsm delete-hsm --hsm-arn "$first"
same 'HSM status' RUNNING "$(about "$first" Status)"

step 'Delete the logs of the first HSM, and zeroize it with a factory reset'
LOCALHSM_LUNA=$(about "$first" EniIp)
run lunash syslog cleanup -force >/dev/null
run lunash hsm factoryReset -force >/dev/null

step 'Zeroize the second HSM without its password. Three failed logins erase the HSM'
LOCALHSM_LUNA=$(about "$second" EniIp)
for _ in 1 2 3; do
	same 'Number of partitions' 1 "$(about "$second" 'length(Partitions)')"
	refused 'Command Result' lunash hsm login -password forgotten <<<proceed
done
same 'Number of partitions' 0 "$(about "$second" 'length(Partitions)')"

step 'Keep the HSM reachable until it is deleted, because AWS cannot delete an unreachable HSM'
serial=$(about "$second" SerialNumber)
run localhsm fault set --hsm-id "$serial" --kind unreachable >/dev/null
refused DEGRADED localhsm cloudhsm delete-hsm --hsm-arn "$second"
run localhsm fault clear --hsm-id "$serial" >/dev/null

step 'Delete the HSMs, and check that their status is TERMINATED'
for hsm in "$first" "$second"; do
	run localhsm cloudhsm delete-hsm --hsm-arn "$hsm" >/dev/null
	same 'HSM status' TERMINATING "$(about "$hsm" Status)"
	run localhsm clock advance --by 2m >/dev/null
	same 'HSM status' TERMINATED "$(about "$hsm" Status)"
done
same 'Number of remaining HSMs' 0 "$(localhsm cloudhsm list-hsms --query 'length(HsmList)')"
