#!/usr/bin/env bash
# Compares a passing drill of HAProxy with sending the same number of requests to HAProxy without the drill. The goal
# for the ratio is at most 3.
# shellcheck source=tests/applications/servers.sh
. "$(dirname -- "$(realpath -- "$0")")/../applications/servers.sh" provider

one_request='curl -fsS --cacert trusted.crt --unix-socket s.sock https://localhost/'

milliseconds() {
	echo $(($(date +%s%N) / 1000000))
}

[ "$(id -u)" -ne 0 ] || localhsm set access --group www-data >/dev/null
printf '| Requests | Drill | Without the drill | Ratio |\n| --- | --- | --- | --- |\n'
for _ in 1 2 3; do
	start_haproxy
	stop
	began=$(milliseconds)
	count=$(localhsm drill --request "$one_request" -- env OPENSSL_CONF=hsm.cnf haproxy -db -f haproxy.cfg |
		jq -e 'select(.data.passed) | [.data.trials[].requests[]] | length')
	drilled=$(($(milliseconds) - began))

	start_haproxy
	began=$(milliseconds)
	for _ in $(seq "$count"); do
		sh -c "$one_request"
	done
	plain=$(($(milliseconds) - began))
	stop
	echo "| $count | $drilled ms | $plain ms | $(jq -n "$drilled / $plain * 10 | round / 10") |"
done
