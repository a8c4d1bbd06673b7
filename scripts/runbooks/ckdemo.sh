# What the runbooks share that move keys from a Luna to a cluster. Sourced by bash.
# shellcheck shell=bash source=scripts/runbooks/sdk3.sh
. "$(dirname -- "$0")/sdk3.sh"

# From here on, cmu is Luna's program.
unset -f cmu
unset LOCALHSM_LUNA LOCALHSM_LUNA_CLIENT

both_up() {
	sdk3_up alice
	run localhsm up --hsm-type luna --admin-password so-password --partition-password password --partitions 2 >/dev/null
}

# menu ANSWER...: a session of ckdemo, logged in to slot 1. Its status is 0 after refusals, so this reads its answer.
menu() {
	local answer
	note "ckdemo: $*"
	answer=$(printf '%s\n' 1 1 1 3 1 password "$@" 0 | ckdemo) || return
	if grep '^Status: ' <<<"$answer" | grep -v CKR_OK >&2; then
		return 1
	fi
	printf '%s\n' "$answer"
}

# new_key ANSWER...: the same, and prints the handle of the last key that it has made.
new_key() {
	menu "$@" | sed -nE 's/.* Key: +([0-9]+) .*/\1/p' | tail -n 1
}

# aes_key EXTRACTABLE: an AES-256 key whose other attributes are all on.
aes_key() {
	new_key 45 16 32 1 1 1 1 1 1 1 "$1" 1
}

# Steps 1 to 4 of the guide. Sets private, a handle in the cluster, and wrapping, a handle in the Luna.
# shellcheck disable=SC2034
make_transport_pair() {
	step 'Step 1: generate the wrapping pair in the cluster'
	kmu alice genRSAKeyPair -m 2048 -e 65537 -l classic_wrap | tee pair.txt >&2
	private=$(handle private <pair.txt)

	step 'Steps 2 and 3: export the public key, for the client of the Luna'
	kmu alice exportPubKey -k "$(handle public <pair.txt)" -out wrapping_public.pem >&2

	step 'Step 4: import it into the partition'
	run cmu import -inputFile=wrapping_public.pem -label classic_wrap <<<$'1\npassword' >&2
	run cmu list -label classic_wrap <<<$'1\npassword' | tee list.txt >&2
	wrapping=$(sed -nE 's/^handle=([0-9]+).*/\1/p' list.txt)
}

hex() {
	od -An -v -tx1 | tr -d ' \n'
}

# The IV that ckdemo uses for CBC.
iv() {
	printf 1234567812345678 | hex
}
