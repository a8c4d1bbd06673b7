#!/usr/bin/env bash
# A custodian owns a key and shares it. An application uses it, but cannot export, change or delete it.
#
# Based on AWS's guide for upgrading from CloudHSM Classic: users and keys.
#
# usage: sdk3-custodian.sh        (all programs of localhsm on the PATH)
# shellcheck source=scripts/runbooks/sdk3.sh
. "$(dirname -- "$0")/sdk3.sh"

step 'The custodian generates the key'
sdk3_up custodian application
master=$(kmu custodian genSymKey -t 31 -s 32 -l master | handle)
refused 0xa8 kmu application findSingleKey -k "$master"

step 'The custodian shares it with the application, which is user 4'
cmu CU custodian "shareKey $master 4 1" y | grep 'shareKey success' >&2
kmu application getKeyInfo -k "$master" >&2

step 'The application encrypts and decrypts with it'
printf 'a customer record' >record
kmu application aesWrapUnwrap -m 1 -f record -w "$master" -out record.wrapped >/dev/null
kmu application aesWrapUnwrap -m 0 -f record.wrapped -w "$master" -out record.plain >/dev/null
same 'decrypted' 'a customer record' "$(cat record.plain)"

step 'The application cannot export, delete or change it'
own=$(kmu application genSymKey -t 31 -s 32 -l own | handle)
denied='0xc6 : HSM Error: Key Access is denied'
refused "$denied" kmu application wrapKey -k "$master" -w "$own" -m 4 -out master.wrapped
refused "$denied" kmu application exSymKey -k "$master" -w "$own" -out master.key
refused "$denied" kmu application deleteKey -k "$master"
refused 'Key Access is denied' cmu CU application "setAttribute $master 3 renamed" y

step 'The custodian can export it, and can stop sharing it'
escrow=$(kmu custodian genSymKey -t 31 -s 32 -l escrow -nex | handle)
kmu custodian wrapKey -k "$master" -w "$escrow" -m 4 -out master.wrapped >&2
cmu CU custodian "shareKey $master 4 0" y | grep 'shareKey success' >&2
refused 0xa8 kmu application findSingleKey -k "$master"
