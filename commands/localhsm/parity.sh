#!/bin/sh
# Creates a temporary cluster with the same settings as the recorded cluster, and runs the probe on it.
# 'localhsm parity' runs this script.
# Arguments: DIRECTORY HSM-TYPE MODE HSMS CHECKS-AVAILABILITY LEVEL WAITS

set -eu
cd "$1"
exec </dev/null >/dev/null 2>log
# Use generic host and user names, because the probe would mask the real ones in only one of the two recordings.
export TMPDIR="$1" HOME="$1" HOSTNAME=localhost USER=root SUDO_USER=root
password='Passw0rd!'

# set_up ARGUMENT...: runs localhsm, and saves its response. An error is part of that response, so copy it to the log.
set_up() {
	localhsm "$@" >response.json || { jq -r .data response.json >&2 && exit 1; }
}

set_up set quota-hsms --number "$4"
set_up up --hsm-type "$2" --mode "$3" --hsms "$4" --admin-password "$password"
cluster=$(jq -r '.data["cluster-id"]' response.json)
"$5" || configure-cli --disable-key-availability-check
set_up set journal on

if [ "$6" = 1 ]; then
	exec bash probe --cluster-id "$cluster" >recording.jsonl
fi
(umask 077 && echo "admin admin:$password" >credentials)
if "$7"; then
	export PROBE_SLEEP='localhsm clock advance --by 11m'
	exec bash probe --throw-away "$cluster" --credentials credentials --wait >recording.jsonl
fi
exec bash probe --throw-away "$cluster" --credentials credentials >recording.jsonl
