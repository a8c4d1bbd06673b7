#!/bin/sh
# Checks that an installed or unpacked localhsm works, by creating a key on a temporary cluster.
#
# usage: smoke-test.sh [LOCALHSM]      (default: the localhsm program in PATH)
set -eu

"${1:-localhsm}" run --strict --crypto-user 'alice:Passw0rd!' -- \
	cloudhsm-cli key generate-symmetric aes --label test --key-length-bytes 32
