# Shell functions for the commands in the tables of guesses.py.
# shellcheck shell=bash

P='Passw0rd!'
OAEP=(--hash-function sha256 --mgf mgf1-sha256)

admin() { CLOUDHSM_ROLE=admin CLOUDHSM_PIN=admin:$P cloudhsm-cli "$@"; }
alice() { CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=alice:$P cloudhsm-cli "$@"; }
aes() { alice key generate-symmetric aes --key-length-bytes 32 --label "$@"; }
ec() { alice key generate-asymmetric-pair ec --public-label p --private-label q --curve "$@"; }
set_attribute() { "$1" key set-attribute --filter "attr.label=$2" --name "$3" --value "$4"; }
wrap() { alice key wrap "$1" --payload-filter "attr.label=$2" --wrapping-filter "attr.label=$3" "${@:4}"; }
wrap_rsa() { wrap rsa-oaep "$1" wrapping "${OAEP[@]}"; }

fault_on_one() {
	localhsm fault set --kind "$1" --hsm-id "$(localhsm status | jq -r '.data.clusters[0].hsms[0]["hsm-id"]')"
}

# lock NAME ROLE: locks the user on every reachable HSM by entering wrong passwords.
lock() {
	for _ in {1..12}; do echo "login --username $1 --role $2 --password Wrong-one"; done | cloudhsm-cli interactive
}

# list_with FILTER: runs 'user list' with a client configuration that the jq FILTER has modified.
list_with() {
	jq "$1" "$LOCALHSM_CLIENT/etc/cloudhsm-cli.cfg" >changed.cfg
	CLOUDHSM_CONFIG_FILENAME=changed.cfg cloudhsm-cli user list
}

# unwrap_as TYPE: wraps a 24-byte AES key, and unwraps it as a key of type TYPE.
unwrap_as() {
	alice key generate-symmetric aes --key-length-bytes 24 --label "24-$1"
	wrap aes-no-pad "24-$1" kek --path 24.bin
	alice key unwrap aes-no-pad --filter attr.label=kek --data-path 24.bin --key-type-class "$1" --label new
}

replicate_user() {
	DESTINATION_CLOUDHSM_ROLE=admin DESTINATION_CLOUDHSM_PIN=admin:$P admin user replicate \
		--username "$1" --role crypto-user \
		--source-cluster-id "$SOURCE" --destination-cluster-id "$DESTINATION"
}
# replicate_back LABEL: replicates one of alice's keys from the destination to the source.
replicate_back() {
	DESTINATION_CLOUDHSM_ROLE=crypto-user DESTINATION_CLOUDHSM_PIN=alice:$P alice key replicate \
		--filter "attr.label=$1" --source-cluster-id "$DESTINATION" --destination-cluster-id "$SOURCE"
}

# session NAME ROLE [OPTION...]: starts an interactive session and logs in. Use say() to run commands in it.
session() {
	coproc cloudhsm-cli interactive "${@:3}"
	say "login --username $1 --role $2 --password $P"
}
say() {
	local line
	echo "$*" >&"${COPROC[1]}"
	while IFS= read -r -t 60 line <&"${COPROC[0]}" && echo "$line" && [ "$line" != "}" ]; do :; done
}
end_session() {
	echo quit >&"${COPROC[1]}"
	wait
}
# Prints how many bytes a session has written while its input is still open, and then the session's full output.
# shellcheck disable=SC2094  # it watches the file while the session writes it
answers_before_end() {
	{
		printf '%s\n' 'user list' "login --username alice --role crypto-user --password $P" \
			'key generate-file --encoding pem --path ran --filter attr.label=rsa-pub'
		for _ in {1..600}; do [ -e ran ] || sleep 0.1; done
		echo "$(wc -c <answers) bytes before the end" >early
	} | cloudhsm-cli interactive >>answers
	cat early answers
}
token() { say quorum token-sign generate --token token --service "$@"; }

# register NAME ROLE [OPTION...]: registers NAME.key as the user's quorum signing key. The default key is admin.key.
register() {
	[ -e "$1.key" ] || cp admin.key "$1.key"
	openssl pkey -in "$1.key" -pubout -out "$1.pub"
	session "$@"
	token registration
	sign-token token "$1"
	say user change-quorum token-sign register --public-key "$1.pub" --signed-token token
	end_session
}

# approved_user NAME [COMMAND...]: gets a token approved, runs COMMAND, and then uses the token to create user NAME.
approved_user() {
	session admin admin
	token user
	approve token admin officer1
	"${@:2}"
	create_with_token "$1"
	end_session
}
create_with_token() { say user create --username "$1" --role crypto-user --password "$P" --approval token; }

newest_backup() { localhsm cloudhsmv2 describe-backups --query 'max_by(Backups, &CreateTimestamp).BackupId' --output text "$@"; }
add_hsm() { localhsm cloudhsmv2 create-hsm --cluster-id "$SOURCE" --availability-zone us-east-1a; }
migrate() { localhsm cloudhsmv2 modify-cluster --cluster-id "$SOURCE" --hsm-type "$1"; }
restore() { localhsm up --source-backup-id "$(newest_backup "$@")" "$@"; }

# kms_import SPEC USAGE ALGORITHM [FILE]: creates a KMS key, gets its import parameters, and imports FILE with OAEP.
kms_import() {
	local id
	id=$(localhsm kms create-key --origin EXTERNAL --key-spec "$1" --key-usage "$2" --query KeyMetadata.KeyId \
		--output text)
	localhsm kms get-parameters-for-import --key-id "$id" --wrapping-algorithm "$3" \
		--wrapping-key-spec RSA_2048 >parameters
	[ $# = 4 ] || return
	jq -r .PublicKey parameters | base64 -d >public.der
	openssl pkeyutl -encrypt -pubin -keyform DER -inkey public.der -in "$4" -out wrapped \
		-pkeyopt rsa_padding_mode:oaep
	localhsm kms import-key-material --key-id "$id" --encrypted-key-material fileb://wrapped \
		--import-token "$(jq -r .ImportToken parameters)" --expiration-model KEY_MATERIAL_DOES_NOT_EXPIRE
}
# kms_on_replica COMMAND: creates a multi-Region key with a replica, and runs 'localhsm kms COMMAND' on the replica.
kms_on_replica() {
	local key
	key=$(localhsm kms create-key --multi-region --query KeyMetadata.KeyId --output text)
	localhsm kms replicate-key --replica-region eu-west-1 --key-id "$key"
	localhsm clock advance --by 1m
	localhsm kms "$1" --region eu-west-1 --key-id "$key"
}
# key_with_condition KEY VALUE: creates a KMS key whose policy allows all actions if condition KEY equals VALUE.
key_with_condition() {
	localhsm kms create-key --policy '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
		"Action": "kms:*", "Resource": "*", "Condition": {"StringEquals": {"'"$1"'": "'"$2"'"}}}]}'
}
# Enables rotation of the newest KMS key again after a day, and prints a message if the next rotation date is unchanged.
rotation_date_after_a_day() {
	local key before
	key=(--key-id "$(localhsm kms list-keys --query 'Keys[-1].KeyId' --output text)")
	before=$(localhsm kms get-key-rotation-status "${key[@]}")
	localhsm clock advance --by 1d
	localhsm kms enable-key-rotation "${key[@]}"
	[ "$(localhsm kms get-key-rotation-status "${key[@]}")" != "$before" ] || echo "the date stays"
}
# kms_import_pair SPEC OPTION...: generates a private key with 'openssl genpkey OPTION...', and imports it into KMS.
kms_import_pair() {
	openssl genpkey "${@:2}" | openssl pkcs8 -topk8 -nocrypt -outform DER -out private.der
	kms_import "$1" SIGN_VERIFY RSAES_OAEP_SHA_1 private.der
}

# In a sanitizer build, a program that loads our libraries must preload the sanitizer's runtime.
if [ -n "${LOCALHSM_TEST_SANITIZER-}" ]; then
	sanitized() { LD_PRELOAD=$LOCALHSM_TEST_SANITIZER ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 command "$@"; }
	python3() { sanitized python3 "$@"; }
	pkcs11-tool() { sanitized pkcs11-tool "$@"; }
	openssl() { sanitized openssl "$@"; }
fi
p11() { pkcs11-tool --module "$MODULE" --login --pin "alice:$P" "$@"; }
# p11_encrypt ID: encrypts one block through the PKCS #11 library, with the AES key that has this ID.
p11_encrypt() { head -c 16 /dev/zero | p11 --encrypt --mechanism AES-ECB --id "$1" --output-file sealed; }
# use_twice COMMAND: uses a token key through PKCS #11 before and after the shell command, in one process.
use_twice() {
	python3 - "$MODULE" "alice:$P" "$(declare -f fault_on_one); $1" <<'END'
import os, subprocess, sys
from PyKCS11 import *
os.environ.pop("LD_PRELOAD", None)  # Our programs link their own copy of a sanitizer, and reject a second one.
library = PyKCS11Lib()
library.load(sys.argv[1])
session = library.openSession(library.getSlotList()[0], CKF_RW_SESSION)
session.login(sys.argv[2])
key = session.generateKey([(CKA_VALUE_LEN, 32), (CKA_TOKEN, True), (CKA_ENCRYPT, True)])
session.encrypt(key, bytes(16), Mechanism(CKM_AES_ECB))
subprocess.run(["bash", "-c", sys.argv[3]], check=True)
session.encrypt(key, bytes(16), Mechanism(CKM_AES_ECB))
print("used twice")
END
}
# sign_with FILE: signs through the OpenSSL provider, with the key in the reference file FILE.
sign_with() {
	head -c 32 /dev/zero | CLOUDHSM_PIN=alice:$P openssl pkeyutl -sign -inkey "$1" -out signature \
		-provider-path "${MODULE%/*}/../openssl" -provider libcloudhsm_openssl_provider -provider default
}

kmu() { key_mgmt_util singlecmd loginHSM -u CU -s alice -p "$P" "$@"; }
# handle LABEL: prints the decimal handle of the key that has this label.
handle() { echo $(($(alice key list --filter "attr.label=$1" | jq -r '.data.matched_keys[0]["key-reference"]'))); }
kmu_wrap() { kmu wrapKey -k "$(handle data)" -w "$(handle kek)" -out wrapped "$@"; }
# mgmt TYPE NAME LINE...: logs in to cloudhsm_mgmt_util, and runs each LINE.
mgmt() {
	printf '%s\n' "loginHSM $1 $2 $P" "${@:3}" quit |
		cloudhsm_mgmt_util "$LOCALHSM_CLIENT/etc/cloudhsm_mgmt_util.cfg"
}
co() { mgmt CO admin "$@"; }
cu() { mgmt CU alice "$@"; }

so() { lunash hsm login -password so-password "$@"; }
luna_cmu() { cmu "$@" -slot 1 -password password; }
# demo ANSWER...: logs in to ckdemo as the Crypto Officer on slot $SLOT (default 1), and enters each ANSWER.
demo() { printf '%s\n' 1 "${SLOT:-1}" 1 3 1 password "$@" 0 | ckdemo; }
classic() { cloudhsm -c cloudhsm.conf "$@"; }
first_arn() { localhsm cloudhsm "$1" | jq -r '.[][0]'; }
