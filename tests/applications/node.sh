#!/usr/bin/env bash
# Tests the OpenSSL provider in Node.js, using the configuration file and check script from docs/applications.md.
# shellcheck source=tests/applications/references.sh
. "$(dirname -- "$0")/references.sh" provider

# Without scripts/test, an older Node.js can come first in PATH.
version=$(node --print process.versions.node)
if [ "${version%%.*}" -lt 26 ]; then
	echo "The test needs Node.js 26, but the first 'node' in PATH is version $version."
	exit 77
fi

certify rsa
certify ec
unset OPENSSL_MODULES OPENSSL_ENGINES

# from_manual FILE: creates FILE by running the commands that docs/applications.md shows for it.
from_manual() {
	sed -n "/^cat >$1 /,/^END/p" "$applications/../../docs/applications.md" | bash
	[ -s "$1" ] || fail "the manual has no $1"
}

configured() {
	OPENSSL_CONF=$PWD/hsm.cnf node "$@"
}

LOCALHSM_OPENSSL_PROVIDER=$LOCALHSM_TEST_PROVIDER from_manual hsm.cnf
from_manual check.js
cat >tls.js <<'END'
const fs = require('fs'), tls = require('tls'), [name, version] = process.argv.slice(2);
const cert = fs.readFileSync(name + '.crt');
const server = tls.createServer({cert, key: fs.readFileSync(name + '.key'), maxVersion: version},
    socket => socket.end('served'));
server.on('tlsClientError', error => { throw error; });
server.listen('s.sock', () =>
    tls.connect({path: 's.sock', ca: cert, servername: 'localhost'}).on('end', () => server.close()).pipe(process.stdout));
END

step 'the check finds a program that has not loaded the provider'
fails_with 'The signature is invalid' node check.js ec.key ec.crt

for encoding in reference-pem cloudhsm-reference-pem; do
	step "signatures and TLS with $encoding"
	for name in rsa ec; do
		rm "$name.key" "$name.pub"
		key_files "$name" $encoding
		configured check.js "$name.key" "$name.crt"
	done
	says served configured tls.js rsa TLSv1.2
	says served configured tls.js ec TLSv1.3
done

step 'what goes wrong is an error'
CLOUDHSM_PIN=nobody:Password123 fails_with 'request failed' configured check.js ec.key ec.crt
grep -q 'Incorrect authentication credentials' "$LOCALHSM_HOME"/client/run/cloudhsm-openssl-provider.log*
fails_with DECODER node check.js ec.key ec.crt
LOCALHSM_OPENSSL_PROVIDER=$lab/none.so from_manual hsm.cnf
fails_with DECODER configured check.js ec.key ec.crt
