/*
 * This header declares the in-memory table of one login's session keys on one HSM. The keys are
 * indexed by handle, label, and ID.
 */
#ifndef LOCALHSM_PARTITION_KEY_SESSION_KEYS_H
#define LOCALHSM_PARTITION_KEY_SESSION_KEYS_H

#include "base/attributes.h"
#include "base/hash-table.h"
#include "partition/key/object.h"
#include "store/rows/partition.h"

enum session_key_index {
	SESSION_KEY_HANDLE,
	SESSION_KEY_LABEL,
	SESSION_KEY_ID,
	SESSION_KEY_INDEXES
};

/* A zero-initialized table is empty. The struct can be moved to another address. */
struct session_keys {
	struct hash_table indexes[SESSION_KEY_INDEXES];
	struct key_counts counts; /* Only 'total' and 'asymmetric' are maintained. */
	/* The allocation of the most recently removed key, kept for reuse. Can be NULL. */
	struct session_key *spare;
};

/* Wipes and frees all keys. */
void session_keys_done(struct session_keys *keys);
/* Adds a copy of the key. */
MUST_CHECK int session_keys_add(
    struct session_keys *keys, const struct key_object *key, struct error *err);
/* Returns the key with this handle, or NULL if there is none. */
const struct key_object *session_keys_get(const struct session_keys *keys, uint64_t handle);
/* Removes and wipes a key. Does nothing if there is no such key. */
void session_keys_remove(struct session_keys *keys, uint64_t handle);
/*
 * Moves *key into the table, replacing the key with the same handle. The key being replaced must
 * either be in the table or be the last key that was removed. This function never allocates memory,
 * so it can safely be used to undo a change.
 */
void session_keys_replace(struct session_keys *keys, struct key_object *key);

/*
 * Iterates over the keys that might match the query's handle, label, or ID, in no particular order.
 * Pass NULL as 'key' to get the first key. Returns NULL after the last key. The caller must check
 * each key, because hashes can collide. If the query has no handle, label, or ID, all keys are
 * returned.
 */
const struct key_object *session_keys_next(
    const struct session_keys *keys, const struct key_query *query, const struct key_object *key);

#endif
