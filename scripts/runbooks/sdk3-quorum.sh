#!/usr/bin/env bash
# Two of three crypto officers must approve each change of users, with cloudhsm_mgmt_util.
#
# Based on AWS's user guide for Client SDK 3: quorum authentication for crypto officers.
#
# usage: sdk3-quorum.sh        (all programs of localhsm on the PATH)
# shellcheck source=scripts/runbooks/sdk3.sh
. "$(dirname -- "$0")/sdk3.sh"

step 'Each officer registers a public key'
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

step 'With an M value of 2, one officer cannot create a user'
cmu CO officer1 'setMValue 3 2' y 'getMValue 3' | grep -F ': [2]' >&2
refused RET_MXN_AUTH_FAILED cmu CO officer1 'createUser CU user1 Passw0rd!' y A

step 'The officer gets a token, and two officers sign it'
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

step 'The token serves that officer, once'
refused RET_MXN_AUTH_FAILED cmu CO officer2 'createUser CU user1 Passw0rd!' y A
cmu CO officer1 'createUser CU user1 Passw0rd!' y >/dev/null
same 'HSMs that have user1' 2 "$(cmu CO officer1 listUsers | grep -c user1)"
refused RET_MXN_AUTH_FAILED cmu CO officer1 'deleteUser CU user1' I I
