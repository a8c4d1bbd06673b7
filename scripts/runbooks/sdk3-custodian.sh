#!/usr/bin/env bash
# This example uses the Client SDK 3 tools to separate key management from key use. A custodian owns a key and shares
# it with an application. The application can use the key, but can't export, change, or delete it.
#
# The example is based on the discussion of users and keys in the AWS guide "Migrating to AWS CloudHSM".
#
# usage: sdk3-custodian.sh
#
# localhsm's programs, openssl, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/sdk3.sh
. "$(dirname -- "$0")/sdk3.sh"

step 'As the custodian, generate a master key'
sdk3_up custodian application
master=$(kmu custodian genSymKey -t 31 -s 32 -l master | handle)
expect_error 0xa8 kmu application findSingleKey -k "$master"

step 'As the custodian, share the key with the application, whose user ID is 4'
cmu CU custodian "shareKey $master 4 1" y | grep 'shareKey success' >&2
kmu application getKeyInfo -k "$master" >&2

step 'As the application, encrypt and decrypt a record with the shared key'
printf 'a customer record' >record
kmu application aesWrapUnwrap -m 1 -f record -w "$master" -out record.wrapped >/dev/null
kmu application aesWrapUnwrap -m 0 -f record.wrapped -w "$master" -out record.plain >/dev/null
expect_equal 'Decrypted record' 'a customer record' "$(cat record.plain)"

step 'Confirm that the application cannot export, delete, or change the shared key'
own=$(kmu application genSymKey -t 31 -s 32 -l own | handle)
denied='0xc6 : HSM Error: Key Access is denied'
expect_error "$denied" kmu application wrapKey -k "$master" -w "$own" -m 4 -out master.wrapped
expect_error "$denied" kmu application exSymKey -k "$master" -w "$own" -out master.key
expect_error "$denied" kmu application deleteKey -k "$master"
expect_error 'Key Access is denied' cmu CU application "setAttribute $master 3 renamed" y

step 'As the custodian, export the key, and then stop sharing it'
escrow=$(kmu custodian genSymKey -t 31 -s 32 -l escrow -nex | handle)
kmu custodian wrapKey -k "$master" -w "$escrow" -m 4 -out master.wrapped >&2
cmu CU custodian "shareKey $master 4 0" y | grep 'shareKey success' >&2
expect_error 0xa8 kmu application findSingleKey -k "$master"

report_success
