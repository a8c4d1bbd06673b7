#!/usr/bin/env bash
# This example restores a cluster from a backup. The restored cluster has the keys that were deleted after the backup,
# but not the keys that were created after it. The example also shows how long backups are kept, and that you can
# recover a deleted backup for seven days.
#
# The example is based on the discussion of backups in the AWS guide "Migrating to AWS CloudHSM", and on
# "AWS CloudHSM cluster backups" in the AWS CloudHSM User Guide.
#
# usage: backup-restore.sh
#
# localhsm, cloudhsm-cli, configure-cli, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

step 'Create a cluster with two keys'
run localhsm set password-cost fast >/dev/null
cluster=$(cluster_up --hsms 2)
create_users "$cluster" crypto_user
create_aes_key "$cluster" crypto_user precious
create_aes_key "$cluster" crypto_user common

step 'Wait for the automatic daily backup'
run localhsm clock advance --by 1d >/dev/null
backup=$(newest_backup "clusterIds=$cluster")
note "Today's backup is $backup."

step 'After the backup, delete one key by mistake, and create another key'
run as crypto-user crypto_user cloudhsm-cli key delete --filter attr.label=precious >/dev/null
create_aes_key "$cluster" crypto_user later
expect_equal 'Keys in the original cluster' 'common later' "$(key_labels "$cluster" crypto_user)"

step 'Restore the backup. The restored cluster has the deleted key, but not the new key'
restored=$(cluster_up --source-backup-id "$backup")
expect_equal 'Keys in the restored cluster' 'common precious' "$(key_labels "$restored" crypto_user)"

step 'Replicate the deleted key to the original cluster. This works because the restored cluster is a clone'
run as_on_both crypto-user crypto_user cloudhsm-cli key replicate --filter attr.label=precious \
	--source-cluster-id "$restored" --destination-cluster-id "$cluster" | jq -r .data.message >&2
expect_equal 'Keys in the original cluster' 'common later precious' "$(key_labels "$cluster" crypto_user)"

step 'Delete all HSMs, and add new ones. AWS restores the users and keys from the latest backup'
for hsm in $(api describe-clusters --filters "clusterIds=$cluster" \
	--query 'Clusters[0].Hsms[].HsmId'); do
	delete_hsm "$cluster" "$hsm"
done
for zone in us-east-1a us-east-1b; do
	add_hsm "$cluster" "$zone" >/dev/null
done
note 'The new HSMs have new IP addresses, so the client must be configured again.'
run configure-cli remove-cluster --cluster-id "$cluster" >/dev/null
run configure-cli add-cluster --cluster-id "$cluster" --hsm-ca-cert "$LOCALHSM_CLIENT/etc/customerCA.crt"
expect_equal 'Keys in the original cluster' 'common later precious' "$(key_labels "$cluster" crypto_user)"

step 'Reduce the backup retention period from 90 days to 7 days, and exempt one backup from expiration'
note 'The most recent backup of a cluster is kept even after the retention period ends.'
run api modify-cluster --cluster-id "$cluster" --backup-retention-policy Type=DAYS,Value=7 \
	--query Cluster.BackupRetentionPolicy.Value
keep=$(newest_backup "clusterIds=$cluster")
run api modify-backup-attributes --backup-id "$keep" --never-expires --query Backup.NeverExpires
run localhsm clock advance --by 30d >/dev/null
expect_equal 'Backups older than a week have expired' true "$(localhsm cloudhsmv2 describe-backups \
	--filters "clusterIds=$cluster,neverExpires=false,states=READY" | jq '.Backups | length <= 8')"
expect_equal 'State of the backup that never expires' READY "$(api describe-backups --filters "backupIds=$keep" \
	--query 'Backups[0].BackupState')"

step 'Delete a backup. You have seven days to recover it'
run api delete-backup --backup-id "$keep" --query Backup.BackupState
expect_error PENDING_DELETION localhsm cloudhsmv2 create-cluster --hsm-type hsm2m.medium --mode FIPS \
	--subnet-ids subnet-0000000000000001a --source-backup-id "$keep"
run localhsm clock advance --by 6d >/dev/null
expect_equal 'State of the recovered backup' READY \
	"$(run api restore-backup --backup-id "$keep" --query Backup.BackupState)"
run api delete-backup --backup-id "$keep" --query Backup.BackupState
run localhsm clock advance --by 7d >/dev/null
expect_error 'does not exist' localhsm cloudhsmv2 restore-backup --backup-id "$keep"

report_success
