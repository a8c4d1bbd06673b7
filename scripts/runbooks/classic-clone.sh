#!/usr/bin/env bash
# CloudHSM Classic: an HA partition group is set up, cloned to a second group, and survives the loss of an HSM.
#
# After the questions on high availability and cloning in AWS's FAQ of CloudHSM Classic.
#
# usage: classic-clone.sh        (localhsm, cloudhsm, cmu and openssl on the PATH)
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

tools() {
	run cloudhsm "$@" --conf_file cloudhsm.conf
}

# new_hsm ZONE: an initialized HSM; prints its ARN.
new_hsm() {
	local arn
	arn=$(run localhsm cloudhsm create-hsm --subnet-id "subnet-0000001$1" --ssh-key 'ssh-rsa AAAA' --output text \
		--iam-role-arn arn:aws:iam::111122223333:role/cloudhsm --subscription-type PRODUCTION)
	tools initialize-hsm --hsm-arn "$arn" --label "hsm-$1" >/dev/null && echo "$arn"
}

# new_group LABEL HSM...: sets $group to a group that the client can use.
new_group() {
	local hsm
	group=$(tools create-hapg --group-label "$1" | jq -r .HapgArn)
	for hsm in "${@:2}"; do
		tools add-hsm-to-hapg --hsm-arn "$hsm" --hapg-arn "$group" >/dev/null
	done
	tools register-client-to-hapg --client-arn "$client" --hapg-arn "$group" >/dev/null
}

# slot_of LABEL: from the menu of cmu. Slots are renumbered when partitions come and go.
slot_of() {
	{ cmu list </dev/null 2>&1 || true; } | sed -n "s/^ \[\([0-9]*\)\] Token Label: $1\$/\1/p"
}

# key_in LABEL: the fingerprint of the private key in that token.
key_in() {
	cmu list -slot "$(slot_of "$1")" -password password -class private -display label,fingerprintSha1
}

# lose HSM
lose() {
	run localhsm fault set --kind unreachable --hsm-id "$(tools describe-hsm -H "$1" | jq -r .SerialNumber)" >/dev/null
}

step 'Two HSMs, a client, and a group with a key pair'
run localhsm set password-cost fast >/dev/null
first=$(new_hsm a)
second=$(new_hsm b)
openssl req -x509 -newkey rsa:2048 -nodes -keyout appKey.pem -subj /CN=app -out app.pem 2>/dev/null
client=$(tools create-client --certificate-file app.pem | jq -r .ClientArn)
new_group live "$first" "$second"
run cmu generatekeypair -slot "$(slot_of live)" -password password -keyType=ECDSA -curveType=3 -label=signing -sign=1
key=$(key_in live)
same 'the key' label=signing "${key%% *}"
live=$group

step 'Clone the group'
new_group copy "$second"
same 'the new group has' '' "$(key_in copy)"
tools clone-hapg --src-hapg-arn "$live" --dest-hapg-arn "$group" --force
same 'the new group has' "$key" "$(key_in copy)"

step 'An HSM fails, and the group keeps working'
lose "$first"
same 'state of the group' DEGRADED "$(tools describe-hapg --hapg-arn "$live" | jq -r .State)"
same 'the group has' "$key" "$(key_in live)"

step 'Clone the other HSM to a new one: that takes the password and the domain of each partition'
third=$(new_hsm c)
printf '%s\n' password payments password other |
	refused 'same cloning domain' cloudhsm clone-hsm -S "$second" -D "$third" --force --conf_file cloudhsm.conf
same 'partitions after the refusal' 0 "$(tools describe-hsm -H "$third" | jq '.Partitions | length')"
printf '%s\n' password payments password payments | tools clone-hsm -S "$second" -D "$third" --force

step 'The clone alone serves both groups'
lose "$second"
same 'the group has' "$key" "$(key_in live)"
same 'its clone has' "$key" "$(key_in copy)"
