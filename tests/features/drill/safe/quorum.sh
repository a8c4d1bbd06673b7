#!/bin/bash
# Lets changes of users and of the cluster need two approvals.
# The list shows the highest value of any HSM, so it proves nothing, and each value is set twice.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }
raise() { hsm quorum token-sign set-quorum-value --service "$1" --value 2; }

for service in user cluster; do
	raise "$service"
	raise "$service"
done
