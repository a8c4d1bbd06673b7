#!/usr/bin/env bash
# This example sets up a high-availability partition group (HAPG) in CloudHSM Classic, and clones it to a second
# group. It then shows that the keys remain available when an HSM fails.
#
# The example is based on the questions about high availability and cloning in AWS's CloudHSM Classic FAQ.
#
# usage: classic-clone.sh
#
# localhsm, cloudhsm, cmu, openssl, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

export LOCALHSM_LUNA_CLIENT=app
cat >cloudhsm.conf <<'END'
[cloudhsmcli]
aws_region=us-east-1
so_password=so-password
cloning_domain=payments
partition_password=password
hapg_password=password
END

classic_cli() {
	run cloudhsm "$@" --conf_file cloudhsm.conf
}

# new_hsm LETTER: creates and initializes an HSM, and prints its ARN. LETTER selects the subnet and the HSM's label.
new_hsm() {
	local arn
	arn=$(run localhsm cloudhsm create-hsm --subnet-id "subnet-0000001$1" --ssh-key 'ssh-rsa AAAA' --output text \
		--iam-role-arn arn:aws:iam::111122223333:role/cloudhsm --subscription-type PRODUCTION)
	classic_cli initialize-hsm --hsm-arn "$arn" --label "hsm-$1" >/dev/null && echo "$arn"
}

# new_group LABEL HSM...: creates a partition group on these HSMs, and registers the client with it. Sets $group to the
# group's ARN.
new_group() {
	local hsm
	group=$(classic_cli create-hapg --group-label "$1" | jq -r .HapgArn)
	for hsm in "${@:2}"; do
		classic_cli add-hsm-to-hapg --hsm-arn "$hsm" --hapg-arn "$group" >/dev/null
	done
	classic_cli register-client-to-hapg --client-arn "$client" --hapg-arn "$group" >/dev/null
}

# slot_of LABEL: prints the slot number of the token that has this label, as cmu's menu shows it. Slot numbers change
# when partitions are added or removed.
slot_of() {
	{ cmu list </dev/null 2>&1 || true; } | sed -n "s/^ \[\([0-9]*\)\] Token Label: $1\$/\1/p"
}

# key_in LABEL: prints the label and fingerprint of the private key in the token that has this label.
key_in() {
	cmu list -slot "$(slot_of "$1")" -password password -class private -display label,fingerprintSha1
}

# disconnect_hsm HSM: simulates an outage of the HSM that has this ARN.
disconnect_hsm() {
	run localhsm fault set --kind unreachable \
		--hsm-id "$(classic_cli describe-hsm -H "$1" | jq -r .SerialNumber)" >/dev/null
}

step 'Create two HSMs, a client, and a partition group that contains a key pair'
run localhsm set password-cost fast >/dev/null
first=$(new_hsm a)
second=$(new_hsm b)
openssl req -x509 -newkey rsa:2048 -nodes -keyout appKey.pem -subj /CN=app -out app.pem 2>/dev/null
client=$(classic_cli create-client --certificate-file app.pem | jq -r .ClientArn)
new_group live "$first" "$second"
run cmu generatekeypair -slot "$(slot_of live)" -password password -keyType=ECDSA -curveType=3 -label=signing -sign=1
key=$(key_in live)
expect_equal 'Private key in the group' label=signing "${key%% *}"
live=$group

step 'Clone the partition group'
new_group copy "$second"
expect_equal 'Private key in the new group before cloning' '' "$(key_in copy)"
classic_cli clone-hapg --src-hapg-arn "$live" --dest-hapg-arn "$group" --force
expect_equal 'Private key in the new group after cloning' "$key" "$(key_in copy)"

step 'Make the first HSM unreachable, and check that the group still works'
disconnect_hsm "$first"
expect_equal 'State of the original group' DEGRADED "$(classic_cli describe-hapg --hapg-arn "$live" | jq -r .State)"
expect_equal 'Private key in the original group' "$key" "$(key_in live)"

step 'Clone the second HSM to a new HSM. This requires the password and cloning domain of each partition'
third=$(new_hsm c)
printf '%s\n' password payments password other |
	expect_error 'same cloning domain' cloudhsm clone-hsm -S "$second" -D "$third" --force --conf_file cloudhsm.conf
expect_equal 'Number of partitions on the new HSM after the failed attempt' 0 \
	"$(classic_cli describe-hsm -H "$third" | jq '.Partitions | length')"
printf '%s\n' password payments password payments | classic_cli clone-hsm -S "$second" -D "$third" --force

step 'Make the second HSM unreachable too, and check that the new HSM serves both groups'
disconnect_hsm "$second"
expect_equal 'Private key in the original group' "$key" "$(key_in live)"
expect_equal 'Private key in the cloned group' "$key" "$(key_in copy)"

report_success
