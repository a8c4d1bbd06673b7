#!/usr/bin/env bash
# Tests the engine and the provider in a program that links OpenSSL statically. Each operation must either return a
# correct result or fail with a clear error.
# usage: own-libcrypto.sh STATIC-REFERENCE-BYPASS
program=$(realpath -- "$1")
# shellcheck source=tests/applications/references.sh
. "$(dirname -- "$0")/references.sh" provider

# never_wrong TEXT...: fails if any operation returns a wrong result, or if any TEXT is missing from the output.
never_wrong() {
	for name in ec rsa; do
		OPENSSL_CONF=$PWD/hsm.cnf "$program" $name.pub $name.key || fail "status $? with $(cat hsm.cnf)"
	done >said 2>&1
	! grep -q =wrong said || fail "$(cat hsm.cnf said)"
	for text; do
		grep -qF -- "$text" said || fail "no '$text' in $(cat hsm.cnf said)"
	done
}

for library in default,cloudhsm engine cloudhsm,default; do
	step $library
	if [ $library = engine ]; then
		providers default
		add_engine default_algorithms=ALL
	else
		providers "${library%,*}" "${library#*,}"
	fi
	# If the cloudhsm provider is listed first, OpenSSL decodes a reference-pem file itself, and an EC_KEY could
	# sign with the fake private key. Use the cloudhsm-reference-pem encoding in that case.
	[ $library != cloudhsm,default ] || { rm ec.key && key_files ec cloudhsm-reference-pem; }
	never_wrong 'ec.key sign=good' 'rsa.key sign=good' decrypt=good 'does not support ECDH'
	CLOUDHSM_PIN=nobody:Password123 never_wrong 'ec.key sign=error' 'Incorrect authentication credentials'
	LOCALHSM_HOME=$lab/none never_wrong 'ec.key sign=error' 'rsa.key sign=error' 'localhsm up'
done
