#!/usr/bin/env bash
# Tests calls to the PKCS #11 library from an exit handler.
# usage: exit-handler.sh EXIT-HANDLER
program=$(realpath -- "$1")
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

step 'everything works in a program that does not use OpenSSL itself'
codes=$("$program" "$MODULE" "$PIN" alone)
[ "$codes" = 'generate=0 logout=0 close=0 finalize=0 initialize=0 finalize=0' ] || fail "$codes"

if [[ $(openssl version) != 'OpenSSL 3.'* ]]; then
	step 'OpenSSL 4 is still usable in an exit handler'
	same codes "$codes" "$("$program" "$MODULE" "$PIN" openssl)"
	exit
fi

step 'after OpenSSL has shut down, closing succeeds and the rest fails'
# Disable leak detection, because the library can't free its OpenSSL objects after OpenSSL has shut down.
codes=$(ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 "$program" "$MODULE" "$PIN" openssl)
[ "$codes" = 'generate=5 logout=0 close=0 finalize=0 initialize=5 finalize=0' ] || fail "$codes"
grep -q 'OpenSSL has been shut down' "$LOCALHSM_HOME"/client/run/*pkcs11*
