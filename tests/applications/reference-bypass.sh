#!/usr/bin/env bash
# Tests reference key files, which identify an HSM key but contain no real private key. When the engine or provider is
# loaded, each operation must return a correct result or an error, regardless of how OpenSSL is configured.
# usage: reference-bypass.sh REFERENCE-BYPASS SANITIZERS
program=$(realpath -- "$1") sanitizers=$2
# shellcheck source=tests/applications/references.sh
. "$(dirname -- "$0")/references.sh" provider

# use LABEL: runs the test program on every encoding of the key's file.
use() {
	OPENSSL_CONF=$PWD/hsm.cnf "$program" "$1.pub" "$1".key*
}

# never_wrong [TEXT...]: fails if any operation returns a wrong result, or if any TEXT is missing from the output.
never_wrong() {
	{ use ec && use rsa; } >results 2>errors || fail "$(cat hsm.cnf errors)"
	# localhsm-openssl(7) describes this exception. OpenSSL 4 forgets that a wrapped EC_KEY had no public point.
	[[ $(openssl version) == 'OpenSSL 3.'* ]] || sed -i '/^ec.key.bare /s/ wrapped=wrong//' results
	! grep -q =wrong results || fail "$(cat hsm.cnf results)"
	for text; do
		grep -qF -- "$text" results errors || fail "no '$text' in $(cat hsm.cnf results errors)"
	done
}

# query QUERY: sets the default property query in the OpenSSL configuration.
query() {
	printf '%s\n' '[init]' 'alg_section = algorithms' '[algorithms]' "default_properties = $1" >>hsm.cnf
}

for name in ec rsa; do
	openssl "$name" -in $name.key -outform DER -out $name.key.der
	openssl pkcs8 -topk8 -nocrypt -in $name.key -out $name.key.pkcs8
	openssl pkcs8 -topk8 -nocrypt -in $name.key -outform DER -out $name.key.pkcs8.der
	openssl pkcs12 -export -nocerts -iter 1 -inkey $name.key -passout pass: -out $name.key.p12
	key generate-file --encoding cloudhsm-reference-pem --path $name.key.safe \
		--filter attr.label=$name attr.class=private-key
done
openssl ec -in ec.key -no_public -out ec.key.bare
openssl ec -in ec.key -conv_form compressed -param_enc explicit -out ec.key.explicit
# Make the legacy provider available, because python3-cryptography loads it.
ln -s "$(openssl info -modulesdir)/legacy.so" "$OPENSSL_MODULES"
# Create a real key whose private value is so small that it could be mistaken for a key reference.
env -u OPENSSL_MODULES /usr/bin/python3 - >short.key <<'END'
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
key = ec.derive_private_key(7, ec.SECP256R1())
print(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode())
END
openssl pkey -in short.key -pubout -out short.pub
openssl ec -in short.key -conv_form compressed -param_enc explicit -out short.key.explicit

# Python can load the provider only if it uses the same OpenSSL, and if the build has no sanitizer.
python_openssl=$(/usr/bin/python3 -c 'import ssl; print(ssl.OPENSSL_VERSION)')
[[ $sanitizers == none && $(openssl version) == *"$python_openssl"* ]] && uses_python=true || uses_python=false

step 'without a library, only cloudhsm-reference-pem is safe'
providers default
says 'ec.key sign=wrong legacy=wrong agree=wrong' use ec
grep -qF 'ec.key.safe sign=error legacy=error agree=error' said

step 'each order of providers, with each property query'
for order in default,cloudhsm cloudhsm,default; do
	for properties in {'?',}provider{=default,=cloudhsm,!=cloudhsm}; do
		providers "${order%,*}" "${order#*,}"
		query "$properties"
		never_wrong
	done
	providers "${order%,*}" "${order#*,}"
	never_wrong {ec,rsa}.key{,.der,.pkcs8,.p12,.safe}' sign=good' decrypt=good 'does not support ECDH'
	says 'short.key sign=good legacy=good agree=good' use short
	grep -qF 'short.key.explicit sign=good' said || fail "$(cat said)"
	CLOUDHSM_PIN='' never_wrong 'ec.key sign=error'
	LOCALHSM_HOME=$lab/none never_wrong 'localhsm up'
	! $uses_python || OPENSSL_CONF=$PWD/hsm.cnf /usr/bin/python3 - <<-'END'
		from cryptography.exceptions import InternalError
		from cryptography.hazmat.primitives import hashes, serialization
		from cryptography.hazmat.primitives.asymmetric import ec
		public_key = serialization.load_pem_public_key(open("ec.pub", "rb").read())
		scheme = ec.ECDSA(hashes.SHA256())
		try:
		    signature = serialization.load_pem_private_key(open("ec.key", "rb").read(), None).sign(b"data", scheme)
		except (InternalError, ValueError) as error:
		    print(error)
		else:
		    public_key.verify(signature, b"data", scheme)
	END
done

step 'an EC_KEY signs only inside an EVP_PKEY, and only if the provider is preferred'
never_wrong 'sign=good legacy=error agree=error wrapped=good'
query provider=default
never_wrong 'ec.key sign=error legacy=error agree=error wrapped=error' '--encoding cloudhsm-reference-pem'
says 'sign=good legacy=good agree=good' use short

# OpenSSL 4 has no engines.
[ -n "${LOCALHSM_TEST_ENGINE-}" ] || exit 0

step 'both libraries'
add_engine default_algorithms=RSA
never_wrong 'ec.key sign=error' 'rsa.key sign=good'

step 'an engine that is not the default'
for setting in init=0 init=1 default_algorithms=RSA unknown=1; do
	providers default
	add_engine $setting
	never_wrong 'not the default engine'
done

step 'the default engine'
providers default
add_engine default_algorithms=ALL
never_wrong {ec,rsa}.key{,.der,.pkcs8,.p12}' sign=good legacy=good' decrypt=good 'does not support ECDH'
says 'sign=good legacy=good agree=good' use short

step 'an engine that cannot start or log in'
CLOUDHSM_PIN='' never_wrong 'ec.key sign=error'
CLOUDHSM_PIN=cu1:wrong-password never_wrong 'Incorrect authentication credentials'
LOCALHSM_HOME=$lab/none never_wrong 'localhsm up'
echo '{' >broken.cfg
CLOUDHSM_CONFIG_FILENAME=$PWD/broken.cfg never_wrong broken.cfg
for id in $(localhsm cloudhsmv2 describe-clusters | jq -r '.Clusters[].Hsms[].HsmId'); do
	localhsm fault set --hsm-id "$id" --kind unreachable >/dev/null
done
never_wrong 'ec.key sign=error' 'CloudHSM OpenSSL Engine'
