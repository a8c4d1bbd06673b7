# Shared setup for the application tests, which source this file from Bash. It creates a cluster and the crypto user
# cu1, and defines functions that generate keys. LOCALHSM_TEST_PKCS11 must contain the path of the PKCS #11 library.
# shellcheck shell=bash

applications=$(dirname -- "$(realpath -- "${BASH_SOURCE[0]}")")
# shellcheck source=tests/runbooks/runbook.sh
. "$applications/../runbooks/runbook.sh"

export MODULE=$LOCALHSM_TEST_PKCS11 PIN=cu1:Password123

localhsm set password-cost fast >/dev/null
localhsm up --hsms 2 --admin-password 'Passw0rd!' >/dev/null
as admin admin cloudhsm-cli user create --username cu1 --role crypto-user --password Password123 >/dev/null
# The 'thorough' suite repeats some tests with a localhsm setting changed, such as "strict on".
read -ra setting <<<"${LOCALHSM_TEST_SETTING-}"
[ ${#setting[@]} -eq 0 ] || localhsm set "${setting[@]}" >/dev/null
printf 'what is signed\n' >data

# key ARGUMENT...: runs a 'cloudhsm-cli key' command as the crypto user cu1.
key() {
	CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=$PIN cloudhsm-cli key "$@" >/dev/null
}

# rsa_pair LABEL ID: generates a 2048-bit RSA key pair for signing and encryption. Both keys get the label and the ID.
rsa_pair() {
	key generate-asymmetric-pair rsa --public-exponent 65537 --modulus-size-bits 2048 \
		--public-label "$1" --private-label "$1" \
		--public-attributes id="$2" verify=true encrypt=true \
		--private-attributes id="$2" sign=true decrypt=true
}

ec_pair() {
	key generate-asymmetric-pair ec --curve secp256r1 --public-label "$1" --private-label "$1" \
		--public-attributes id="$2" verify=true --private-attributes id="$2" sign=true
}

# Writes an OpenSSL configuration that loads the libp11 engine, and points OPENSSL_CONF at it.
openssl_config() {
	"$applications/../lib/bin/need-package" libengine-pkcs11-openssl
	export OPENSSL_CONF=$PWD/openssl.cnf
	cat >openssl.cnf <<-END
		openssl_conf = o
		[o]
		engines = e
		[e]
		pkcs11 = p
		[p]
		engine_id = pkcs11
		MODULE_PATH = $MODULE
		PIN = $PIN
		init = 1
		[req]
		distinguished_name = dn
		[dn]
	END
}
