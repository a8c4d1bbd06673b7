#!/usr/bin/env bash
# Tests the PKCS #11 library with the GnuTLS programs p11tool and certtool.
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

rsa_pair web 0x01
export GNUTLS_PIN=$PIN

step 'the token and its keys'
p11tool --provider "$MODULE" --list-token-urls | grep -q 'token=hsm1' || fail 'there is no token hsm1'
p11tool --provider "$MODULE" --batch --login --list-privkeys 'pkcs11:token=hsm1' | grep -q 'Label: web' ||
	fail 'the key is not there'

step 'a certificate'
printf 'cn = localhost\nexpiration_days = 30\n' >t.cfg
certtool --provider "$MODULE" --generate-self-signed --template t.cfg \
	--load-privkey 'pkcs11:token=hsm1;object=web;type=private' \
	--load-pubkey 'pkcs11:token=hsm1;object=web;type=public' --outfile web.crt 2>certtool.err ||
	fail "$(cat certtool.err)"
openssl verify -CAfile web.crt web.crt >/dev/null
