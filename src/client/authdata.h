/* A signed file of two-factor authentication, after it is read. */
#ifndef LOCALHSM_AUTHDATA_H
#define LOCALHSM_AUTHDATA_H

#include "hsm-user.h"
#include "token-file.h"

struct authdata {
	struct token_proofs proofs;
	struct bytes public_key; /* SubjectPublicKeyInfo; empty for a login */
};

#endif
