#!/usr/bin/env bash
# This example shows what happens to users that you create while an HSM is being added to a cluster. A new HSM starts
# from a snapshot of an existing HSM. It misses any user that is created after the snapshot and before it becomes
# active. An admin must create such a user again.
#
# The example is based on "AWS CloudHSM cluster synchronization" in the AWS CloudHSM User Guide. The delays come from
# operators' measurements: the snapshot was taken 34 to 65 seconds after create-hsm, and the HSM was active after 313
# seconds.
#
# usage: adding-an-hsm.sh
#
# localhsm, cloudhsm-cli, configure-cli, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

# coverage_of USER: prints "full" if every HSM has the user, and "inconsistent" otherwise.
coverage_of() {
	cloudhsm-cli user list |
		jq -r --arg name "$1" '.data.users[] | select(.username == $name)["cluster-coverage"]'
}

advance_clock() {
	run localhsm clock advance --by "$1" >/dev/null
}

step 'Create a cluster with two HSMs, and turn on realistic delays'
run localhsm set password-cost fast >/dev/null
cluster=$(cluster_up --hsms 2)
create_users "$cluster" before
run localhsm set lag realistic >/dev/null

step 'Add a third HSM, and create users while it starts'
run api create-hsm --cluster-id "$cluster" --availability-zone us-east-1c --query Hsm.State
create_users "$cluster" soon
note 'In this simulation, the snapshot for the new HSM is taken during the next 50 seconds.'
advance_clock 50s
note "The following changes don't reach the new HSM, so cloudhsm-cli is expected to warn about them."
create_users "$cluster" late
create_aes_key "$cluster" before key-of-before
create_aes_key "$cluster" late key-of-late
expect_equal 'Coverage of user "late" before the new HSM is active' full "$(coverage_of late)"

step 'Wait for the new HSM to become active'
advance_clock 5m
expect_equal 'Number of active HSMs' 3 "$(api describe-clusters \
	--query "length(Clusters[0].Hsms[?State=='ACTIVE'])")"
expect_equal 'Coverage of user "before"' full "$(coverage_of before)"
expect_equal 'Coverage of user "soon"' full "$(coverage_of soon)"
expect_equal 'Coverage of user "late"' inconsistent "$(coverage_of late)"
note 'AWS has synchronized the token keys whose owners exist on the new HSM.'
expect_equal 'Coverage of the key that user "before" owns' full "$(as crypto-user before cloudhsm-cli key list \
	--verbose | jq -r '.data.matched_keys[0]["key-info"]["cluster-coverage"]')"

step 'Wait for a day. The user is still missing, because AWS never synchronizes users'
advance_clock 1d
expect_equal 'Coverage of user "late"' inconsistent "$(coverage_of late)"

step 'To fix the problem, create the user again with the same password'
create_users "$cluster" late
expect_equal 'Coverage of user "late"' full "$(coverage_of late)"
note 'Now that every HSM has the user, AWS can synchronize the keys that the user owns.'
advance_clock 10m
expect_equal 'Coverage of the key that user "late" owns' full "$(as crypto-user late cloudhsm-cli key list \
	--verbose | jq -r '.data.matched_keys[0]["key-info"]["cluster-coverage"]')"

report_success
