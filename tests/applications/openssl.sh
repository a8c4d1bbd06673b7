#!/usr/bin/env bash
# Tests certificates, signatures, and CMS with the openssl program, which loads the PKCS #11 library through libp11.
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

openssl_config
rsa_pair web 0x01
ec_pair e2 0x51
rsa_pair dec 0x21

engine() {
	local command=$1
	shift
	openssl "$command" -engine pkcs11 -keyform engine "$@" 2>openssl.err || fail "openssl $command $*: $(cat openssl.err)"
}

for label in web e2; do
	step "a certificate and signatures by $label"
	private="pkcs11:token=hsm1;object=$label;type=private"
	engine req -new -x509 -days 30 -key "$private" -subj /CN=localhost -out "$label.pem"
	openssl verify -CAfile "$label.pem" "$label.pem" >/dev/null
	openssl x509 -in "$label.pem" -noout -pubkey >"$label.pub"
	engine dgst -sign "$private" -sha256 -out sig data
	openssl dgst -sha256 -verify "$label.pub" -signature sig data >/dev/null
done

step 'a request for a certificate'
engine req -new -key 'pkcs11:token=hsm1;object=e2;type=private' -subj /CN=e2 -out e2.csr
openssl req -in e2.csr -noout -verify 2>/dev/null

step 'a signed message'
engine cms -sign -inkey 'pkcs11:token=hsm1;object=web;type=private' -signer web.pem -in data -outform DER -out data.p7s
openssl cms -verify -CAfile web.pem -inform DER -in data.p7s -content data -out /dev/null -purpose any 2>/dev/null

step 'OAEP'
CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=$PIN cloudhsm-cli key generate-file --encoding pem --path dec.pub \
	--filter attr.label=dec attr.class=public-key >/dev/null
openssl pkeyutl -encrypt -pubin -inkey dec.pub -pkeyopt rsa_padding_mode:oaep -in data -out ct
engine pkeyutl -inkey 'pkcs11:token=hsm1;object=dec;type=private' -decrypt -pkeyopt rsa_padding_mode:oaep -in ct -out data2
cmp data data2

step 'without a file of its own'
env -u OPENSSL_CONF PKCS11_MODULE_PATH="$MODULE" openssl dgst -engine pkcs11 -keyform engine -passin "pass:$PIN" \
	-sign 'pkcs11:token=hsm1;object=web;type=private' -sha256 -out sig data 2>/dev/null
openssl dgst -sha256 -verify web.pub -signature sig data >/dev/null
