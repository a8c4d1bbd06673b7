/* A signed file of two-factor authentication, after it is read. */
#ifndef LOCALHSM_CLIENT_SDK3_AUTHDATA_H
#define LOCALHSM_CLIENT_SDK3_AUTHDATA_H

#include "client/quorum/token-file.h"
#include "localhsm/hsm-user.h"

struct authdata {
	struct token_proofs proofs;
	struct bytes public_key; /* SubjectPublicKeyInfo; empty for a login */
};

#endif
