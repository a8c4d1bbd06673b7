/*
 * This file merges the keys of a cluster's HSMs. Each key is taken from the HSM that changed it
 * last.
 */
#include "partition/gather/gather.h"

#include "base/error.h"
#include "partition/private.h"

#include <stdlib.h>

int gather_deleted_keys(
    struct gathering *gathering, const struct audit_words *events, struct error *err)
{
	const struct partition *into = gathering->into;
	int rc = 0;

	for (size_t i = 1; rc == 0 && i < gathering->count; i++) {
		struct key_ref *refs = NULL;
		size_t count = 0;

		rc = store_key_missing(
		    into->store, into->row.id, gathering->members[i].row.id, &refs, &count, err);
		for (size_t j = 0; rc == 0 && j < count; j++) {
			if (gathering_was_deleted(events, NULL, refs[j].handle))
				rc = store_key_remove(
				    into->store, into->row.id, refs[j].handle, err);
		}
		free(refs);
	}
	return rc;
}

/*
 * Copies a key to the HSM 'into', replacing any key with the same handle. Does nothing if that HSM
 * is missing the key's owner or any user that the key is shared with.
 */
static int copy_key(
    const struct partition *from, const struct partition *into, uint64_t handle, struct error *err)
{
	struct key_row existing;
	bool has_users = false, found = false;
	int rc = partition_people_are_known(from, into, handle, &has_users, err);

	if (rc != 0 || !has_users)
		return rc;
	rc = store_key_get(into->store, into->row.id, handle, &existing, &found, err);
	if (rc == 0 && found)
		rc = store_key_remove(into->store, into->row.id, handle, err);
	return rc != 0 ? rc : store_key_copy(into->store, from->row.id, into->row.id, handle, err);
}

static int copy_missing(const struct gathering *gathering, const struct partition *from,
    const struct audit_words *events, struct error *err)
{
	struct key_ref *refs = NULL;
	size_t count = 0;
	int rc = store_key_missing(
	    from->store, from->row.id, gathering->into->row.id, &refs, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (!gathering_was_deleted(events, NULL, refs[i].handle))
			rc = copy_key(from, gathering->into, refs[i].handle, err);
	}
	free(refs);
	return rc;
}

/*
 * Copies the most recently changed version of a key. If no audit log mentions the key, the current
 * version is kept.
 */
static int copy_newest(const struct gathering *gathering, uint64_t handle,
    const struct audit_words *events, struct error *err)
{
	const struct partition *best = NULL;
	int64_t last = 0;

	for (size_t i = 0; i < gathering->count; i++) {
		const struct partition *member = &gathering->members[i];
		int opcode = 0;
		int64_t number =
		    gathering_last_event(events, NULL, handle, member->row.id, &opcode);

		if (number <= last || opcode == AUDIT_TOMBSTONE_OBJECT)
			continue;
		last = number;
		best = member;
	}
	return best ? copy_key(best, gathering->into, handle, err) : 0;
}

int gather_keys(struct gathering *gathering, const struct audit_words *events, struct error *err)
{
	const struct partition *into = gathering->into;
	int rc = 0;

	for (size_t i = 1; rc == 0 && i < gathering->count; i++) {
		struct key_ref *refs = NULL;
		size_t count = 0;

		rc = copy_missing(gathering, &gathering->members[i], events, err);
		if (rc == 0)
			rc = store_key_list_differing(into->store, gathering->members[i].row.id,
			    into->row.id, &refs, &count, err);
		for (size_t j = 0; rc == 0 && j < count; j++)
			rc = copy_newest(gathering, refs[j].handle, events, err);
		free(refs);
	}
	return rc;
}
