/* The session keys of one login on one HSM, indexed by handle, label and id. */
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

/* Empty if it is of zeros. It may be moved. */
struct session_keys {
	struct hash_table indexes[SESSION_KEY_INDEXES];
	struct key_counts counts;  /* total and asymmetric */
	struct session_key *spare; /* the memory of the key that was removed last, or NULL */
};

/* Wipes the keys. */
void session_keys_done(struct session_keys *keys);
/* Adds a copy. */
MUST_CHECK int session_keys_add(
    struct session_keys *keys, const struct key_object *key, struct error *err);
/* NULL if there is none. */
const struct key_object *session_keys_get(const struct session_keys *keys, uint64_t handle);
/* Does nothing if there is no such key. */
void session_keys_remove(struct session_keys *keys, uint64_t handle);
/*
 * Moves *key into the place of the key with its handle, which is there or was the last to be
 * removed. That takes no memory, so it can undo a change.
 */
void session_keys_replace(struct session_keys *keys, struct key_object *key);

/*
 * The keys that may have the handle, the label or the id of the query, in any order: the first if
 * key is NULL, and NULL after the last. The caller checks each. Without any of the three, all keys.
 */
const struct key_object *session_keys_next(
    const struct session_keys *keys, const struct key_query *query, const struct key_object *key);

#endif
