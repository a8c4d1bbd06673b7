# Functions for the triggers of leniencies.py. A trigger succeeds if the leniency works.
# shellcheck shell=bash source=tests/features/rehearsal/guesses.sh
. "${BASH_SOURCE%/*}/../rehearsal/guesses.sh"

CONFIG=$LOCALHSM_CLIENT/etc/cloudhsm-cli.cfg

# by_hand OPTION...: configures cloudhsm-cli again, without localhsm up.
by_hand() {
	rm "$CONFIG"
	configure-cli --cluster-id "$SOURCE" "$@"
}

cluster_certificate() {
	localhsm cloudhsmv2 describe-clusters --query 'Clusters[0].Certificates.ClusterCertificate' --output text
}

# lists_users LINE: the line of a session lists the users.
lists_users() { cloudhsm-cli interactive "${@:2}" <<<"$1" | grep '"users"'; }

# des3 STEP...
des3() { /usr/bin/python3 "${BASH_SOURCE%/*}/des3.py" "$MODULE" "alice:$P" "$@"; }

import_pem() { alice key import pem --path "$1" --label new --key-type-class rsa-public; }

set_quorum() { admin quorum token-sign set-quorum-value --service "$1" --value "$2"; }

drop_roles() { jq 'del(.signatures[].role)' token >edited && mv edited token; }

# login_late: gives the options of login last. The login gets as far as the tokens to sign.
login_late() {
	cloudhsm-cli interactive <<<"login mfa-token-sign --token late --username alice --role crypto-user --password $P"
	[ -s late ]
}

# register_edited COMMAND...: registers the admin, with a token file that went through the command.
register_edited() {
	openssl pkey -in admin.key -pubout -out admin.pub
	admin quorum token-sign generate --service registration --token token
	sign-token token admin
	"$@" <token >edited
	admin user change-quorum token-sign register --public-key admin.pub --signed-token edited
}

# engine_decrypts PADDING PADDING [FILE]: to encrypt and to decrypt. TLS asks for pkcs1 and none.
engine_decrypts() {
	set_attribute alice unwrapping decrypt true
	alice key generate-file --encoding reference-pem --path reference.pem --filter attr.label=unwrapping
	openssl pkeyutl -encrypt -pubin -inkey wrapping.pem -pkeyopt "rsa_padding_mode:$1" -in "${3:-message.txt}" -out secret
	CLOUDHSM_PIN=alice:$P openssl pkeyutl -engine "$ENGINE" -decrypt -inkey reference.pem \
		-pkeyopt "rsa_padding_mode:$2" -in secret | tail -c 48 | cmp - message.txt
}

# A block without padding must be as long as the modulus.
engine_decrypts_raw() {
	local bits
	bits=$(openssl pkey -pubin -in wrapping.pem -text_pub -noout | sed -n 's/.*(\([0-9]*\) bit)/\1/p')
	printf '%*s' $((bits / 8)) '' >block
	head -c 48 block >message.txt
	engine_decrypts none none block
}
