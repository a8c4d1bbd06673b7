#!/bin/bash
# Lets changes of users and of the cluster need two approvals.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }
is_two() {
	hsm quorum token-sign list-quorum-values
	has "\"$1\": 2"
}
raise() { hsm quorum token-sign set-quorum-value --service "$1" --value 2; }

for service in user cluster; do
	until is_two "$service"; do raise "$service"; done
done
