#!/usr/bin/env bash
# Tests AES-GCM from a Go program. The test is skipped unless the packages golang-go and golang-github-miekg-pkcs11-dev
# are installed.
export GOPATH=/usr/share/gocode GO111MODULE=off GOPROXY=off
if ! command -v go >/dev/null || [ ! -d "$GOPATH/src/github.com/miekg/pkcs11" ]; then
	echo 'skipped: Go or its package miekg/pkcs11 is not installed'
	exit 77
fi
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

GOCACHE=$PWD/cache CC=gcc CGO_CFLAGS=-O0 go build -o gcm "$applications/gcm.go"
configure-pkcs11 --log-level warn
localhsm set strict on >/dev/null
[ "$(./gcm)" = 'there and back' ] || fail 'the message did not come back'
