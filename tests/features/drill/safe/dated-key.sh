#!/bin/bash
# Creates a signing key with a timestamp in its label, unless a signing key already exists.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }

label=signer-$(date +%s-%N)
hsm key list
has '"signer-' || hsm key generate-symmetric generic-secret --label "$label" --key-length-bytes 32
