#!/usr/bin/env bash
# This example uses cloudhsm_mgmt_util to set up quorum authentication. Two of three crypto officers (COs) must then
# approve each change to the cluster's users.
#
# The example is based on "Using Quorum Authentication for Crypto Officers" in the AWS CloudHSM User Guide for Client
# SDK 3.
#
# usage: sdk3-quorum.sh
#
# localhsm's programs, openssl, and jq must be on the PATH.
# shellcheck source=scripts/runbooks/sdk3.sh
. "$(dirname -- "$0")/sdk3.sh"

step 'Create three crypto officers, and register a public key for each one'
sdk3_up application
for officer in officer1 officer2 officer3; do
	cmu CO admin "createUser CO $officer Passw0rd!" y >/dev/null
	run openssl genrsa -out "$officer.key" 2048
	run openssl pkey -in "$officer.key" -pubout -out "$officer.pub"
	run openssl rand -out registration 32
	run openssl dgst -sha256 -sign "$officer.key" -out registration.sig registration
	cmu CO "$officer" "registerQuorumPubKey CO $officer registration registration.sig $officer.pub" y |
		grep 'registerQuorumPubKey success' >&2
done

step 'Set the quorum value (M) for user management to 2. A single officer can then no longer create a user'
cmu CO officer1 'setMValue 3 2' y 'getMValue 3' | grep -F ': [2]' >&2
expect_error RET_MXN_AUTH_FAILED cmu CO officer1 'createUser CU user1 Passw0rd!' y A

step 'Request a token as officer1, and have two officers sign it'
cmu CO officer1 'getToken 3 officer1 officer1.token' | grep 'getToken success' >&2
run openssl dgst -sha256 -sign officer1.key -out officer1.token.sig1 officer1.token
run openssl dgst -sha256 -sign officer2.key -out officer1.token.sig2 officer1.token
cat >approval.txt <<END
Multi Token File Path = officer1.token;
Token File Path = ;
Number of Approvals = 2;

Approver Type = 2; # 2 for CO, 1 for CU
Approver Name = officer1;
Approval File = officer1.token.sig1;

Approver Type = 2;
Approver Name = officer2;
Approval File = officer1.token.sig2;
END
cmu CO officer1 'approveToken approval.txt' listTokens | grep 'Current num of approvals : 2' >&2

step 'Use the token to create a user. Only officer1 can use the token, and only once'
expect_error RET_MXN_AUTH_FAILED cmu CO officer2 'createUser CU user1 Passw0rd!' y A
cmu CO officer1 'createUser CU user1 Passw0rd!' y >/dev/null
expect_equal 'Number of HSMs that have user1' 2 "$(cmu CO officer1 listUsers | grep -c user1)"
expect_error RET_MXN_AUTH_FAILED cmu CO officer1 'deleteUser CU user1' I I

report_success
