#!/usr/bin/env bash
# Tests that osslsigncode can sign a Windows cabinet file with a key in the HSM.
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

rsa_pair web 0x01
openssl_config
openssl req -new -x509 -days 30 -engine pkcs11 -keyform engine -key 'pkcs11:token=hsm1;object=web;type=private' \
	-subj /CN=signer -addext extendedKeyUsage=codeSigning -out web.pem 2>/dev/null
unset OPENSSL_CONF
# Build a minimal cabinet file from a header, a folder entry, a file entry, and a data block.
python3 - >in.cab <<'END'
import struct, sys
sys.stdout.buffer.write(struct.pack("<4s5I2B5H", b"MSCF", 0, 72, 0, 44, 0, 3, 1, 1, 1, 0, 0, 0) +
                        struct.pack("<I2H", 62, 1, 0) + struct.pack("<2I4H2s", 2, 0, 0, 0, 0, 0, b"a") +
                        struct.pack("<I2H2s", 0, 2, 2, b"hi"))
END
# In strict mode, as on AWS, libp11 must recover from a failed search before the login.
localhsm set strict on >/dev/null
osslsigncode sign -pkcs11module "$MODULE" -certs web.pem \
	-key 'pkcs11:token=hsm1;object=web;type=private' -pass "$PIN" -h sha256 -in in.cab -out out.cab >sign.log 2>&1 ||
	fail "$(cat sign.log)"
osslsigncode verify -CAfile web.pem -in out.cab >verify.log 2>&1 || fail "$(cat verify.log)"
