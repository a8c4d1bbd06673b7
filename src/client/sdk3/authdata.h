/* This header defines the parsed contents of a signed MFA file for Client SDK 3. */
#ifndef LOCALHSM_CLIENT_SDK3_AUTHDATA_H
#define LOCALHSM_CLIENT_SDK3_AUTHDATA_H

#include "client/quorum/token-file.h"
#include "localhsm/hsm-user.h"

struct authdata {
	struct token_proofs proofs;
	/* A SubjectPublicKeyInfo. Empty if the file is only used to log in. */
	struct bytes public_key;
};

#endif
