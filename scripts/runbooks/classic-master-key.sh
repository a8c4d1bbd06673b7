#!/usr/bin/env bash
# This example replaces a master key that can't be exported from a CloudHSM Classic (Luna) appliance. It moves each
# data key to a cluster, and encrypts it there with a new master key.
#
# The example is based on "Symmetric Keys for Envelope Encryption" in the AWS guide "Migrating to AWS CloudHSM".
#
# usage: classic-master-key.sh
#
# localhsm's programs, openssl, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/ckdemo.sh
. "$(dirname -- "$0")/ckdemo.sh"

tables=(customers orders payments)

step 'Encrypt each table with its own data key, and encrypt the data keys with a master key on the Luna appliance'
create_cluster_and_luna
old_master=$(aes_key 0)
for table in "${tables[@]}"; do
	openssl rand -out data.key 32
	printf 'all %s' "$table" | openssl enc -aes-256-cbc -K "$(hex <data.key)" -iv "$(iv)" -out "$table.enc"
	menu 40 21 data.key "$old_master" >/dev/null
	mv ENCRYPT.BIN "$table.key"
	rm data.key
done

step 'Generate the new master key in the cluster'
new_master=$(kmu alice genSymKey -t 31 -s 32 -l master -nex | handle)

create_wrapping_key_pair
# Set CKA_WRAP on the imported public key.
menu 25 "$wrapping" 1 16 1 0 >/dev/null

step 'Confirm that the old master key cannot be exported or made extractable'
expect_error CKR_KEY_UNEXTRACTABLE menu 60 26 0 "$wrapping" "$old_master"
expect_error CKR_ATTRIBUTE_READ_ONLY menu 25 "$old_master" 1 43 1 0

for table in "${tables[@]}"; do
	step "Migrate the data key for the $table table. The key is always encrypted while it is outside an HSM"
	key=$(new_key 61 21 "$old_master" "$table.key" 16 32 1 1 1 0 0 0 0 1 0)
	menu 60 26 0 "$wrapping" "$key" 22 "$key" >/dev/null
	key=$(kmu alice unWrapKey -f wrapped.key -w "$private" -m 8 -noheader -l "$table" -kc 4 -kt 31 | handle)
	kmu alice wrapKey -k "$key" -w "$new_master" -m 4 -noheader -out "$table.new-key" >/dev/null
	kmu alice deleteKey -k "$key" >/dev/null
done

step 'Decrypt the data keys with the new master key, and read the tables'
for table in "${tables[@]}"; do
	kmu alice aesWrapUnwrap -m 0 -f "$table.new-key" -w "$new_master" -out data.key >/dev/null
	expect_equal "Contents of the $table table" "all $table" \
		"$(openssl enc -d -aes-256-cbc -K "$(hex <data.key)" -iv "$(iv)" -in "$table.enc")"
	rm data.key
done

step 'Destroy the old master key'
menu 22 "$old_master" >/dev/null
expect_error CKR_KEY_HANDLE_INVALID menu 41 21 orders.key "$old_master"

report_success
