#!/usr/bin/env bash
# This example migrates two private keys from a cluster to AWS KMS. The EC key is small enough to wrap directly with
# RSA-OAEP. The RSA key is too large for that, so it is wrapped with RSA-AES. Each key then signs a message in KMS,
# and openssl verifies the signature with the public key from the cluster.
#
# The example is based on the AWS blog post "How to migrate asymmetric keys from CloudHSM to AWS KMS". Unlike the post,
# it runs "localhsm kms" instead of "aws kms", which has the same options. It also retries requests, and spells the hash
# functions as the cloudhsm-cli help does.
#
# usage: kms.sh
#
# localhsm, cloudhsm-cli, configure-cli, openssl, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

# kms OPERATION OPTION...: calls the simulated AWS KMS API, like "aws kms". KMS is eventually consistent, so it might
# not yet know about a new key or its imported material. This function therefore retries those two errors.
kms() {
	show localhsm kms "$@"
	for _ in {1..10}; do
		localhsm kms "$@" 2>error.txt && return
		grep -qE 'NotFoundException|KMSInvalidStateException' error.txt || break
		sleep 1
	done
	fail "The command 'localhsm kms $1' returned an error: $(cat error.txt)"
}

# import LABEL SPEC ALGORITHM MECHANISM: imports the private key that has this label into KMS, and prints the KMS key
# ID. ALGORITHM is the wrapping algorithm's name in KMS, and MECHANISM is its name in cloudhsm-cli.
import() {
	local label=$1 id
	id=$(kms create-key --origin EXTERNAL --key-spec "$2" --key-usage SIGN_VERIFY \
		--query KeyMetadata.KeyId --output text) || exit
	kms get-parameters-for-import --key-id "$id" --wrapping-algorithm "$3" --wrapping-key-spec RSA_4096 \
		--query '[ImportToken, PublicKey]' --output text |
		awk '{print $1 > "ImportToken.b64"; print $2 > "WrappingPublicKey.b64"}'
	openssl enc -d -base64 -A -in WrappingPublicKey.b64 -out WrappingPublicKey.bin
	openssl rsa -pubin -in WrappingPublicKey.bin -inform DER -outform PEM -out WrappingPublicKey.pem 2>/dev/null
	# shellcheck disable=SC2119
	session >answers.json <<END
login --username alice --role crypto-user --password Passw0rd!
key import pem --path ./WrappingPublicKey.pem --label for-$label --key-type-class rsa-public --attributes wrap=true
key wrap $4 --payload-filter attr.label=$label attr.class=private-key --wrapping-filter attr.label=for-$label --hash-function sha256 --mgf mgf1-sha256 --path $label.bin
key generate-file --encoding pem --path $label.pem --filter attr.label=$label attr.class=private-key
quit
END
	expect_equal 'Error codes of the four commands' '0 0 0 0' "$(jq -r .error_code answers.json | paste -sd ' ')"
	openssl enc -d -base64 -A -in ImportToken.b64 -out ImportToken.bin
	kms import-key-material --key-id "$id" --encrypted-key-material "fileb://$label.bin" \
		--import-token fileb://ImportToken.bin --expiration-model KEY_MATERIAL_DOES_NOT_EXPIRE >&2
	echo "$id"
}

# sign ID ALGORITHM LABEL: signs the test message with a KMS key, and verifies the signature with the file LABEL.pem.
sign() {
	kms sign --key-id "$1" --message fileb://msg_base64.txt --message-type RAW --signing-algorithm "$2" \
		--query Signature --output text >signature.sig
	openssl enc -d -base64 -A -in signature.sig -out signature.bin
	expect_equal "Verification of the signature from key $3" 'Verified OK' \
		"$(openssl dgst -sha256 -verify "$3.pem" -signature signature.bin msg_base64.txt)"
}

step 'Create a cluster with two key pairs'
run localhsm set password-cost fast >/dev/null
cluster=$(cluster_up --hsms 2)
create_users "$cluster" alice
as crypto-user alice cloudhsm-cli key generate-asymmetric-pair ec --curve prime256v1 \
	--public-label ec --private-label ec --private-attributes sign=true >/dev/null
as crypto-user alice cloudhsm-cli key generate-asymmetric-pair rsa --modulus-size-bits 2048 \
	--public-exponent 65537 --public-label rsa --private-label rsa --private-attributes sign=true >/dev/null
echo -n 'Testing My Imported Key!' | openssl base64 -out msg_base64.txt

step 'Import the EC key into KMS, and sign a message with it'
ec=$(import ec ECC_NIST_P256 RSAES_OAEP_SHA_256 rsa-oaep)
sign "$ec" ECDSA_SHA_256 ec

step 'Import the RSA key into KMS, and sign a message with it'
rsa=$(import rsa RSA_2048 RSA_AES_KEY_WRAP_SHA_256 rsa-aes)
sign "$rsa" RSASSA_PKCS1_V1_5_SHA_256 rsa

step 'Schedule a KMS key for deletion, and confirm that it can no longer sign'
kms schedule-key-deletion --key-id "$ec" --pending-window-in-days 7 --query KeyState --output text >&2
wait_for 'State of the KMS key' PendingDeletion \
	localhsm kms describe-key --key-id "$ec" --query KeyMetadata.KeyState --output text
expect_error 'is pending deletion.' localhsm kms sign --key-id "$ec" --message fileb://msg_base64.txt \
	--signing-algorithm ECDSA_SHA_256

report_success
