/*
 * This header declares the steps that merge the contents of a cluster's HSMs into a backup or a new
 * HSM. Any HSM can have missed changes while it was unreachable, so the audit logs decide which HSM
 * has the best version of each item.
 */
#ifndef LOCALHSM_PARTITION_GATHER_GATHER_H
#define LOCALHSM_PARTITION_GATHER_GATHER_H

#include "partition/gather/changes.h"
#include "partition/partition.h"
#include "store/rows/audit.h"

/* The audit events that can leave a user inconsistent between HSMs. */
#define GATHER_USER_CHANGES                                                                        \
	(AUDIT_BIT(AUDIT_CREATE_USER) | AUDIT_BIT(AUDIT_CREATE_CO) |                               \
	    AUDIT_BIT(AUDIT_DELETE_USER) | AUDIT_BIT(AUDIT_CHANGE_PSWD) |                          \
	    AUDIT_BIT(AUDIT_REGISTER_PUBLIC_KEY) | AUDIT_BIT(AUDIT_REGISTER_MFA) |                 \
	    AUDIT_BIT(AUDIT_DEREGISTER_MFA))
/* The audit events that add or delete a token key. */
#define GATHER_KEY_LIFECYCLE (AUDIT_KEY_ARRIVALS | AUDIT_BIT(AUDIT_TOMBSTONE_OBJECT))

struct gathering {
	/*
	 * 'members' are the HSMs whose data is merged. The result goes to 'into', which starts as a
	 * copy of the first HSM.
	 */
	const struct partition *members;
	size_t count;
	struct partition *into;
	/*
	 * Receives the names of the users that couldn't be merged, separated by commas. Can be
	 * NULL.
	 */
	struct bytes *left_out;
	/*
	 * If true, gather_users() only simulates the merge and writes nothing. 'into' then points
	 * to the first HSM instead of a copy.
	 */
	bool is_dry_run;
	struct change_log log;
};

/*
 * Returns true if the most recent audit event about the user or key is a deletion. The audit logs
 * of all of the cluster's HSMs are searched, including those of deleted HSMs. To search for a key,
 * pass NULL as 'username'.
 */
bool gathering_was_deleted(const struct audit_words *events, const char *username, uint64_t handle);

/* Returns the highest quorum value that any of the HSMs has for the service. */
unsigned gathering_highest_value(const struct gathering *gathering, enum quorum_service service);
/* Returns true if any of the HSMs requires quorum approval for the service. */
bool gathering_needs_quorum(const struct gathering *gathering, enum quorum_service service);

/*
 * Sets *same if all HSMs have the same versions of the same keys. In that case, the caller can skip
 * reading the audit logs.
 */
MUST_CHECK int gathering_has_same_keys(
    const struct partition *members, size_t count, bool *same, struct error *err);
bool gathering_has_anchor(const struct anchor_row *anchors, size_t count, const char *certificate);
/*
 * Sets *best to the index of the HSM in 'holders' that has the best version of a key. A version in
 * which an attribute has been changed irreversibly is always preferred.
 */
MUST_CHECK int gathering_choose_key(struct change_log *log, const struct audit_words *events,
    uint64_t handle, uint32_t holders, size_t *best, struct error *err);

/* Merges the users of all HSMs into gathering->into. */
MUST_CHECK int gather_users(struct gathering *gathering, struct error *err);
/*
 * Removes from the merged result the keys that were deleted on another HSM. Call this function
 * before gather_users(), which can't remove a user who still owns keys.
 */
MUST_CHECK int gather_deleted_keys(
    struct gathering *gathering, const struct audit_words *events, struct error *err);
/* Merges the keys. Call this function after gather_users(). */
MUST_CHECK int gather_keys(
    struct gathering *gathering, const struct audit_words *events, struct error *err);
/*
 * Merges the quorum values, the trust anchors, and the mutual TLS enforcement level. Call this
 * function after gather_users().
 */
MUST_CHECK int gather_policies(struct gathering *gathering, struct error *err);

#endif
