#!/usr/bin/env bash
# Tests the PKCS #11 library from Python, using PyKCS11.
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

rsa_pair web 0x01
/usr/bin/python3 "$applications/pykcs11.py"
/usr/bin/python3 "$applications/pykcs11-advice.py"
CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=$PIN cloudhsm-cli key generate-file --encoding pem --path web.pub \
	--filter attr.label=web attr.class=public-key >/dev/null
openssl dgst -sha256 -verify web.pub -signature sig data >/dev/null
