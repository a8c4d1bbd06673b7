#!/usr/bin/env bash
# This example migrates a cluster from hsm1.medium to hsm2m.medium in place. AWS replaces the HSMs one at a time, and
# keeps their IP addresses. You can't change users or token keys during the migration. You can roll back within 24
# hours after the migration starts.
#
# The example is based on the customer-triggered migration in the AWS blog post "How to manage migration of hsm1.medium
# CloudHSM clusters to hsm2m.medium", and on "Migrating from hsm1.medium to hsm2m.medium" in the AWS CloudHSM User
# Guide.
#
# usage: in-place.sh
#
# localhsm, cloudhsm-cli, configure-cli, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

limited_write_error='Operation not permitted in limited write mode'

migrate() {
	run api modify-cluster --cluster-id "$cluster" --hsm-type "$1" --query Cluster.State
}

hsm_types() {
	api describe-clusters --filters "clusterIds=$cluster" --query 'Clusters[0].Hsms[].HsmType'
}

advance_clock() {
	run localhsm clock advance --by "$1" >/dev/null
}

step 'Create a cluster with two hsm1.medium HSMs, and turn on realistic delays'
run localhsm set password-cost fast >/dev/null
cluster=$(cluster_up --hsm-type hsm1.medium)
create_users "$cluster" crypto_user
create_aes_key "$cluster" crypto_user before
addresses=$(api describe-clusters --query 'Clusters[0].Hsms[].EniIp')
run localhsm set lag realistic >/dev/null
run localhsm clock set --time 2026-12-01T09:00:00Z >/dev/null

step 'Start the migration'
expect_equal 'Cluster state' MODIFY_IN_PROGRESS "$(migrate hsm2m.medium)"
expect_equal 'Rollback deadline' 2026-12-02T09:00 "$(localhsm cloudhsmv2 describe-clusters \
	--query 'Clusters[0].HsmTypeRollbackExpiration' | jq -r '.[:16]')"
expect_error 'MODIFY_IN_PROGRESS' localhsm cloudhsmv2 create-hsm --cluster-id "$cluster" \
	--availability-zone us-east-1c

step 'Confirm that the cluster is in limited-write mode, which blocks changes to users, token keys, and policies'
expect_error "$limited_write_error" as crypto-user crypto_user cloudhsm-cli key generate-symmetric aes \
	--label meanwhile --key-length-bytes 32
expect_error "$limited_write_error" as crypto-user crypto_user cloudhsm-cli key delete --filter attr.label=before
expect_error "$limited_write_error" as crypto-user crypto_user cloudhsm-cli key set-attribute \
	--filter attr.label=before --name decrypt --value true
expect_error "$limited_write_error" as admin admin cloudhsm-cli user create --username late --role crypto-user \
	--password 'Passw0rd!'
expect_error "$limited_write_error" as admin admin cloudhsm-cli user delete --username crypto_user --role crypto-user
expect_error "$limited_write_error" as admin admin cloudhsm-cli user change-password --username crypto_user \
	--role crypto-user --password 'An0ther-pass!'
expect_error "$limited_write_error" as admin admin cloudhsm-cli quorum token-sign set-quorum-value --service user \
	--value 2

step 'Confirm that you can still list keys and create session keys'
expect_equal 'Keys in the cluster' before "$(key_labels "$cluster" crypto_user)"
run as crypto-user crypto_user cloudhsm-cli key generate-symmetric aes --label passing \
	--key-length-bytes 32 --session | jq -r .error_code >&2

step 'Wait while AWS replaces the HSMs. Each HSM takes half an hour, and keeps its IP address'
advance_clock 30m
expect_equal 'HSM types' 'hsm2m.medium	hsm1.medium' "$(hsm_types | tr '\t' '\n' | sort -r | paste -s)"
expect_error "$limited_write_error" as crypto-user crypto_user cloudhsm-cli key generate-symmetric aes \
	--label meanwhile --key-length-bytes 32
advance_clock 30m
expect_equal 'HSM types' 'hsm2m.medium	hsm2m.medium' "$(hsm_types)"
expect_equal 'Cluster state' ACTIVE "$(state_of "$cluster")"
expect_equal 'HSM IP addresses' "$(tr '\t' '\n' <<<"$addresses" | sort | paste -s)" \
	"$(api describe-clusters --query 'Clusters[0].Hsms[].EniIp' | tr '\t' '\n' | sort | paste -s)"

step 'Create a key, now that the migration has finished'
create_aes_key "$cluster" crypto_user later
expect_equal 'Keys in the cluster' 'before later' "$(key_labels "$cluster" crypto_user)"

step 'Roll back one minute before the 24-hour deadline. The rollback discards the new key'
advance_clock 22h59m
expect_equal 'Cluster state' ROLLBACK_IN_PROGRESS "$(migrate hsm1.medium)"
expect_error "$limited_write_error" as crypto-user crypto_user cloudhsm-cli key generate-symmetric aes \
	--label meanwhile --key-length-bytes 32
advance_clock 1h
expect_equal 'Cluster state' ACTIVE "$(state_of "$cluster")"
expect_equal 'HSM types' 'hsm1.medium	hsm1.medium' "$(hsm_types)"
expect_equal 'Keys in the cluster' before "$(key_labels "$cluster" crypto_user)"

step 'Migrate again, and try to roll back one minute after the deadline. AWS rejects the request'
expect_equal 'Cluster state' MODIFY_IN_PROGRESS "$(migrate hsm2m.medium)"
advance_clock 24h1m
expect_equal 'Cluster state' ACTIVE "$(state_of "$cluster")"
expect_error 'more than 24 hours ago' localhsm cloudhsmv2 modify-cluster --cluster-id "$cluster" \
	--hsm-type hsm1.medium
expect_equal 'HSM types' 'hsm2m.medium	hsm2m.medium' "$(hsm_types)"

report_success
