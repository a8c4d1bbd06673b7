#!/bin/bash
# Creates an AES key labeled "root" unless it already exists. The script is safe to rerun after any failure.
# Set CLOUDHSM_ROLE and CLOUDHSM_PIN to the credentials of a crypto user.

# Runs cloudhsm-cli, and stops unless the response reports success. The exit status alone is not reliable.
hsm() {
	answer=$(cloudhsm-cli "$@")
	has '"error_code": 0' || exit 1
}
has() { [[ $answer == *"$1"* ]]; }
trap '[ $? = 0 ] || echo "$answer" >&2' EXIT

generate() { hsm key generate-symmetric aes --label root --key-length-bytes 32; }

# An earlier run may have created the key even though it reported an error.
hsm key list --filter attr.label=root
has '"total_key_count": 0' || exit 0
generate
