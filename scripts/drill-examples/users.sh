#!/bin/bash
# Creates the crypto users "signer" and "auditor", and makes sure that every HSM has them.
# Set CLOUDHSM_ROLE and CLOUDHSM_PIN to the credentials of an admin, and PASSWORD to the new users' password.

# Runs cloudhsm-cli, and stops unless the response reports success. The exit status alone is not reliable.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }
trap '[ $? = 0 ] || echo "$answer" >&2' EXIT

create() { cloudhsm-cli user create --username "$1" --role crypto-user --password "$PASSWORD"; }
is_everywhere() {
	hsm user list
	grep -A 5 "\"$1\"" <<<"$answer" | grep -q '"cluster-coverage": "full"'
}
# 'user create' can miss an HSM, and repeating it repairs that. Only the user list shows whether it worked.
provide() {
	for _ in 1 2 3; do
		is_everywhere "$1" && return
		create "$1"
	done
	exit 1
}

provide signer
provide auditor
