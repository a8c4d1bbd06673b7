#!/bin/bash
# Makes a signing key whose label has the time, unless there is one.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }

label=signer-$(date +%s-%N)
hsm key list
has '"signer-' || hsm key generate-symmetric generic-secret --label "$label" --key-length-bytes 32
