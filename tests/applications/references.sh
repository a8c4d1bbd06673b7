# What the tests of the OpenSSL engine and provider share. Sourced by bash. The first argument is the way in: engine,
# provider, or provider-first for a configuration that names it before the default provider.
# shellcheck shell=bash
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "${BASH_SOURCE[0]}")/application.sh"

way=$1
export PATH=$PATH:/usr/sbin CLOUDHSM_PIN=$PIN OPENSSL_ENGINES=$lab/modules OPENSSL_MODULES=$lab/modules
mkdir "$lab/modules"

# providers NAME...: writes a configuration with these, in this order.
providers() {
	printf '%s\n' 'openssl_conf = init' '[req]' 'distinguished_name = dn' '[dn]' '[init]' 'providers = all' '[on]' \
		'activate = 1' '[all]' "${@/%/ = on}" >hsm.cnf
}

# add_engine SETTING: adds the engine to the configuration.
add_engine() {
	printf '%s\n' '[init]' 'engines = engines' '[engines]' 'cloudhsm = hsm' '[hsm]' \
		"dynamic_path = $LOCALHSM_TEST_ENGINE" "$1" >>hsm.cnf
}

options=()
case $way in
engine)
	options=(-engine cloudhsm)
	providers default
	;;
provider) providers default cloudhsm ;;
provider-first) providers cloudhsm default ;;
esac
if [ "$way" = engine ]; then
	cp "$LOCALHSM_TEST_ENGINE" "$lab/modules/cloudhsm.so"
else
	cp "$LOCALHSM_TEST_PROVIDER" "$lab/modules/cloudhsm.so"
fi

# hsm COMMAND ARGUMENT...: openssl with the library. Plain `openssl` knows nothing of it.
hsm() {
	OPENSSL_CONF=$PWD/hsm.cnf openssl "$1" "${options[@]}" "${@:2}"
}

# key_files LABEL [ENCODING]: writes LABEL.key and LABEL.pub.
key_files() {
	key generate-file --encoding "${2-reference-pem}" --path "$1.key" --filter "attr.label=$1" attr.class=private-key
	key generate-file --encoding pem --path "$1.pub" --filter "attr.label=$1" attr.class=private-key
}

# certify LABEL: writes LABEL.crt, for localhost.
certify() {
	hsm req -new -x509 -key "$1.key" -subj "/CN=localhost/O=$1" -addext subjectAltName=DNS:localhost -out "$1.crt"
}

# says TEXT COMMAND...: it succeeds, and prints the text.
says() {
	"${@:2}" >said 2>&1 || fail "${*:2}: $(cat said)"
	grep -qF -- "$1" said || fail "${*:2}: no '$1' in $(cat said)"
}

# fails_with TEXT COMMAND...
fails_with() {
	! "${@:2}" >said 2>&1 || fail "${*:2} succeeded"
	grep -qF -- "$1" said || fail "${*:2}: no '$1' in $(cat said)"
}

# refused_logins: how many the HSMs have refused.
refused_logins() {
	cat "$LOCALHSM_HOME"/client/run/*.log* | grep -c 'Login of cu1 refused'
}

rsa_pair rsa 0x01
ec_pair ec 0x02
key_files rsa
key_files ec
