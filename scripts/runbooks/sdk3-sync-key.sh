#!/usr/bin/env bash
# This example clones a cluster to another Region, and then creates a key in the original cluster. It copies the new
# key to the clone with the syncKey command of cloudhsm_mgmt_util.
#
# The example is based on "Cross-Region Clustering" in the AWS guide "Migrating to AWS CloudHSM".
#
# usage: sdk3-sync-key.sh
#
# localhsm's programs, openssl, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/sdk3.sh
. "$(dirname -- "$0")/sdk3.sh"

there=eu-west-1

step "Add an HSM to trigger a backup, and use the backup to create a clone in $there"
sdk3_up application
home=$(api describe-clusters --query 'Clusters[0].ClusterId')
add_hsm "$home" us-east-1a >/dev/null
run configure -m >&2
backup=$(newest_backup "clusterIds=$home")
run api copy-backup-to-region --destination-region "$there" --backup-id "$backup" >/dev/null
copy=$(newest_backup "sourceBackupIds=$backup" --region "$there")
note 'AWS has not allowed new hsm1.medium clusters since April 2025.' \
	'This example therefore uses "localhsm up" instead of create-cluster.'
cluster_up --region "$there" --hsm-type hsm1.medium --hsms 1 --source-backup-id "$copy" >/dev/null
address=$(api describe-clusters --region "$there" --query 'Clusters[0].Hsms[0].EniIp')

step 'In the original cluster, create a user (ID 4), and encrypt a record with a new non-extractable key'
cmu CO admin 'createUser CU billing Passw0rd!' y >/dev/null
key=$(kmu billing genSymKey -t 31 -s 32 -l rotated -nex | handle)
printf 'a customer record' >record
kmu billing aesWrapUnwrap -m 1 -f record -w "$key" -out record.wrapped >/dev/null

step 'Write a configuration file that lists one HSM from each cluster. The source HSM comes first, as server 0'
jq --arg address "$address" '.servers |= [.[0], .[0] + {name: $address, hostname: $address}]' \
	"$LOCALHSM_CLIENT/etc/cloudhsm_mgmt_util.cfg" >sync.cfg
export CMU_CONFIG=sync.cfg

step 'Copy the key owner to the clone, and then copy the key'
expect_error "This user doesn't exist" cmu CO admin 'server 0' "syncKey $key 1"
cmu CO admin 'server 0' 'syncUser 4 1' "syncKey $key 1" exit | grep '^sync' >&2

step 'Decrypt the record in the clone'
run configure -a "$address" >&2
kmu billing aesWrapUnwrap -m 0 -f record.wrapped -w "$key" -out record.plain >/dev/null
expect_equal 'Decrypted record' 'a customer record' "$(cat record.plain)"

report_success
