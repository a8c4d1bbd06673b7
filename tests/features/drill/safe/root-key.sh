#!/bin/bash
# Makes the root key, unless it is there.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }
generate() { hsm key generate-symmetric aes --label root --key-length-bytes 32; }

hsm key list --filter attr.label=root
has '"total_key_count": 0' || exit 0
generate
