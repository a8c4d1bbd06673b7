/* Token keys that one HSM of a cluster lacks come from another, without a client. */
#include "base/error.h"
#include "partition/gather/gather.h"
#include "partition/private.h"
#include "store/rows/audit.h"

#include <stdlib.h>

int partition_people_are_known(const struct partition *from, const struct partition *to,
    uint64_t handle, bool *known, struct error *err)
{
	struct key_object key;
	int rc = partition_token_key_load(from, handle, &key, err);

	*known = false;
	if (rc != 0)
		return rc;
	rc = partition_check_people(to, &key, ERR_OWNER_MISSING, ERR_SHAREE_MISSING, err);
	*known = rc == 0;
	if (rc == ERR_OWNER_MISSING || rc == ERR_SHAREE_MISSING) {
		error_clear(err);
		rc = 0;
	}
	key_object_done(&key);
	return rc;
}

/*
 * A key whose people are not on the other HSM stays away from it, or it would be theirs who come to
 * the names next; so does one that an HSM of the cluster was told to delete.
 */
int partition_keys_to_synchronise(const struct partition *from, const struct partition *to,
    struct key_ref **refs, size_t *count, struct error *err)
{
	struct audit_words words = {NULL, 0};
	struct key_ref *missing = NULL;
	size_t n_missing = 0;
	int rc = store_key_missing(to->store, from->row.id, to->row.id, &missing, &n_missing, err);

	*count = 0;
	if (rc == 0 && n_missing > 0)
		rc = store_audit_words_of_keys(to->store, to->row.id,
		    AUDIT_KEY_ARRIVALS | AUDIT_BIT(AUDIT_TOMBSTONE_OBJECT), &words, err);
	for (size_t i = 0; rc == 0 && i < n_missing; i++) {
		bool comes = false;

		if (!gathering_was_deleted(&words, NULL, missing[i].handle))
			rc = partition_people_are_known(from, to, missing[i].handle, &comes, err);
		if (comes)
			missing[(*count)++] = missing[i];
	}
	free(words.items);
	if (rc == 0)
		*refs = missing;
	else
		free(missing);
	return rc;
}

int partition_synchronise(
    const struct partition *from, struct partition *to, size_t *copied, struct error *err)
{
	struct key_ref *refs = NULL;
	size_t count = 0;
	int rc = partition_keys_to_synchronise(from, to, &refs, &count, err);

	*copied = 0;
	for (size_t i = 0; rc == 0 && i < count; i++) {
		rc = store_key_copy(to->store, from->row.id, to->row.id, refs[i].handle, err);
		*copied += rc == 0;
	}
	free(refs);
	return rc;
}
