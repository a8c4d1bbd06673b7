#!/usr/bin/env bash
# Tests that the libraries don't change the application's OpenSSL error queue.
# usage: error-queue.sh ERROR-QUEUE
program=$(realpath -- "$1")
# shellcheck source=tests/applications/references.sh
. "$(dirname -- "$0")/references.sh" provider

for entries in 0 3; do
	step "$entries entries"
	"$program" $entries pkcs11 "$MODULE"
	[ -z "${LOCALHSM_TEST_ENGINE-}" ] || "$program" $entries engine "$LOCALHSM_TEST_ENGINE"
	"$program" $entries provider "$LOCALHSM_TEST_PROVIDER"
done

step 'a full queue, where one more entry would replace the oldest'
"$program" 15 pkcs11 "$MODULE"

step 'the library is the first to read a configuration that has a mistake'
providers default missing
OPENSSL_CONF=$PWD/hsm.cnf "$program" 15 pkcs11 "$MODULE"
