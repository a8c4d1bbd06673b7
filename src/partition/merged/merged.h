/*
 * This header declares functions that list the users and keys of several HSMs together, and that
 * mark the entries that differ between HSMs.
 *
 * Open each HSM's partition first, and call these functions within the same transaction. They only
 * read the HSMs. The HSM indexes in a result refer to the 'hsms' array that the caller passed.
 */
#ifndef LOCALHSM_PARTITION_MERGED_MERGED_H
#define LOCALHSM_PARTITION_MERGED_MERGED_H

#include "partition/partition.h"

/* A user, combined across all HSMs of a cluster. */
struct merged_user {
	struct user_row row; /* The user's record on the first HSM that has the user. */
	size_t first;        /* Index of the first HSM that has the user. */
	size_t holders;
	/* A conflicting role on another HSM, or ROLE_NONE if all roles match. */
	enum user_role other_role;
	bool differs; /* True if the user's record differs between the HSMs that have it. */
	bool lock_differs, registration_differs;
};

struct merged_users {
	struct merged_user *users; /* Sorted by name. */
	size_t count;
};
/*
 * Lists the users of all given HSMs, except the appliance user. 'merged' must be zero-initialized.
 * Call merged_users_done() to wipe and free it, even on failure.
 */
MUST_CHECK int merged_users_list(
    const struct partition *hsms, size_t n_hsms, struct merged_users *merged, struct error *err);
void merged_users_done(struct merged_users *merged);

/* Returns true if both users have the same registered public key, or if neither has one. */
bool partition_user_same_key(const struct user_row *a, const struct user_row *b);
/* Returns true if both users have the same public key and the same MFA and quorum settings. */
bool partition_user_same_registration(const struct user_row *a, const struct user_row *b);

/* A key, combined across all HSMs of a cluster. */
struct merged_key {
	uint64_t handle; /* Must be first, so that compare_references() can sort this struct. */
	int64_t version; /* The key's version on the first HSM that has the key. */
	size_t first;    /* Index of the first HSM that has the key. */
	size_t newest;   /* Index of the HSM that has the newest version of the key. */
	size_t holders;
	bool differs; /* True if the key differs between the HSMs that have it. */
};

struct merged_keys {
	struct merged_key *keys; /* Sorted by handle. */
	size_t count;
};
/*
 * Lists the token keys of all given HSMs. 'merged' must be zero-initialized. The caller frees
 * merged->keys, even on failure.
 */
MUST_CHECK int merged_keys_list(
    const struct partition *hsms, size_t n_hsms, struct merged_keys *merged, struct error *err);

#endif
