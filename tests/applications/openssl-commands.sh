#!/usr/bin/env bash
# Tests the openssl program with HSM keys, using the CloudHSM engine or provider.
# shellcheck source=tests/applications/references.sh
. "$(dirname -- "$0")/references.sh"

# signs LABEL [OPTION...]: signs with the key, and verifies the signature with plain OpenSSL.
signs() {
	hsm dgst -sign "$1.key" "${@:2}" -out sig data && openssl dgst -verify "$1.pub" "${@:2}" -signature sig data
}

# decrypts LABEL [OPTION...]: encrypts with plain OpenSSL, and checks that the key decrypts the result.
decrypts() {
	openssl pkeyutl -encrypt -pubin -inkey "$1.pub" "${@:2}" -in data -out secret &&
		hsm pkeyutl -decrypt -inkey "$1.key" "${@:2}" -in secret -out plain && cmp data plain
}

# signs_messages LABEL: tests signatures and certificates with an Ed25519 or ML-DSA key, which signs unhashed messages.
signs_messages() {
	hsm pkeyutl -sign -rawin -inkey "$1.key" -in data -out sig
	openssl pkeyutl -verify -rawin -pubin -inkey "$1.pub" -in data -sigfile sig
	certify "$1"
	openssl verify -check_ss_sig -CAfile "$1.crt" "$1.crt"
	hsm verify -check_ss_sig -CAfile "$1.crt" "$1.crt"
}

# pair LABEL ENCODING ARGUMENT...: generates a signing key pair in the HSM, and writes LABEL.key and LABEL.pub.
pair() {
	key generate-asymmetric-pair "${@:3}" --public-label "$1" --private-label "$1" --private-attributes sign=true
	key_files "$1" "$2"
}

# real_key LABEL OPTION...: generates an ordinary software key while the engine or provider is loaded.
real_key() {
	hsm genpkey -quiet "${@:2}" -out "$1.key"
	openssl pkey -in "$1.key" -check -noout
	openssl pkey -in "$1.key" -pubout -out "$1.pub"
}

# logged TEXT: fails unless the library's log contains TEXT.
logged() {
	grep -qF -- "$1" "$LOCALHSM_HOME/client/run/cloudhsm-$program".log* || fail "no '$1' in the log"
}

# other_estate NAME OPTION...: creates a new estate with one cluster, and uses it for all later commands.
other_estate() {
	export LOCALHSM_HOME=$lab/$1
	localhsm set password-cost fast >/dev/null
	localhsm up --admin-password 'Passw0rd!' "${@:2}" >/dev/null
	as admin admin cloudhsm-cli user create --username cu1 --role crypto-user --password Password123 >/dev/null
}

step 'it is there, and exports its entry points alone'
exported=$(nm -D --defined-only "$lab/modules/cloudhsm.so" | awk '{print $3}' | xargs)
if [ "$way" = engine ]; then
	program=dyn good_curve=secp256k1 bad_curve=secp521r1
	same symbols 'bind_engine v_check' "$exported"
	says '(cloudhsm) CloudHSM OpenSSL Engine' openssl engine cloudhsm
	says '[ available ]' env -u CLOUDHSM_PIN openssl engine -t -c cloudhsm
	LOCALHSM_HOME=$lab/none says 'localhsm up' openssl engine -tt cloudhsm
	grep -qF '[ unavailable ]' said
	fails_with 'no load function' hsm dgst -keyform engine -sign rsa data
else
	program=openssl-provider good_curve=secp521r1 bad_curve=secp256k1
	same symbols OSSL_provider_init "$exported"
	says 'name: AWS CloudHSM OpenSSL Provider' hsm list -providers
	same 'active providers' 2 "$(grep -c 'status: active' said)"
	hsm list -providers -verbose >said
	same 'providers that describe their parameters' 2 "$(grep -c 'buildinfo: ' said)"
	LOCALHSM_HOME=$lab/none fails_with 'localhsm up' signs rsa
fi
fails_with 'Error signing' openssl dgst -sign rsa.key -out sig data

step 'signatures, requests, certificates and messages'
for hash in sha1 sha224 sha256 sha384 sha512; do
	signs rsa "-$hash"
	signs rsa "-$hash" -sigopt rsa_padding_mode:pss
done
for salt in 0 20 digest max; do
	signs rsa -sigopt rsa_padding_mode:pss -sigopt "rsa_pss_saltlen:$salt"
done
for name in rsa ec; do
	hsm req -new -key $name.key -subj /CN=localhost -out request
	says 'verify OK' openssl req -in request -verify -noout
	hsm x509 -req -days 30 -in request -signkey $name.key -out $name.crt
	openssl verify -check_ss_sig -CAfile $name.crt $name.crt
	hsm cms -sign -signer $name.crt -inkey $name.key -in data -out message
	says 'what is signed' openssl cms -verify -CAfile $name.crt -in message
	hsm pkey -in $name.key -pubout | cmp - $name.pub
	openssl pkcs8 -topk8 -nocrypt -in $name.key -out pkcs8.key
	cp $name.pub pkcs8.pub
	signs pkcs8
done

step 'a reference file also verifies signatures'
openssl dgst -sha256 -binary -out hash data
openssl dgst -sha256 -binary -out other hash
for name in ec rsa; do
	hsm pkeyutl -sign -inkey $name.key -pkeyopt digest:sha256 -in hash -out sig
	openssl dgst -verify $name.pub -sha256 -signature sig data
	verification=(hsm pkeyutl -verify -inkey "$name.key" -pkeyopt digest:sha256 -sigfile sig)
	says 'Signature Verified Successfully' "${verification[@]}" -in hash
	fails_with 'Signature Verification Failure' "${verification[@]}" -in other
done
hsm pkeyutl -verifyrecover -inkey rsa.key -pkeyopt digest:sha256 -in sig | cmp - hash

step 'an input of the wrong length is not signed'
openssl dgst -sha512 -binary -out long data
for name in ec rsa; do
	! hsm pkeyutl -sign -inkey $name.key -pkeyopt digest:sha256 -in long -out sig 2>said || fail "$name signed it"
done
hsm pkeyutl -sign -inkey ec.key -in long -out sig
fails_with 'requires 256' hsm pkeyutl -sign -inkey rsa.key -pkeyopt rsa_padding_mode:none -in hash -out sig

step 'curves'
for curve in secp384r1 $good_curve $bad_curve; do
	pair "$curve" reference-pem ec --curve "$curve"
done
signs secp384r1 -sha384
signs $good_curve -sha512
fails_with "does not support $bad_curve" signs $bad_curve -sha512
fails_with 'does not support ECDH' hsm pkeyutl -derive -inkey ec.key -peerkey ec.pub
logged 'does not support ECDH'

step 'the rules of FIPS mode'
fails_with "configure-$program --enable-ecdsa-with-weak-hash-function" signs ec -sha1
"configure-$program" --enable-ecdsa-with-weak-hash-function
signs ec -sha1
fails_with FIPS decrypts rsa
oaep=(rsa -pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:sha256)
if [ "$way" = engine ]; then
	for hashes in sha1:sha1 sha256:sha1 sha224:sha384 sha512:sha512 sha512-256:sha256 sha3-256:sha3-384; do
		fails_with 'Use the PKCS #11 library for OAEP' decrypts "${oaep[@]}" -pkeyopt "rsa_oaep_md:${hashes%:*}" \
			-pkeyopt "rsa_mgf1_md:${hashes#*:}"
	done
else
	decrypts "${oaep[@]}"
fi

step 'a busy HSM'
localhsm fault set --kind throttled --requests 7 >/dev/null
fails_with 'Response Code: 187' signs ec
signs ec
logged 'Failed to prepare E2E response'

step 'a bad configuration'
echo '{' >broken.cfg
! CLOUDHSM_CONFIG_FILENAME=broken.cfg signs ec 2>/dev/null || fail 'it signs without a configuration'
logged 'No configure tool edits broken.cfg'

step 'real keys need no login'
(
	unset CLOUDHSM_PIN
	real_key soft-rsa -algorithm RSA -pkeyopt rsa_keygen_bits:1024
	real_key soft-ec -algorithm EC -pkeyopt ec_paramgen_curve:P-256
	real_key soft-ed -algorithm ED25519
	signs soft-rsa -sha3-256
	signs soft-ec
	hsm dgst -verify soft-ec.pub -signature sig data
	decrypts soft-rsa
	signs_messages soft-ed
	same ECDH "$(openssl pkeyutl -derive -inkey soft-ec.key -peerkey ec.pub | hex)" \
		"$(hsm pkeyutl -derive -inkey soft-ec.key -peerkey ec.pub | hex)"
	fails_with 'CLOUDHSM_PIN is not set' signs ec
	n3fips_password=$PIN signs ec
)

step 'the public key decides which key a file means'
openssl ec -in ec.key -outform DER -out ec.der
openssl ec -in secp384r1.key -outform DER -out other.der
# The last 8 bytes of the private key value contain the key reference. Replace them with another key's reference.
dd if=other.der of=ec.der bs=1 skip=48 seek=31 count=8 conv=notrunc status=none
openssl ec -inform DER -in ec.der -out moved.key
cp ec.pub moved.pub
signs moved
grep -q 'The matching key is used instead' "$LOCALHSM_HOME/client/run/cloudhsm-$program.log"*
reference=$(CLOUDHSM_ROLE=crypto-user cloudhsm-cli key list --filter attr.label=rsa attr.class=private-key |
	jq -r '.data.matched_keys[0]."key-reference"')

step 'the key of another user'
as admin admin cloudhsm-cli user create --username cu2 --role crypto-user --password Password123 >/dev/null
CLOUDHSM_PIN=cu2:Password123 fails_with '(rsa) belongs to cu1, and is not shared with cu2' signs rsa
logged 'not shared with cu2'

step 'wrong credentials count towards a lock-out'
CLOUDHSM_PIN=Password123 fails_with 'has no colon' signs ec
# Each of the two HSMs allows five failed logins, so 11 attempts lock the user out of at least one HSM.
for _ in {1..11}; do
	CLOUDHSM_PIN=cu1:wrong-password fails_with 'Incorrect authentication credentials' signs ec
done
fails_with 'The user cu1 is locked on hsm-' signs ec

step 'another estate'
other_estate non-fips --mode NON_FIPS
fails_with "Key $reference not found" signs rsa
grep -q "Key $reference not found.*key generate-file" "$LOCALHSM_HOME/client/run/cloudhsm-$program.log"*
rsa_pair second 0x01
key_files second
decrypts second
key set-attribute --filter attr.label=second attr.class=private-key --name decrypt --value false
fails_with 'attribute decrypt is not true' decrypts second
grep -q "Set it with 'cloudhsm-cli key set-attribute'" "$LOCALHSM_HOME/client/run/cloudhsm-$program.log"*
"$applications/../lib/bin/need-package" libmicrohttpd-dev
if localhsm run --network -- env OPENSSL_CONF="$PWD/hsm.cnf" \
	openssl pkeyutl "${options[@]}" -decrypt -inkey second.key -in secret -out plain 2>summary; then
	fail 'the key decrypted'
fi
grep -qE '^Error 1 of 1: .*\(OpenSSL (engine|provider), 1 time\)' summary || fail "$(cat summary)"
grep -q '^  Fix: .*key set-attribute' summary || fail "$(cat summary)"
key set-attribute --filter attr.label=second attr.class=private-key --name decrypt --value true
decrypts second

step 'two clusters'
first=$(jq -r '.clusters[0].cluster.cluster_id' "$LOCALHSM_HOME/client/etc/cloudhsm-cli.cfg")
added=$(localhsm up --hsms 1 --admin-password 'Passw0rd!' 2>/dev/null | jq -r '.data."cluster-id"')
LOCALHSM_ERROR_DETAIL=1 fails_with 'Detail: code 301, name MANY_CLUSTERS' decrypts second
LOCALHSM_ERROR_DETAIL=1 fails_with "Hint: Run 'configure-$program --cluster-id <CLUSTER ID>'" decrypts second
"configure-$program" --cluster-id "$first"
decrypts second
configure-cli remove-cluster --cluster-id "$added"

if [ "$way" = engine ]; then
	step 'a new RSA key is in the HSM'
	hsm genrsa -out made.key 2048
	openssl pkey -in made.key -pubout -out made.pub
	signs made
	decrypts made
	fails_with 'Error signing' openssl dgst -sign made.key -out sig data

	step 'a raw block can begin with zeros'
	for zeros in 0 1 2 224 255; do
		{ head -c $zeros /dev/zero && printf "%0$((256 - zeros))d" 7; } >data
		decrypts made -pkeyopt rsa_padding_mode:none
	done

	step 'an OAEP block that begins like PKCS #1 v1.5 is refused'
	/usr/bin/python3 - >data <<-'END'
		import ctypes, sys
		crypto, block = ctypes.CDLL("libcrypto.so.3"), ctypes.create_string_buffer(256)
		while block.raw[1] != 2 or block.raw[-49] == 0:
		    assert crypto.RSA_padding_add_PKCS1_OAEP(block, 256, b"text", 4, None, 0)
		sys.stdout.buffer.write(block.raw)
	END
	fails_with 'does not support OAEP padding' decrypts made -pkeyopt rsa_padding_mode:none
	echo text >data

	step 'RSA_private_decrypt, which the openssl program does not call, refuses OAEP'
	openssl pkeyutl -encrypt -pubin -inkey made.pub -pkeyopt rsa_padding_mode:oaep -in data -out secret
	says 'Use the PKCS #11 library for OAEP' /usr/bin/python3 - <<-'END'
		import ctypes
		crypto = ctypes.CDLL("libcrypto.so.3")
		for make in crypto.ENGINE_by_id, crypto.BIO_new_file, crypto.PEM_read_bio_RSAPrivateKey:
		    make.restype = ctypes.POINTER(ctypes.c_char)
		assert crypto.ENGINE_set_default_RSA(crypto.ENGINE_by_id(b"cloudhsm"))
		key = crypto.PEM_read_bio_RSAPrivateKey(crypto.BIO_new_file(b"made.key", b"r"), None, None, None)
		plain, OAEP = ctypes.create_string_buffer(256), 4
		assert crypto.RSA_private_decrypt(256, open("secret", "rb").read(), plain, key, OAEP) == -1
		crypto.ERR_print_errors_fp(ctypes.c_void_p.in_dll(crypto, "stderr"))
	END
	exit
fi

if [ -n "${LOCALHSM_TEST_ENGINE-}" ]; then
	step 'with the engine loaded, too'
	mkdir engines
	cp "$LOCALHSM_TEST_ENGINE" engines/cloudhsm.so
	OPENSSL_ENGINES=$PWD/engines hsm req -engine cloudhsm -new -x509 -key second.key -subj /CN=both -out both.crt
	openssl verify -check_ss_sig -CAfile both.crt both.crt
fi

step 'each operation lists its parameters'
for kind in key-managers {signature,asymcipher,key-exchange}-algorithms; do
	says '@ cloudhsm' hsm list "-$kind" -verbose
	grep -A 2 '@ cloudhsm' said | grep parameters >/dev/null || fail "$(cat said)"
done

step 'the advice about parameters'
fails_with 'Use the same hash function for the message and for MGF1' \
	signs second -sha256 -sigopt rsa_padding_mode:pss -sigopt rsa_mgf1_md:sha384
signs second -sha256 -sigopt rsa_padding_mode:pss -sigopt rsa_mgf1_md:sha256
fails_with 'Use PKCS #1 v1.5 or PSS padding' signs second -sigopt rsa_padding_mode:x931
signs second -sigopt rsa_padding_mode:pkcs1
fails_with 'Use an empty label' decrypts second -pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_label:01
decrypts second -pkeyopt rsa_padding_mode:oaep
fails_with 'Use OAEP or PKCS #1 v1.5 padding' hsm pkeyutl -decrypt -inkey second.key -pkeyopt rsa_padding_mode:x931 \
	-in secret
decrypts second -pkeyopt rsa_padding_mode:pkcs1

step 'cloudhsm-reference-pem'
key_files second cloudhsm-reference-pem
signs second
fails_with 'does not support sha3-256' signs second -sha3-256
grep -qF 'Use SHA-1, SHA-224, SHA-256, SHA-384, or SHA-512' said || fail "$(cat said)"
pair p256 cloudhsm-reference-pem ec --curve secp256r1
signs p256
pair ed cloudhsm-reference-pem ec --curve ed25519
signs_messages ed
sed 2d ed.key >cut.key
fails_with 'private key' hsm pkeyutl -sign -rawin -inkey cut.key -in data
if [[ $(openssl list -signature-algorithms) == *ML-DSA-44* ]]; then
	for size in 44 65 87; do
		pair ml$size cloudhsm-reference-pem ml-dsa --mldsa-algorithm ML-DSA-$size
		signs_messages ml$size
	done
	fails_with context-string hsm pkeyutl -sign -rawin -inkey ml44.key -pkeyopt context-string:x -in data
	real_key soft-ml -algorithm ML-DSA-44
	signs_messages soft-ml
else
	[[ $(hsm list -signature-algorithms) != *ML-DSA* ]] || fail 'ML-DSA is offered to an OpenSSL without it'
fi

step 'hsm1.medium'
other_estate old --hsm-type hsm1.medium
fails_with 'does not support hsm1.medium' signs rsa
