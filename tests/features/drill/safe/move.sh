#!/bin/bash
# Replaces the key labeled "data" with a copy labeled "moved".
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }
exists() {
	hsm key list --verbose --filter "attr.label=$1"
	! has '"total_key_count": 0'
}
wrap() { hsm key wrap aes-no-pad --payload-filter attr.label=data --wrapping-filter attr.label=kek --path "$blob"; }
unwrap() { hsm key unwrap aes-no-pad --filter attr.label=kek --data-path "$blob" --key-type-class aes --label moved; }
delete() { hsm key delete --filter attr.label=data; }

blob=$(mktemp)
trap 'rm -f "$blob"' EXIT
configure-cli --disable-key-availability-check
exists moved || { wrap; unwrap; }
exists moved && has '"cluster-coverage": "full"' || exit 1
while exists data; do delete; done
