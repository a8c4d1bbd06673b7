/*
 * Any HSM can have missed changes while it was unreachable. If only some HSMs of a cluster have a
 * user or a key, the audit logs therefore decide whether the item is new or was deleted.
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

/*
 * Returns true if the most recent audit event about the user or key is a deletion. The audit logs
 * of all of the cluster's HSMs are searched, including those of deleted HSMs. To search for a key,
 * pass NULL as 'username'.
 */
bool gathering_was_deleted(const struct audit_words *events, const char *username, uint64_t handle);

/*
 * Sets *is_everywhere if every HSM in the cluster of 'partition' has the user or key. For a key,
 * pass NULL as 'username'.
 *
 * If some HSM lacks an item, that HSM might have deleted it. A replication of the item must then be
 * logged even on an HSM that already has it, or the deletion would remain the most recent event.
 */
MUST_CHECK int gathering_is_everywhere(const struct partition *partition, const char *username,
    uint64_t handle, bool *is_everywhere, struct error *err);

#endif
