#!/usr/bin/env bash
# This example retires two CloudHSM Classic HSMs. It zeroizes (erases) one HSM with a factory reset, and the other
# with failed logins, as you would if the password were lost. It then deletes both HSMs.
#
# The example is based on "Deprovisioning Unused CloudHSM Classic HSMs" in the AWS guide "Migrating to AWS CloudHSM".
#
# usage: classic-deprovision.sh
#
# localhsm and lunash must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

export LOCALHSM_LUNA

# describe_hsm HSM QUERY: prints a field from the describe-hsm output for the HSM that has this ARN.
describe_hsm() {
	localhsm cloudhsm describe-hsm --hsm-arn "$1" --query "$2" --output text
}

step 'Create two HSMs, and list them'
run localhsm set password-cost fast >/dev/null
run localhsm up --hsm-type luna --hsms 2 --admin-password so-password --partition-password password >/dev/null
run localhsm set lag realistic >/dev/null
read -r first second < <(run localhsm cloudhsm list-hsms --query HsmList --output text)

step 'Try to delete an HSM. AWS rejects the request until the HSM is zeroized'
expect_error 'is not zeroized' localhsm cloudhsm delete-hsm --hsm-arn "$first"
expect_equal 'HSM status' RUNNING "$(describe_hsm "$first" Status)"

step 'Delete the logs of the first HSM, and zeroize it with a factory reset'
LOCALHSM_LUNA=$(describe_hsm "$first" EniIp)
run lunash syslog cleanup -force >/dev/null
run lunash hsm factoryReset -force >/dev/null

step 'Zeroize the second HSM without its password. Three failed logins erase the HSM'
LOCALHSM_LUNA=$(describe_hsm "$second" EniIp)
for _ in 1 2 3; do
	expect_equal 'Number of partitions' 1 "$(describe_hsm "$second" 'length(Partitions)')"
	expect_error 'Command Result' lunash hsm login -password forgotten <<<proceed
done
expect_equal 'Number of partitions' 0 "$(describe_hsm "$second" 'length(Partitions)')"

step 'Keep the HSM reachable until it is deleted, because AWS cannot delete an unreachable HSM'
serial=$(describe_hsm "$second" SerialNumber)
run localhsm fault set --hsm-id "$serial" --kind unreachable >/dev/null
expect_error DEGRADED localhsm cloudhsm delete-hsm --hsm-arn "$second"
run localhsm fault clear --hsm-id "$serial" >/dev/null

step 'Delete the HSMs, and check that their status is TERMINATED'
for hsm in "$first" "$second"; do
	run localhsm cloudhsm delete-hsm --hsm-arn "$hsm" >/dev/null
	expect_equal 'HSM status' TERMINATING "$(describe_hsm "$hsm" Status)"
	run localhsm clock advance --by 2m >/dev/null
	expect_equal 'HSM status' TERMINATED "$(describe_hsm "$hsm" Status)"
done
expect_equal 'Number of remaining HSMs' 0 "$(localhsm cloudhsm list-hsms --query 'length(HsmList)')"

report_success
