#!/usr/bin/env bash
# This example clones a cluster to a second Region. It copies a backup to that Region, and creates a cluster from the
# copy. AWS doesn't synchronize the two clusters, so the example then replicates a newer key manually.
#
# The example is based on the discussion of multiple Regions in the AWS guide "Migrating to AWS CloudHSM", and on
# "Copying AWS CloudHSM cluster backups across AWS Regions" in the AWS CloudHSM User Guide.
#
# usage: cross-region.sh
#
# localhsm, cloudhsm-cli, configure-cli, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

here=us-east-1
there=eu-west-1

step "Create a cluster in $here"
run localhsm set password-cost fast >/dev/null
home=$(cluster_up --hsms 2)
create_users "$home" crypto_user
create_aes_key "$home" crypto_user wallet

step 'Replace an HSM. AWS creates a backup whenever you delete an HSM'
hsm=$(api describe-clusters --filters "clusterIds=$home" --query 'Clusters[0].Hsms[1].HsmId')
delete_hsm "$home" "$hsm"
add_hsm "$home" "${here}b" >/dev/null
backup=$(newest_backup "clusterIds=$home")

step "Copy the backup to $there"
expect_error 'already' localhsm cloudhsmv2 copy-backup-to-region --destination-region "$here" \
	--backup-id "$backup"
expect_error 'partition of AWS' localhsm cloudhsmv2 copy-backup-to-region --destination-region us-gov-west-1 \
	--backup-id "$backup"
run api copy-backup-to-region --destination-region "$there" --backup-id "$backup" \
	--tag-list Key=purpose,Value=recovery --query DestinationBackup.SourceBackup
copy=$(newest_backup "sourceBackupIds=$backup" --region "$there")
expect_equal 'Region of the original backup' "$here" "$(api describe-backups --region "$there" \
	--filters "backupIds=$copy" --query 'Backups[0].SourceRegion')"
expect_equal 'Tag on the copied backup' recovery \
	"$(api list-tags --region "$there" --resource-id "$copy" --query 'TagList[0].Value')"

step "Create a clone in $there from the copied backup"
expect_error 'does not exist' localhsm cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode FIPS \
	--subnet-ids subnet-0000000000000001a --source-backup-id "$copy"
clone=$(run api create-cluster --region "$there" --hsm-type hsm2m.medium --mode FIPS \
	--subnet-ids subnet-0000000000000091a subnet-0000000000000091b --source-backup-id "$copy" \
	--query Cluster.ClusterId)
wait_for 'State of the clone' ACTIVE state_of "$clone" --region "$there"
for zone in "${there}a" "${there}b"; do
	add_hsm "$clone" "$zone" --region "$there" >/dev/null
done
expect_equal "Number of clusters in $here" 1 "$(api describe-clusters --query 'length(Clusters)')"
run configure-cli add-cluster --cluster-id "$clone" --region "$there" \
	--hsm-ca-cert "$LOCALHSM_CLIENT/etc/customerCA.crt"
expect_equal 'Keys in the clone' wallet "$(key_labels "$clone" crypto_user)"

step 'Create a new key in the original cluster, and replicate it to the clone manually'
create_aes_key "$home" crypto_user wallet-2
expect_equal 'Keys in the clone' wallet "$(key_labels "$clone" crypto_user)"
run as_on_both crypto-user crypto_user cloudhsm-cli key replicate --filter attr.label=wallet-2 \
	--source-cluster-id "$home" --destination-cluster-id "$clone" | jq -r .data.message >&2
expect_equal 'Keys in the clone' 'wallet wallet-2' "$(key_labels "$clone" crypto_user)"
expect_equal 'The clusters have the same users and keys' true "$(localhsm compare --source-cluster-id "$home" \
	--destination-cluster-id "$clone" | jq .data.equal)"

report_success
