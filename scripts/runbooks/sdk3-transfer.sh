#!/usr/bin/env bash
# This example migrates an AES key into a cluster with key_mgmt_util. OpenSSL takes the place of the HSM that the key
# comes from.
#
# The example is based on "Transferring Keys into CloudHSM" in the AWS guide "Migrating to AWS CloudHSM".
#
# usage: sdk3-transfer.sh
#
# localhsm's programs, openssl, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/sdk3.sh
. "$(dirname -- "$0")/sdk3.sh"

step 'Create a cluster, and generate an AES key outside the cluster'
sdk3_up alice
run openssl rand -out classic.key 32

step 'Step 1: Generate a wrapping key pair in the cluster'
kmu alice genRSAKeyPair -m 2048 -e 65537 -l classic_wrap | tee pair.txt >&2
public=$(handle public <pair.txt)
private=$(handle private <pair.txt)

step 'Step 2: Export the public key'
kmu alice exportPubKey -k "$public" -out wrapping_public.pem >&2

step 'Steps 3 to 6: Wrap the AES key with the public key, using RSA-OAEP with SHA-1'
run openssl pkeyutl -encrypt -pubin -inkey wrapping_public.pem -pkeyopt rsa_padding_mode:oaep \
	-in classic.key -out wrapped.key

step 'Step 7: Unwrap the AES key in the cluster with the private key'
kmu alice unWrapKey -f wrapped.key -w "$private" -m 8 -noheader -l unwrapped_aes -kc 4 -kt 31 | tee key.txt >&2

step 'Compare the key check value (KCV) of the unwrapped key with the KCV of the original key'
expected=0x$(head -c 16 /dev/zero |
	openssl enc -aes-256-ecb -nopad -K "$(od -An -v -tx1 classic.key | tr -d ' \n')" | od -An -N3 -tx1 | tr -d ' ')
kmu alice getAttribute -o "$(handle <key.txt)" -a 371 -out kcv.txt >/dev/null
expect_equal 'KCV reported by key_mgmt_util' "$expected" "$(tail -n 1 kcv.txt)"
expect_equal 'KCV reported by cloudhsm-cli' "$expected" "$(as crypto-user alice cloudhsm-cli key list --verbose \
	--filter attr.label=unwrapped_aes | jq -r '.data.matched_keys[0].attributes["check-value"]')"

report_success
