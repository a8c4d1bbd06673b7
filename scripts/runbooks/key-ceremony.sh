#!/usr/bin/env bash
# This example performs a key ceremony. Three officers (admins) and three custodians (crypto users) each register a
# signing key. Admin operations then require approval from two officers. The custodians generate a root key, and two
# of them must approve each use. Finally, the example restores a backup, and proves that the restored cluster has the
# root key.
#
# The script saves a record of the ceremony in FOLDER, which must be new or empty. The record contains no private keys
# or passwords. By default, the script creates a folder named ceremony-evidence.XXXXXX in the current directory.
#
# The example is based on "Manage quorum authentication (M of N access control) using CloudHSM CLI" and "AWS CloudHSM
# cluster backups" in the AWS CloudHSM User Guide. The order of the steps is not from AWS.
#
# usage: key-ceremony.sh [FOLDER]
#
# localhsm, cloudhsm-cli, openssl, and jq must be on the PATH.
if [ $# -gt 1 ] || [[ ${1-x} != [!-]* ]]; then
	echo 'usage: key-ceremony.sh [FOLDER]' >&2
	exit 2
fi
evidence=${1:-$(mktemp -d ceremony-evidence.XXXXXX)}
mkdir -p -- "$evidence" && evidence=$(realpath -- "$evidence") || exit
if [ -n "$(ls -A "$evidence")" ]; then
	echo "The folder $evidence is not empty. Specify a new or empty folder for the record of the ceremony." >&2
	exit 1
fi
# shellcheck source=scripts/runbooks/quorum-session.sh
. "$(dirname -- "$0")/quorum-session.sh"

officers=(admin officer2 officer3)
custodians=(custodian1 custodian2 custodian3)
too_few='Too few quorum approvals: currently 1 approvals, but 2 approvals required'
mkdir "$evidence/public-keys" "$evidence/approvals"

# record TEXT: appends a line to the minutes of the ceremony. The timestamp comes from the simulated clock.
record() {
	printf '%s %s\n' "$(localhsm clock show | jq -r .data.time)" "$*" >>"$evidence/minutes.txt"
}

# run_with_approvals NAME ROLE FIRST SECOND COMMAND...: runs a command that requires two approvals. The user FIRST signs
# the file NAME.token, and the command must fail. The user SECOND then signs the file too, and the command must succeed.
run_with_approvals() {
	local name=$1 role=$2 first=$3 second=$4
	shift 4
	sign_token "$first.key" "$name.token" "$first" "$role"
	hsm_expect_error "$too_few" "$@" --approval "$name.token"
	record "$name: The command was rejected when it was approved by $first alone"
	sign_token "$second.key" "$name.token" "$second" "$role"
	hsm_run "$@" --approval "$name.token"
	cp "$name.token" "$evidence/approvals/$name.json"
	record "$name: The command succeeded when it was approved by $first and $second"
}

# prove_root_key NAME CLUSTER REQUESTER APPROVER: proves that the cluster has the root key. The two custodians approve
# signing a statement with the key, and openssl verifies the signature. NAME is the prefix for the files that are
# created.
prove_root_key() {
	printf 'Cluster %s holds the root key. Nonce: %s\n' "$2" "$(openssl rand -hex 16)" >"$1.txt"
	hsm_run login --username "$3" --role crypto-user --password 'Passw0rd!'
	hsm_run quorum token-sign generate --service key-usage --filter attr.label=root --token "$1.token"
	run_with_approvals "$1" crypto-user "$3" "$4" crypto sign rsa-pkcs --key-filter attr.label=root \
		--hash-function sha256 --data-path "$1.txt"
	jq -r .data.signature answer.json | base64 -d >"$1.sig"
	hsm_run logout
	expect_equal 'Signature verification with openssl' 'Verified OK' \
		"$(run openssl dgst -sha256 -verify root.pem -signature "$1.sig" "$1.txt")"
	cp "$1.txt" "$1.sig" "$evidence"
	record "$1: openssl verified the signature $1.sig on the file $1.txt with the public key root.pem"
}

step 'Create a cluster with three HSMs, three officers, and three custodians'
run localhsm set password-cost fast >/dev/null
cluster=$(cluster_up --hsms 3)
hsm_open --cluster-id "$cluster"
hsm_run login --username admin --role admin --password 'Passw0rd!'
for name in "${officers[@]:1}"; do
	hsm_run user create --username "$name" --role admin --password 'Passw0rd!'
done
hsm_run logout
create_users "$cluster" "${custodians[@]}"
record "This is a practice ceremony on the localhsm simulator, in cluster $cluster"

step 'Generate a key pair with openssl for each officer and custodian, and register the public keys'
for name in "${officers[@]}"; do
	register "$name" admin
done
for name in "${custodians[@]}"; do
	register "$name" crypto-user
done
cp ./*.pub "$evidence/public-keys"
record "These users registered a signing key: ${officers[*]} ${custodians[*]}"

step 'Require two approvals for each admin service. Set the "quorum" service last, because it protects these settings'
hsm_run login --username admin --role admin --password 'Passw0rd!'
for service in user cluster quorum; do
	hsm_run quorum token-sign set-quorum-value --service "$service" --value 2
done
record 'Two officers must now approve each operation of the "user", "cluster", and "quorum" services'

step 'Create a user. The command fails with one approval, and succeeds with two'
hsm_run quorum token-sign generate --service user --token create-auditor.token
run_with_approvals create-auditor admin admin officer2 \
	user create --username auditor --role crypto-user --password 'Passw0rd!'
hsm_run logout

step 'Generate a root key that cannot be exported. Two custodians must approve each use or change of the key'
hsm_run login --username custodian1 --role crypto-user --password 'Passw0rd!'
hsm_run key generate-asymmetric-pair rsa --public-label root-public --private-label root \
	--modulus-size-bits 3072 --public-exponent 65537 --public-attributes verify=true \
	--private-attributes sign=true extractable=false --share-crypto-users "${custodians[@]:1}" \
	--use-private-key-quorum-value 2 --manage-private-key-quorum-value 2
cp answer.json "$evidence/root-key.json"
hsm_run key generate-file --encoding pem --path root.pem --filter attr.label=root-public
hsm_run logout
cp root.pem "$evidence"
fingerprint=$(openssl pkey -pubin -in root.pem -outform DER | sha256sum | cut -c1-64)
record "The root key was generated. The SHA-256 fingerprint of its public key is $fingerprint"

step 'Sign with the root key. The command fails with one approval, and succeeds with two'
prove_root_key first-use "$cluster" custodian1 custodian2
hsm_close

step 'Set the daily backup to never expire, and restore it as a second cluster'
run localhsm clock advance --by 1d >/dev/null
backup=$(newest_backup "clusterIds=$cluster")
run localhsm cloudhsmv2 modify-backup-attributes --backup-id "$backup" --never-expires >"$evidence/backup.json"
restored=$(cluster_up --source-backup-id "$backup")
record "Backup $backup was restored as cluster $restored"

step 'Sign with the root key in the restored cluster. Any two custodians can approve, even without the key owner'
hsm_open --cluster-id "$restored"
prove_root_key restore "$restored" custodian2 custodian3
hsm_close

step 'Save the users, quorum values, and audit logs, and check both clusters for risks'
for id in "$cluster" "$restored"; do
	mkdir "$evidence/$id"
	run cloudhsm-cli user list --cluster-id "$id" >"$evidence/$id/users.json"
	run as admin admin cloudhsm-cli quorum token-sign list-quorum-values --cluster-id "$id" \
		>"$evidence/$id/quorum-values.json"
	run localhsm audit-log --cluster-id "$id" >"$evidence/$id/audit-log.json"
done
run localhsm check --fail-on critical >"$evidence/check.json" ||
	fail "'localhsm check' failed. For details, see $evidence/check.json."
expect_equal 'Number of critical findings' 0 "$(jq .data.counts.critical "$evidence/check.json")"
record 'The command "localhsm check" reported no critical findings'
(cd "$evidence" && find . -type f | sort | xargs sha256sum) >SHA256SUMS
cp SHA256SUMS "$evidence"
note "The record of the ceremony is in the folder $evidence."

report_success
