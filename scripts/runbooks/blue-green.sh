#!/usr/bin/env bash
# This example migrates from hsm1.medium to hsm2m.medium with a blue/green deployment. It creates the new (green)
# cluster from a backup of the old (blue) cluster. While applications move to the green cluster, keys are replicated
# in both directions, so that you can still roll back.
#
# The example is based on the AWS blog post "How to migrate your AWS CloudHSM cluster from hsm1 to hsm2m". It follows
# the sections on high availability (approach 2, with one client for both clusters), key replication, and rollback.
#
# usage: blue-green.sh
#
# localhsm, cloudhsm-cli, configure-cli, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

step 'Create the blue cluster with two hsm1.medium HSMs, and add users and a key'
run localhsm set password-cost fast >/dev/null
blue=$(cluster_up --hsm-type hsm1.medium)
user_on "$blue" crypto_user auditor
aes_on "$blue" crypto_user example-aes-1 --share-crypto-users auditor
same 'Keys in the blue cluster' 'example-aes-1' "$(labels_on "$blue" crypto_user)"

step 'Add and delete an HSM to trigger a new backup, because the latest automatic backup can be a day old'
zone=$(api describe-clusters --filters "clusterIds=$blue" --query 'Clusters[0].Hsms[0].AvailabilityZone')
extra=$(run api create-hsm --cluster-id "$blue" --availability-zone "$zone" --query Hsm.HsmId)
run api delete-hsm --cluster-id "$blue" --hsm-id "$extra" >/dev/null
backup=$(api describe-backups --filters "clusterIds=$blue,states=READY" \
	--query 'sort_by(Backups,&CreateTimestamp)[-1].BackupId')
note "The newest backup is $backup."

step 'Create the green cluster from the backup. Use the same subnets and number of HSMs as the blue cluster'
subnets=$(api describe-clusters --filters "clusterIds=$blue" --query 'values(Clusters[0].SubnetMapping)')
refused 'cannot be in NON_FIPS mode' localhsm cloudhsmv2 create-cluster --hsm-type hsm2m.medium \
	--mode NON_FIPS --source-backup-id "$backup" --subnet-ids "${subnets%%	*}"
# $subnets is unquoted so that each subnet ID becomes a separate argument.
# shellcheck disable=SC2086
green=$(run api create-cluster --hsm-type hsm2m.medium --mode FIPS --source-backup-id "$backup" \
	--subnet-ids $subnets --query Cluster.ClusterId)
zones=$(api describe-clusters --filters "clusterIds=$blue" --query 'Clusters[0].Hsms[].AvailabilityZone')
for zone in $zones; do
	run api create-hsm --cluster-id "$green" --availability-zone "$zone" --query Hsm.State >/dev/null
done
same 'State of the green cluster' ACTIVE "$(state_of "$green")"
same 'Number of HSMs in the green cluster' 2 "$(api describe-clusters --filters "clusterIds=$green" \
	--query 'length(Clusters[0].Hsms)')"

step 'Add the green cluster to the client configuration. Both clusters use the same CA certificate'
run configure-cli add-cluster --cluster-id "$green" \
	--hsm-ca-cert "$LOCALHSM_HOME/client/etc/customerCA.crt"
refused 'Please specify' cloudhsm-cli user list
same 'Keys in the green cluster' 'example-aes-1' "$(labels_on "$green" crypto_user)"

step 'Check that both clusters have the same users and keys, so that either one can serve read-only traffic'
same 'The clusters have the same users and keys' true "$(localhsm compare --source-cluster-id "$blue" \
	--destination-cluster-id "$green" | jq .data.equal)"

step 'Create a key in the blue cluster, and then replicate it to the green cluster'
aes_on "$blue" crypto_user example-aes-2 --share-crypto-users auditor
same 'Keys in the green cluster' 'example-aes-1' "$(labels_on "$green" crypto_user)"
session --cluster-id "$blue" >session.json <<END
login --username crypto_user --role crypto-user --password Passw0rd!
login --username crypto_user --role crypto-user --password Passw0rd! --cluster-id $green
key list --cluster-id $blue
key list --cluster-id $green
key replicate \\
--filter attr.label=example-aes-2 \\
--source-cluster-id $blue \\
--destination-cluster-id $green
quit
END
same 'Error codes of the five commands' '0 0 0 0 0' "$(jq -r .error_code session.json | paste -sd ' ')"
same 'Keys in the green cluster' 'example-aes-1 example-aes-2' "$(labels_on "$green" crypto_user)"

step 'Before you replicate a key, replicate its owner and any users that it is shared with'
user_on "$blue" newcomer
aes_on "$blue" newcomer of-newcomer
refused newcomer on_both admin admin cloudhsm-cli key replicate --filter attr.label=of-newcomer \
	--source-cluster-id "$blue" --destination-cluster-id "$green"
run on_both admin admin cloudhsm-cli user replicate --username newcomer --role crypto-user \
	--source-cluster-id "$blue" --destination-cluster-id "$green" >/dev/null
run on_both admin admin cloudhsm-cli key replicate --filter attr.label=of-newcomer \
	--source-cluster-id "$blue" --destination-cluster-id "$green" | jq -r .data.message >&2

step 'Create a key in the green cluster. Replicate it to the blue cluster, which some applications still use'
aes_on "$green" crypto_user example-aes-3
run on_both crypto-user crypto_user cloudhsm-cli key replicate --filter attr.label=example-aes-3 \
	--source-cluster-id "$green" --destination-cluster-id "$blue" | jq -r .data.message >&2
same 'Keys in the blue cluster' 'example-aes-1 example-aes-2 example-aes-3' "$(labels_on "$blue" crypto_user)"
same 'The clusters have the same users and keys' true "$(localhsm compare --source-cluster-id "$blue" \
	--destination-cluster-id "$green" | jq .data.equal)"

step 'Roll back to the blue cluster. Keys that require hsm2m.medium cannot be replicated to it'
aes_on "$green" crypto_user example-aes-4
as crypto-user crypto_user cloudhsm-cli key set-attribute --cluster-id "$green" \
	--filter attr.label=example-aes-4 --name extractable --value false >/dev/null
refused 'hsm1.medium' on_both crypto-user crypto_user cloudhsm-cli key replicate \
	--filter attr.label=example-aes-4 --source-cluster-id "$green" --destination-cluster-id "$blue"
localhsm compare --source-cluster-id "$blue" --destination-cluster-id "$green" |
	jq -r '.data.differences[] | "   The clusters differ in \(.kind) \(.label). Suggested command: \(.command)"' >&2
note 'Keep the green cluster available until that key is no longer needed. Create new keys only in the blue cluster.'
run as crypto-user crypto_user cloudhsm-cli key delete --cluster-id "$green" \
	--filter attr.label=example-aes-4 >/dev/null
same 'The clusters have the same users and keys' true "$(localhsm compare --source-cluster-id "$blue" \
	--destination-cluster-id "$green" | jq .data.equal)"

step 'Change a key in only one cluster. Replication then fails instead of overwriting the other copy'
as crypto-user crypto_user cloudhsm-cli key set-attribute --cluster-id "$green" \
	--filter attr.label=example-aes-3 --name decrypt --value true >/dev/null
refused 'Key replicate failed on 2 of 2 connections' on_both crypto-user crypto_user cloudhsm-cli key \
	replicate --filter attr.label=example-aes-3 --source-cluster-id "$green" \
	--destination-cluster-id "$blue"
as crypto-user crypto_user cloudhsm-cli key set-attribute --cluster-id "$blue" \
	--filter attr.label=example-aes-3 --name decrypt --value true >/dev/null
same 'The clusters have the same users and keys' true "$(localhsm compare --source-cluster-id "$blue" \
	--destination-cluster-id "$green" | jq .data.equal)"

step 'Finish the migration by deleting the blue cluster. AWS keeps its backups'
for hsm in $(api describe-clusters --filters "clusterIds=$blue" --query 'Clusters[0].Hsms[].HsmId'); do
	run api delete-hsm --cluster-id "$blue" --hsm-id "$hsm" >/dev/null
done
run api delete-cluster --cluster-id "$blue" --query Cluster.State
run configure-cli remove-cluster --cluster-id "$blue" >/dev/null
same 'The blue cluster still has a usable backup' true "$(localhsm cloudhsmv2 describe-backups \
	--filters "clusterIds=$blue,states=READY" | jq '.Backups | length > 0')"
same 'Keys in the green cluster' 'example-aes-1 example-aes-2 example-aes-3' "$(labels_on "$green" crypto_user)"
