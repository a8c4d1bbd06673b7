#!/bin/bash
# Gives every HSM the users of two applications.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }
create() { cloudhsm-cli user create --username "$1" --role crypto-user --password "$PASSWORD"; }
is_everywhere() {
	hsm user list
	grep -A 5 "\"$1\"" <<<"$answer" | grep -q '"cluster-coverage": "full"'
}
provide() {
	for _ in 1 2 3; do
		is_everywhere "$1" && return
		create "$1"
	done
	exit 1
}

provide signer
provide auditor
