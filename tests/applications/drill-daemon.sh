#!/usr/bin/env bash
# Drills nginx as a daemon. If root runs the test, the workers run as another user, and have no environment.
# shellcheck source=tests/applications/servers.sh
. "$(dirname -- "$0")/servers.sh" provider

# Replaces the function with which start_nginx would start the server.
launch() {
	sed -i '/^daemon off;/d' nginx.conf
	localhsm drill --requests 10 --only load,outage,start-in-outage --fail-on recovered \
		--request 'curl -fsS --cacert trusted.crt --unix-socket s.sock https://localhost/' \
		-- env OPENSSL_CONF=hsm.cnf "$@" >"$lab/report.json" || fail "$(cat "$lab/report.json")"
}

[ "$(id -u)" -ne 0 ] || localhsm set access --group www-data >/dev/null
start_nginx
same 'failed requests and exits' '[["load",0,0],["outage",8,0],["start-in-outage",4,0]]' "$(jq -c \
	'[.data.trials[] | [.scenario, ([.requests[] | select(.result != "succeeded")] | length), .exits]]' "$lab/report.json")"
same 'operations per request' true "$(jq '.data.trials[0]."calls-per-request".operations == 1' "$lab/report.json")"
! pgrep -f "$PWD/nginx.conf" || fail 'nginx is still running'
