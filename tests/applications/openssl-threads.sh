#!/usr/bin/env bash
# Tests concurrent signing from threads and forked child processes. This test also runs in sanitizer builds.
# usage: openssl-threads.sh engine|provider|provider-first SIGNERS
signers=$(realpath -- "$2")
# shellcheck source=tests/applications/references.sh
. "$(dirname -- "$0")/references.sh"

[ "$way" != engine ] || add_engine default_algorithms=ALL

sign() {
	OPENSSL_CONF=$PWD/hsm.cnf "$signers" "$1.key" "$1.pub"
}

sign rsa
sign ec
if [ "$way" != engine ]; then
	key_files ec cloudhsm-reference-pem
	sign ec
fi

step 'all of them together try a wrong PIN once'
CLOUDHSM_PIN=cu1:wrong-password fails_with 'Incorrect authentication credentials. Set CLOUDHSM_PIN' sign ec
same attempts 1 "$(refused_logins)"
