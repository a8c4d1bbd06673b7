#!/usr/bin/env bash
# This example migrates an AES key from a CloudHSM Classic (Luna) appliance to a cluster. To verify the migration,
# each side decrypts data that the other side encrypted.
#
# The example is based on "Transferring Keys into CloudHSM" and appendix 2 in the AWS guide "Migrating to AWS CloudHSM".
#
# usage: classic.sh
#
# localhsm's programs, jq, and OpenSC's pkcs11-tool must be on the PATH.
appendix=$(grep -v '^#' "$(dirname -- "$0")/classic-appendix.txt")
# shellcheck source=scripts/runbooks/ckdemo.sh
. "$(dirname -- "$0")/ckdemo.sh"

module=$(library_path LOCALHSM_PKCS11_MODULE)

# in_cluster OPTION...: runs pkcs11-tool with the migrated key. Without --id, pkcs11-tool would use the first key that
# it finds, which can be the public wrapping key.
in_cluster() {
	run_quietly pkcs11-tool --module "$module" --login --pin 'alice:Passw0rd!' \
		--id "$(printf invoices | hex)" --mechanism AES-CBC-PAD --iv "$(iv)" "$@" >&2
}

step 'Create a cluster and a Luna appliance, and encrypt an invoice with an AES key on the appliance'
create_cluster_and_luna
key=$(aes_key 1)
printf 'an invoice from the Luna' >invoice
menu 40 21 invoice "$key" >/dev/null

create_wrapping_key_pair

step 'Step 5: Set CKA_WRAP on the public key, and use that key to wrap the AES key'
expect_error CKR_KEY_FUNCTION_NOT_PERMITTED menu 60 26 0 "$wrapping" "$key"
appendix=${appendix//WRAPPING_KEY/$wrapping}
appendix=${appendix//DATA_KEY/$key}
sed -nE 's/.*<(.*)>$/\1/p' <<<"$appendix" | run ckdemo | sed -n '$d; /^Enter your choice/,$p' | tee dialogue.txt >&2
sed -E '/^$/d; s/^(CKA_(OUID|FINGERPRINT_SHA[0-9]+)=)[0-9a-f]+$/\1COMPUTED/' dialogue.txt |
	diff <(cut -d '<' -f 1 <<<"$appendix") - ||
	fail 'The output of ckdemo differs from the expected output in classic-appendix.txt.'

step 'Steps 6 and 7: Unwrap the AES key in the cluster'
kmu alice unWrapKey -f wrapped.key -w "$private" -m 8 -noheader -l unwrapped_aes -id invoices -kc 4 -kt 31 >&2
kmu alice deleteKey -k "$private" >/dev/null

step 'Check that the cluster and the appliance can decrypt data from each other'
run configure-pkcs11 -a "$(api describe-clusters --query 'Clusters[0].Hsms[0].EniIp')" >&2
in_cluster --decrypt --input-file ENCRYPT.BIN --output-file decrypted
expect_equal 'Decrypted by the cluster' "$(cat invoice)" "$(cat decrypted)"
printf 'a receipt from the cluster' >receipt
in_cluster --encrypt --input-file receipt --output-file receipt.enc
menu 41 21 receipt.enc "$key" >/dev/null
expect_equal 'Decrypted by the appliance' "$(cat receipt)" "$(cat DECRYPT.TXT)"

step 'Confirm that the appliance does not export private keys, even if they are extractable'
signing=$(new_key 45 15 2 1 1 1 0 1 0 0 1 1)
expect_error CKR_KEY_NOT_WRAPPABLE menu 60 26 0 "$wrapping" "$signing"

report_success
