#!/usr/bin/env bash
# This example separates key management from key use. One crypto user, the custodian, owns the keys and shares them
# with a second crypto user, the application. The application can use the keys, but can't export, change, share, or
# delete them.
#
# The example is based on the discussion of users and keys in the AWS guide "Migrating to AWS CloudHSM".
#
# usage: custodian.sh
#
# localhsm's programs, openssl, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

custodian() {
	run as crypto-user custodian cloudhsm-cli "$@"
}

application() {
	run as crypto-user application cloudhsm-cli "$@"
}

step 'Create two crypto users as the admin. The admin cannot create keys'
run localhsm set password-cost fast >/dev/null
cluster=$(cluster_up --hsms 2)
create_users "$cluster" custodian application
expect_error 'A CryptoUser must be logged in' as admin admin cloudhsm-cli key generate-symmetric aes --label master \
	--key-length-bytes 32

step 'As the custodian, generate a master key, a wrapping key, and a signing key pair'
custodian key generate-symmetric aes --label master --key-length-bytes 32 >/dev/null
custodian key generate-symmetric aes --label escrow --key-length-bytes 32 \
	--attributes wrap=true unwrap=true >/dev/null
custodian key generate-asymmetric-pair rsa --public-label signing --private-label signing \
	--modulus-size-bits 2048 --public-exponent 65537 --private-attributes sign=true >/dev/null
expect_equal 'Keys that the application can see' 'signing' "$(key_labels "$cluster" application)"
note 'That key is the public key of the signing key pair. All crypto users can see public keys.'

step 'As the custodian, share the keys that the application needs'
for filter in 'attr.label=master' 'attr.label=signing attr.class=private-key'; do
	# $filter is unquoted so that each condition becomes a separate argument.
	# shellcheck disable=SC2086
	custodian key share --filter $filter --username application --role crypto-user |
		jq -r .data.message >&2
done
expect_equal 'Keys that the application can see' 'master signing signing' "$(key_labels "$cluster" application)"

step 'As the application, sign an invoice with the shared private key'
printf 'an invoice' >invoice
application crypto sign rsa-pkcs --key-filter attr.label=signing attr.class=private-key \
	--hash-function sha256 --data-path invoice | jq -r .data.signature | base64 -d >signature
custodian key generate-file --encoding pem --path signing.pem \
	--filter attr.label=signing attr.class=public-key >/dev/null
run openssl dgst -sha256 -verify signing.pem -signature signature invoice >&2

step 'Confirm that the application cannot export, change, share, or delete a shared key'
application key generate-symmetric aes --label mine --key-length-bytes 32 --attributes wrap=true >/dev/null
expect_error 'permissions' as crypto-user application cloudhsm-cli key wrap aes-gcm --payload-filter attr.label=master \
	--wrapping-filter attr.label=mine --tag-length-bits 128 --path master.wrapped
expect_error 'permissions' as crypto-user application cloudhsm-cli key set-attribute --filter attr.label=master \
	--name encrypt --value false
expect_error 'permissions' as crypto-user application cloudhsm-cli key share --filter attr.label=master \
	--username custodian --role crypto-user
expect_error 'permissions' as crypto-user application cloudhsm-cli key delete --filter attr.label=master

step 'As the custodian, export the master key'
custodian key wrap aes-gcm --payload-filter attr.label=master --wrapping-filter attr.label=escrow \
	--tag-length-bits 128 --path master.wrapped | jq -r .error_code >&2

step 'As the custodian, stop sharing the master key'
custodian key unshare --filter attr.label=master --username application --role crypto-user |
	jq -r .data.message >&2
expect_equal 'Keys that the application can see' 'mine signing signing' "$(key_labels "$cluster" application)"

report_success
