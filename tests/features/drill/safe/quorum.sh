#!/bin/bash
# Requires two approvals to manage users and the cluster.
# Each value is set twice, because list-quorum-values shows only the highest value and can't reveal a missed change.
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
