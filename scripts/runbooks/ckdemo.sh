# This file defines helper functions for the examples that migrate keys from a CloudHSM Classic (Luna) appliance to a
# cluster. Source it from bash.
# shellcheck shell=bash source=scripts/runbooks/sdk3.sh
. "$(dirname -- "$0")/sdk3.sh"

# sdk3.sh defines a function named cmu. Remove it, so that "cmu" runs Luna's Certificate Management Utility.
unset -f cmu
unset LOCALHSM_LUNA LOCALHSM_LUNA_CLIENT

# Creates an hsm1.medium cluster with the crypto user alice, and a Luna appliance with two partitions.
create_cluster_and_luna() {
	sdk3_up alice
	run localhsm up --hsm-type luna --admin-password so-password --partition-password password \
		--partitions 2 >/dev/null
}

# menu RESPONSE...: starts ckdemo, logs in to slot 1, and enters each RESPONSE at the next prompt. ckdemo exits with
# status 0 even after an error, so this function checks the output for errors.
menu() {
	local answer
	note "ckdemo: $*"
	answer=$(printf '%s\n' 1 1 1 3 1 password "$@" 0 | ckdemo) || return
	if grep '^Status: ' <<<"$answer" | grep -v CKR_OK >&2; then
		return 1
	fi
	printf '%s\n' "$answer"
}

# new_key RESPONSE...: enters the responses in ckdemo, and prints the handle of the last key that ckdemo created.
new_key() {
	menu "$@" | sed -nE 's/.* Key: +([0-9]+) .*/\1/p' | tail -n 1
}

# aes_key EXTRACTABLE: generates an AES-256 key on the appliance, and prints its handle. EXTRACTABLE is 0 or 1. All
# other Boolean attributes are true.
aes_key() {
	new_key 45 16 32 1 1 1 1 1 1 1 "$1" 1
}

# Generates an RSA key pair in the cluster, and imports its public key into the appliance. These are steps 1 to 4 of
# AWS's guide. Sets $private to the private key's handle, and $wrapping to the imported public key's handle.
# shellcheck disable=SC2034
create_wrapping_key_pair() {
	step 'Step 1: Generate a wrapping key pair in the cluster'
	kmu alice genRSAKeyPair -m 2048 -e 65537 -l classic_wrap | tee pair.txt >&2
	private=$(handle private <pair.txt)

	step 'Steps 2 and 3: Export the public key to a file that the Luna client can read'
	kmu alice exportPubKey -k "$(handle public <pair.txt)" -out wrapping_public.pem >&2

	step 'Step 4: Import the public key into the Luna partition'
	run cmu import -inputFile=wrapping_public.pem -label classic_wrap <<<$'1\npassword' >&2
	run cmu list -label classic_wrap <<<$'1\npassword' | tee list.txt >&2
	wrapping=$(sed -nE 's/^handle=([0-9]+).*/\1/p' list.txt)
}

hex() {
	od -An -v -tx1 | tr -d ' \n'
}

# Prints the fixed initialization vector (IV) that ckdemo uses for CBC mode, in hexadecimal.
iv() {
	printf 1234567812345678 | hex
}
