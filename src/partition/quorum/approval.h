/*
 * This header defines a quorum approval, which consists of a token and the approvers' signatures.
 */
#ifndef LOCALHSM_PARTITION_QUORUM_APPROVAL_H
#define LOCALHSM_PARTITION_QUORUM_APPROVAL_H

#include "base/bytes.h"
#include "localhsm/user.h"

#include <stddef.h>

struct approval_signature {
	char username[USERNAME_MAX + 1];
	enum user_role role; /* ROLE_NONE if the token file doesn't specify a role. */
	struct bytes signature;
};

/* A quorum approval, which the client reads from a signed token file. */
struct quorum_approval {
	/* The signed data, which is the concatenated token records of all HSMs. */
	struct bytes data;
	struct approval_signature *signatures;
	size_t n_signatures;
	/*
	 * True for a Client SDK 3 quorum token. The HSMs have already verified the signatures of
	 * such a token. See held-token.h.
	 */
	bool is_held;
};

#endif
