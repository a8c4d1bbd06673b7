#!/usr/bin/env bash
# This example sets up quorum authentication for user management. Two admins each register a public key, and the
# cluster is set to require two approvals. Both admins then sign a token that allows one user to be created.
#
# The example is based on "Manage quorum authentication (M of N access control) using CloudHSM CLI" in the AWS CloudHSM
# User Guide.
#
# usage: quorum.sh
#
# localhsm, cloudhsm-cli, openssl, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/quorum-session.sh
. "$(dirname -- "$0")/quorum-session.sh"

step 'Create a cluster, and open an interactive session. A quorum token is valid only in the session that generated it'
run localhsm set password-cost fast >/dev/null
cluster=$(cluster_up --hsms 2)
hsm_open --cluster-id "$cluster"

step 'Create a second admin'
hsm_run login --username admin --role admin --password 'Passw0rd!'
hsm_run user create --username officer --role admin --password 'Passw0rd!'
hsm_run logout

step 'Register a public key for each admin'
register officer admin
register admin admin

step 'Require two approvals for every user management operation'
hsm_run login --username admin --role admin --password 'Passw0rd!'
hsm_run quorum token-sign set-quorum-value --service user --value 2
hsm_expect_error 'Quorum approval is required for this operation' \
	user create --username carol --role crypto-user --password 'Passw0rd!'

step 'Generate a token, and have each admin sign it with their own private key'
hsm_run quorum token-sign generate --service user --token carol.token
sign_token admin.key carol.token admin admin
hsm_expect_error 'Too few quorum approvals: currently 1 approvals, but 2 approvals required' \
	user create --username carol --role crypto-user --password 'Passw0rd!' --approval carol.token
sign_token officer.key carol.token officer admin

step 'Create the user with both signatures. The token cannot be used a second time'
hsm_run user create --username carol --role crypto-user --password 'Passw0rd!' --approval carol.token
hsm_expect_error 'Invalid username-signature pair for quorum authorization' \
	user create --username dave --role crypto-user --password 'Passw0rd!' --approval carol.token
expect_equal 'Role of user carol' crypto-user \
	"$(cloudhsm-cli user list | jq -r '.data.users[] | select(.username == "carol").role')"
# Check that no HSM created the user dave. An HSM that had missed the new quorum value would create the user even though
# the command failed.
expect_equal 'Number of users named dave' 0 \
	"$(cloudhsm-cli user list | jq '[.data.users[] | select(.username == "dave")] | length')"

step 'Check that the audit log of each HSM records the new user'
expect_equal 'Number of audit log events about carol' 2 "$(run localhsm audit-log --cluster-id "$cluster" |
	jq -r '.data.events[].message' | grep -c '^User Name : carol$')"

report_success
