#!/usr/bin/env bash
# Creates, uses, and deletes keys with OpenSC's pkcs11-tool, and verifies the results with OpenSSL.
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

tool() {
	pkcs11-tool --module "$MODULE" "$@" 2>tool.err || fail "pkcs11-tool $*: $(cat tool.err)"
}

user() {
	tool --login --pin "$PIN" --token-label hsm1 "$@"
}

# refused_as_on_aws CODE OPTION...: checks that pkcs11-tool fails with the error CODE when given these options.
refused_as_on_aws() {
	! (user "${@:2}") >/dev/null 2>&1 || fail "strict mode accepts ${*:2}"
	grep -q "$1" tool.err || fail "another error: $(cat tool.err)"
}

step 'the library and its token'
tool -I | grep -qx 'Manufacturer *CloudHSM' || fail 'it has another manufacturer'
tool -L | grep -q 'token label *: hsm1' || fail 'there is no token hsm1'
tool -M | grep -q 'ECDSA' || fail 'it has no ECDSA'

step 'new keys'
user --keypairgen --key-type rsa:2048 --label web --id 01 --usage-sign --private >/dev/null
user --keypairgen --key-type rsa:2048 --label dec --id 21 --usage-decrypt --private >/dev/null
user --keypairgen --key-type EC:prime256v1 --label e2 --id 51 --usage-sign --private >/dev/null
user --keygen --key-type AES:32 --label aes1 --id 15 --private --sensitive --extractable >/dev/null
secret=(--keygen --key-type GENERIC:64 --label mac1 --id 32 --private --sensitive)
if [ "${setting[*]}" = 'strict on' ]; then
	refused_as_on_aws CKR_TEMPLATE_INCONSISTENT "${secret[@]}"
	key generate-symmetric generic-secret --label mac1 --key-length-bytes 64 --attributes id=0x32
	refused_as_on_aws CKR_ATTRIBUTE_VALUE_INVALID --keypairgen --key-type EC:prime256v1 --usage-derive --private
else
	user "${secret[@]}" >/dev/null
fi
same 'keys' 8 "$(user -O | grep -c 'Object;')"
same 'labels in cloudhsm-cli' 'aes1 dec dec e2 e2 mac1 web web' "$(CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=$PIN \
	cloudhsm-cli key list --verbose | jq -r '[.data.matched_keys[].attributes.label] | sort | join(" ")')"
# Without --private, pkcs11-tool sets CKA_PRIVATE to false on the public key, which CloudHSM rejects.
if pkcs11-tool --module "$MODULE" --login --pin "$PIN" --keypairgen --key-type rsa:2048 --label x >/dev/null 2>x.err; then
	fail 'a key is not private'
fi
grep -q CKR_ATTRIBUTE_VALUE_INVALID x.err || fail "another error: $(cat x.err)"

step 'signatures'
user --read-object --type pubkey --id 01 -o pub.der
user --read-object --type pubkey --id 51 -o ec.der
user --sign -m SHA256-RSA-PKCS --id 01 -i data -o sig >/dev/null
openssl dgst -sha256 -verify pub.der -keyform DER -signature sig data >/dev/null
user --verify -m SHA256-RSA-PKCS --id 01 -i data --signature-file sig >/dev/null
user --sign -m SHA256-RSA-PKCS-PSS --id 01 -i data -o sig >/dev/null
openssl dgst -sha256 -verify pub.der -keyform DER -sigopt rsa_padding_mode:pss -signature sig data >/dev/null
openssl dgst -sha256 -binary -out hash data
user --sign -m ECDSA --id 51 -i hash -o sig --signature-format openssl >/dev/null
openssl dgst -sha256 -verify ec.der -keyform DER -signature sig data >/dev/null
user --sign -m SHA256-HMAC --id 32 -i data -o mac >/dev/null
same 'bytes of the code' 32 "$(wc -c <mac)"

step 'encryption'
user --encrypt -m AES-CBC-PAD --id 15 --iv 00000000000000000000000000000000 -i data -o ct >/dev/null
user --decrypt -m AES-CBC-PAD --id 15 --iv 00000000000000000000000000000000 -i ct -o data2 >/dev/null
cmp data data2
user --read-object --type pubkey --id 21 -o dec.der
openssl pkeyutl -encrypt -pubin -keyform DER -inkey dec.der -pkeyopt rsa_padding_mode:oaep -in data -out ct
user --decrypt -m RSA-PKCS-OAEP --hash-algorithm SHA-1 --id 21 -i ct -o data3 >/dev/null
cmp data data3

step 'a key from outside'
openssl genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048 -outform DER -out key.der 2>/dev/null
user --write-object key.der --type privkey --label imp --id 31 --usage-sign --private >/dev/null
user --sign -m SHA256-RSA-PKCS --id 31 -i data -o sig >/dev/null
openssl pkey -in key.der -inform DER -pubout -out imp.pem
openssl dgst -sha256 -verify imp.pem -signature sig data >/dev/null
user --delete-object --type privkey --id 31

step 'what needs no key'
tool --token-label hsm1 --hash -m SHA256 -i data -o hash2 >/dev/null
cmp hash hash2
same 'random bytes' 32 "$(tool --token-label hsm1 --generate-random 32 | wc -c)"
tool --login --pin "$PIN" --test-fork >fork
! grep -i fail fork
