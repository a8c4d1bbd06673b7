#!/usr/bin/env bash
# This example moves an intermediate certificate authority (CA) from a CloudHSM Classic (Luna) appliance to a cluster.
# The CA's private key can't be exported, so the offline root CA certifies a new key in the cluster instead.
#
# The example is based on the advice about rotating private keys in the AWS guide "Migrating to AWS CloudHSM".
#
# usage: classic-ca.sh
#
# localhsm's programs, openssl, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

# Let OpenSSL find the engine by the name "cloudhsm", wherever localhsm is installed.
engine=$(library_path LOCALHSM_OPENSSL_ENGINE)
ln -s "$engine" cloudhsm.so
export OPENSSL_ENGINES=$PWD

unset LOCALHSM_LUNA LOCALHSM_LUNA_CLIENT
token=(-slot 1 -password password)
by_root=(-CA root.crt -CAkey root.key -extfile ca.ext -days 365)
new_key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
printf '%s\n' 'basicConstraints=critical,CA:TRUE,pathlen:0' 'keyUsage=digitalSignature,keyCertSign' >ca.ext

# handle_of CLASS: prints the handle of the appliance's only object of this class (public, private, or certificate).
handle_of() {
	cmu list "${token[@]}" -class "$1" -display handle | cut -d= -f2
}

step 'Create an offline root CA and an intermediate CA on a Luna appliance, and sign a software release'
run localhsm set password-cost fast >/dev/null
run localhsm up --hsm-type luna --admin-password so-password --partition-password password >/dev/null
run openssl req -x509 "${new_key[@]}" -keyout root.key -subj /CN=Root -days 3650 -out root.crt
run cmu generatekeypair "${token[@]}" -modulusBits=2048 -publicExponent=65537 -label=ca -sign=1 -verify=1
run cmu export "${token[@]}" -key -handle "$(handle_of public)" -outputFile old.pub
run openssl x509 -new -force_pubkey old.pub -subj /CN=Issuing-1 "${by_root[@]}" -out issued.crt
run cmu import "${token[@]}" -inputFile issued.crt
printf release-1 >release
# Open a session, log in, sign with SHA256_RSA_PKCS, and quit.
printf '%s\n' 1 1 1 3 1 password 42 4 release-1 "$(handle_of private)" 0 | run ckdemo >/dev/null

step 'Export the intermediate CA certificate. The appliance does not allow exporting the private key'
run cmu export "${token[@]}" -handle "$(handle_of certificate)" -outputFile old.crt
expect_error 'never leave' cmu export "${token[@]}" -key -handle "$(handle_of private)" -outputFile old.key

step 'Generate a new CA key in a cluster, and create a certificate signing request (CSR) for it'
create_users "$(cluster_up --hsms 2)" issuer
run as crypto-user issuer cloudhsm-cli key generate-asymmetric-pair rsa --public-label ca-public --private-label ca \
	--modulus-size-bits 2048 --public-exponent 65537 --private-attributes sign=true extractable=false >/dev/null
note 'Use this reference file only with the engine. Without the engine, OpenSSL creates invalid signatures with it.'
run_quietly as crypto-user issuer cloudhsm-cli key generate-file --encoding reference-pem --path new.key \
	--filter attr.label=ca >/dev/null
run as crypto-user issuer openssl req -engine cloudhsm -new -key new.key -subj /CN=Issuing-2 -out new.csr

step 'Sign the CSR with the root CA, and then issue a certificate from the new intermediate CA'
run openssl x509 -req -in new.csr "${by_root[@]}" -out new.crt
run openssl req -new "${new_key[@]}" -keyout web.key -subj /CN=web -out web.csr
run as crypto-user issuer openssl x509 -engine cloudhsm -req -in web.csr -CA new.crt -CAkey new.key -out web.crt
expect_equal 'Verification of the new certificate with the original root CA' 'web.crt: OK' \
	"$(openssl verify -CAfile root.crt -untrusted new.crt web.crt)"

step 'Erase the Luna appliance, and check that old signatures can still be verified'
run lunash hsm factoryReset -force >/dev/null
expect_equal 'Verification of the old CA certificate' 'old.crt: OK' "$(openssl verify -CAfile root.crt old.crt)"
openssl x509 -in old.crt -noout -pubkey >kept.pub
expect_equal 'Verification of the old signature' 'Verified OK' \
	"$(openssl dgst -sha256 -verify kept.pub -signature SIGN.BIN release)"

report_success
