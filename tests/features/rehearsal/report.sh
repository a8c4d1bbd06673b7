#!/usr/bin/env bash
# Performs a blue/green migration for report.py. It clones the blue cluster from a backup, replicates a newer key to the
# green clone, and deletes the keys from blue. Commands that are meant to fail are appended to the file 'refused'.
#
# usage: report.sh BLUE      (localhsm, cloudhsm-cli and configure-cli on the PATH)
set -euo pipefail

blue=$1
export AWS_DEFAULT_REGION=eu-west-1 CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN='user1:Passw0rd!'
export DESTINATION_CLOUDHSM_ROLE=$CLOUDHSM_ROLE DESTINATION_CLOUDHSM_PIN=$CLOUDHSM_PIN

refused() {
	if "$@" >answer 2>&1; then
		echo "not refused: $*" >&2
		exit 1
	fi
	echo "$*" >>refused
}

# Trigger a backup by adding and deleting an HSM.
hsm=$(localhsm cloudhsmv2 create-hsm --cluster-id "$blue" --availability-zone eu-west-1a --query Hsm.HsmId \
	--output text)
localhsm cloudhsmv2 delete-hsm --cluster-id "$blue" --hsm-id "$hsm" >answer
backup=$(localhsm cloudhsmv2 describe-backups --filters "clusterIds=$blue,states=READY" \
	--query 'max_by(Backups,&CreateTimestamp).BackupId' --output text)
green=$(localhsm up --hsm-type hsm2m.medium --source-backup-id "$backup" | jq -r '.data."cluster-id"')

# Simulate applications that keep using the blue cluster after the backup.
cloudhsm-cli key generate-symmetric aes --cluster-id "$blue" --label 'late <b>|&' --key-length-bytes 32 >answer
refused cloudhsm-cli key generate-symmetric aes --cluster-id "$blue" --label odd --key-length-bytes 33
refused cloudhsm-cli key delete --cluster-id "$green" --filter attr.label=nobody
cloudhsm-cli key replicate --filter 'attr.label=late <b>|&' --source-cluster-id "$blue" \
	--destination-cluster-id "$green" >answer
refused cloudhsm-cli key replicate --filter attr.label=nobody --source-cluster-id "$blue" \
	--destination-cluster-id "$green"

# Each user deletes their keys from the blue cluster in one session.
for number in $(seq 40); do
	export CLOUDHSM_PIN="user$number:Passw0rd!"
	references=$(cloudhsm-cli key list --cluster-id "$blue" --max-items 1000 |
		jq -r '.data.matched_keys[]."key-reference"')
	{
		echo "login --username user$number --role crypto-user --password Passw0rd!"
		for reference in $references; do
			echo "key delete --filter key-reference=$reference"
		done
	} >lines
	cloudhsm-cli interactive --cluster-id "$blue" <lines >answer
done
echo "$green" >green
