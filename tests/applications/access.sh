#!/usr/bin/env bash
# Tests 'localhsm set access', which lets applications of other Unix users in a given group use the simulated HSMs.
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

if [ "$(id -u)" -ne 0 ] || ! command -v setpriv >/dev/null; then
	echo 'Nobody else can be asked: this needs root.' >&2
	exit 77
fi
other=$(id -u nobody) group=$(getent group www-data | cut -d: -f3)
cp "$MODULE" "$lab/module.so"
chmod 755 "$lab" "$lab/bin"
chmod 644 "$lab/module.so"

# guest COMMAND...: runs the command as the user nobody, in the group www-data.
guest() {
	setpriv --reuid "$other" --regid "$other" --groups "$group" "$@"
}

# Succeeds if an application that runs as the user nobody can sign with the test key.
signs() {
	guest pkcs11-tool --module "$lab/module.so" --login --pin "$PIN" --token-label hsm1 --sign -m SHA256-RSA-PKCS --id 01 \
		-i data -o /dev/null >/dev/null 2>sign.err
}

rsa_pair web 0x01
chmod 644 data
chmod 755 "$lab/work"

step 'at first, nobody else'
! signs || fail 'another user signs'

step 'then a group'
same 'answer' www-data "$(localhsm set access --group www-data | jq -r .data.access)"
signs || fail "the other user cannot sign: $(cat sign.err)"
[ -z "$(find "$LOCALHSM_HOME" -perm /o=rwx)" ] || fail 'others than the group can come in'
CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=$PIN guest cloudhsm-cli key list >/dev/null || fail 'nor list keys'
localhsm snapshot save s >/dev/null
localhsm snapshot load --replace s >/dev/null
signs || fail "nor after a snapshot: $(cat sign.err)"

step 'temporary estates have the same group'
"$applications/../lib/bin/need-package" libmicrohttpd-dev
as_guest=(setpriv --reuid "$other" --regid "$other" --groups "$group" cloudhsm-cli key list)
localhsm run --crypto-user "$PIN" -- "${as_guest[@]}" >/dev/null || fail "nor list keys under 'run'"
CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=$PIN localhsm drill --only key-list:1:throttled -- "${as_guest[@]}" >drill.json ||
	fail "nor under the drill: $(cat drill.json)"
same 'result of the trial' recovered "$(jq -r '.data.trials[0].verdict' drill.json)"

step 'and nobody else again'
localhsm set access --owner-only >/dev/null
! signs || fail 'another user signs'
refused 'There is no group nogroup-at-all' localhsm set access --group nogroup-at-all
