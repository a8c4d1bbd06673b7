# Shared setup for the tests of the OpenSSL engine and provider, which source this file from Bash. The first argument
# selects the library: engine, provider, or provider-first. With provider-first, the OpenSSL configuration lists the
# CloudHSM provider before the default provider.
# shellcheck shell=bash
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "${BASH_SOURCE[0]}")/application.sh"

way=$1
export PATH=$PATH:/usr/sbin CLOUDHSM_PIN=$PIN OPENSSL_ENGINES=$lab/modules OPENSSL_MODULES=$lab/modules
mkdir "$lab/modules"

# providers NAME...: writes an OpenSSL configuration that activates these providers in the given order. Without
# the setting 'extensions', 'openssl x509' in OpenSSL 4.0 would read 'openssl_conf' as a certificate extension.
providers() {
	printf '%s\n' 'openssl_conf = init' 'extensions = empty' '[req]' 'distinguished_name = empty' '[empty]' '[init]' \
		'providers = all' '[on]' 'activate = 1' '[all]' "${@/%/ = on}" >hsm.cnf
}

# add_engine SETTING: adds the CloudHSM engine, with the given setting, to the OpenSSL configuration.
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

# hsm COMMAND ARGUMENT...: runs openssl with the CloudHSM engine or provider loaded. Plain 'openssl' loads neither.
hsm() {
	OPENSSL_CONF=$PWD/hsm.cnf openssl "$1" "${options[@]}" "${@:2}"
}

# key_files LABEL [ENCODING]: writes a reference to the private key to LABEL.key, and the public key to LABEL.pub.
key_files() {
	key generate-file --encoding "${2-reference-pem}" --path "$1.key" --filter "attr.label=$1" attr.class=private-key
	key generate-file --encoding pem --path "$1.pub" --filter "attr.label=$1" attr.class=private-key
}

# certify LABEL: writes a self-signed certificate for localhost to LABEL.crt.
certify() {
	hsm req -new -x509 -key "$1.key" -subj "/CN=localhost/O=$1" -addext subjectAltName=DNS:localhost -out "$1.crt"
}

# says TEXT COMMAND...: checks that the command succeeds and that its output contains TEXT.
says() {
	"${@:2}" >said 2>&1 || fail "${*:2}: $(cat said)"
	grep -qF -- "$1" said || fail "${*:2}: no '$1' in $(cat said)"
}

# fails_with TEXT COMMAND...: checks that the command fails and that its output contains TEXT.
fails_with() {
	! "${@:2}" >said 2>&1 || fail "${*:2} succeeded"
	grep -qF -- "$1" said || fail "${*:2}: no '$1' in $(cat said)"
}

# Prints the number of failed logins by the user cu1, according to the client logs.
refused_logins() {
	cat "$LOCALHSM_HOME"/client/run/*.log* | grep -c 'Login of cu1 refused'
}

rsa_pair rsa 0x01
ec_pair ec 0x02
key_files rsa
key_files ec
