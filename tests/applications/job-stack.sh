#!/usr/bin/env bash
# Tests that the OpenSSL engine and provider use at most 20 KiB of stack. An OpenSSL async job has a 32 KiB stack with
# no overflow detection, so this limit leaves 12 KiB for the application.
# usage: job-stack.sh JOB-STACK
program=$(realpath -- "$1") limit=20480
# shellcheck source=tests/applications/references.sh
. "$(dirname -- "$0")/references.sh" provider

# uses KEY RESULTS COMMAND...: signs with KEY after each command. Fails if the outcomes differ from RESULTS, or if a job
# exceeds the stack limit.
uses() {
	OPENSSL_CONF=$PWD/hsm.cnf "$program" "$1.key" "${@:3}" >depths 2>errors || fail "$(cat depths errors)"
	xargs <depths
	[ "$(cut -d' ' -f1 depths | xargs)" = "$2" ] || fail "$(cat errors)"
	awk -v limit=$limit '$2 > limit { exit 1 }' depths || fail "a job has used more than $limit bytes of its stack"
}

localhsm snapshot save saved >/dev/null
for library in provider ${LOCALHSM_TEST_ENGINE:+engine}; do
	if [ "$library" = engine ]; then
		providers default
		add_engine default_algorithms=ALL
	fi
	step "$library: the first login, a refusal, and a replaced estate"
	uses rsa 'good good' true true
	uses ec 'good error good' true 'localhsm fault set --kind throttled >/dev/null' \
		'localhsm snapshot load --replace saved >/dev/null'
	step "$library: a wrong PIN, and no estate"
	CLOUDHSM_PIN=nobody:Password123 uses ec error true
	LOCALHSM_HOME=$lab/none uses ec error true
done
