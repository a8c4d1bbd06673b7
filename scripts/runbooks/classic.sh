#!/usr/bin/env bash
# Moves an AES key from a Luna of CloudHSM Classic into a cluster, and uses it on both sides.
#
# Based on AWS's guide for upgrading from CloudHSM Classic: "Transferring Keys into CloudHSM", and appendix 2.
#
# usage: classic.sh        (all programs of localhsm and OpenSC's pkcs11-tool on the PATH)
# MODULE names localhsm's PKCS #11 library, if it is not in /opt/cloudhsm/lib.
appendix=$(grep -v '^#' "$(dirname -- "$0")/classic-appendix.txt")
module=$(realpath -e "${MODULE:-/opt/cloudhsm/lib/libcloudhsm_pkcs11.so}") || {
	echo 'Set MODULE to the path of libcloudhsm_pkcs11.so.' >&2
	exit 1
}
# shellcheck source=scripts/runbooks/ckdemo.sh
. "$(dirname -- "$0")/ckdemo.sh"

# Without --id, pkcs11-tool takes the first key that it finds, which can be the public wrapping key.
in_cluster() {
	run pkcs11-tool --module "$module" --login --pin 'alice:Passw0rd!' --id "$(printf invoices | hex)" \
		--mechanism AES-CBC-PAD --iv "$(iv)" "$@" >&2
}

step 'A cluster, and a Luna whose key has encrypted an invoice'
both_up
key=$(aes_key 1)
printf 'an invoice from the Luna' >invoice
menu 40 21 invoice "$key" >/dev/null

make_transport_pair

step 'Step 5: allow the public key to wrap, and wrap the key'
refused CKR_KEY_FUNCTION_NOT_PERMITTED menu 60 26 0 "$wrapping" "$key"
appendix=${appendix//WRAPPING_KEY/$wrapping}
appendix=${appendix//DATA_KEY/$key}
sed -nE 's/.*<(.*)>$/\1/p' <<<"$appendix" | run ckdemo | sed -n '$d; /^Enter your choice/,$p' | tee dialogue.txt >&2
sed -E '/^$/d; s/^(CKA_(OUID|FINGERPRINT_SHA[0-9]+)=)[0-9a-f]+$/\1COMPUTED/' dialogue.txt |
	diff <(cut -d '<' -f 1 <<<"$appendix") - || fail 'the dialogue differs from the appendix'

step 'Steps 6 and 7: unwrap it in the cluster'
kmu alice unWrapKey -f wrapped.key -w "$private" -m 8 -noheader -l unwrapped_aes -id invoices -kc 4 -kt 31 >&2
kmu alice deleteKey -k "$private" >/dev/null

step 'Each side decrypts what the other has encrypted'
run configure-pkcs11 -a "$(api describe-clusters --query 'Clusters[0].Hsms[0].EniIp')" >&2
in_cluster --decrypt --input-file ENCRYPT.BIN --output-file decrypted
same 'in the cluster' "$(cat invoice)" "$(cat decrypted)"
printf 'a receipt from the cluster' >receipt
in_cluster --encrypt --input-file receipt --output-file receipt.enc
menu 41 21 receipt.enc "$key" >/dev/null
same 'in the Luna' "$(cat receipt)" "$(cat DECRYPT.TXT)"

step 'A private key stays in the Luna, even if it is extractable'
signing=$(new_key 45 15 2 1 1 1 0 1 0 0 1 1)
refused CKR_KEY_NOT_WRAPPABLE menu 60 26 0 "$wrapping" "$signing"
