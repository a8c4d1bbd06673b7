#!/usr/bin/env bash
# CloudHSM Classic: HSMs are zeroized, with and without their password, and returned to AWS.
#
# Based on AWS's guide to migrating from CloudHSM Classic: "Deprovisioning Unused CloudHSM Classic HSMs".
#
# usage: classic-deprovision.sh        (localhsm and lunash on the PATH)
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

export LOCALHSM_LUNA

# about HSM MEMBER
about() {
	localhsm cloudhsm describe-hsm --hsm-arn "$1" --query "$2" --output text
}

step 'Find the HSMs that you pay for'
run localhsm set password-cost fast >/dev/null
run localhsm up --hsm-type luna --hsms 2 --admin-password so-password --partition-password password >/dev/null
run localhsm set lag realistic >/dev/null
read -r first second < <(run localhsm cloudhsm list-hsms --query HsmList --output text)

step 'An HSM that may hold keys cannot be deleted'
refused 'is not zeroized' localhsm cloudhsm delete-hsm --hsm-arn "$first"
same 'its status' RUNNING "$(about "$first" Status)"

step 'Delete the logs, and reset the HSM'
LOCALHSM_LUNA=$(about "$first" EniIp)
run lunash syslog cleanup -force >/dev/null
run lunash hsm factoryReset -force >/dev/null

step 'Without the password, three wrong logins zeroize an HSM'
LOCALHSM_LUNA=$(about "$second" EniIp)
for _ in 1 2 3; do
	same 'its partitions' 1 "$(about "$second" 'length(Partitions)')"
	refused 'Command Result' lunash hsm login -password forgotten <<<proceed
done
same 'its partitions' 0 "$(about "$second" 'length(Partitions)')"

step 'Keep the network until the HSM is gone'
serial=$(about "$second" SerialNumber)
run localhsm fault set --hsm-id "$serial" --kind unreachable >/dev/null
refused DEGRADED localhsm cloudhsm delete-hsm --hsm-arn "$second"
run localhsm fault clear --hsm-id "$serial" >/dev/null

step 'Delete the HSMs, and check that they are TERMINATED'
for hsm in "$first" "$second"; do
	run localhsm cloudhsm delete-hsm --hsm-arn "$hsm" >/dev/null
	same 'its status' TERMINATING "$(about "$hsm" Status)"
	run localhsm clock advance --by 2m >/dev/null
	same 'its status' TERMINATED "$(about "$hsm" Status)"
done
same 'HSMs that are left' 0 "$(localhsm cloudhsm list-hsms --query 'length(HsmList)')"
