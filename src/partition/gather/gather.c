/* This file finds out whether a user or a key was deleted on some HSM of a cluster. */
#include "partition/gather/gather.h"

#include "store/rows/estate.h"

#include <stdlib.h>
#include <string.h>

static_assert(AUDIT_OPCODES <= 64, "AUDIT_BIT() needs one bit for each opcode");

static int compare(const struct audit_word *event, const char *username, uint64_t handle)
{
	if (username)
		return strcmp(event->username, username);
	return (event->handle > handle) - (event->handle < handle);
}

bool gathering_was_deleted(const struct audit_words *events, const char *username, uint64_t handle)
{
	const struct audit_word *last = NULL;
	size_t low = 0, high = events->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (compare(&events->items[middle], username, handle) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < events->count && compare(&events->items[low], username, handle) == 0; low++) {
		if (!last || events->items[low].number > last->number)
			last = &events->items[low];
	}
	return last && last->opcode == (username ? AUDIT_DELETE_USER : AUDIT_TOMBSTONE_OBJECT);
}

static int has_item(struct store *store, int64_t partition, const char *username, uint64_t handle,
    bool *found, struct error *err)
{
	struct user_row user;
	struct key_row key;

	return username ? store_user_get(store, partition, username, &user, found, err)
			: store_key_get(store, partition, handle, &key, found, err);
}

int gathering_is_everywhere(const struct partition *partition, const char *username,
    uint64_t handle, bool *is_everywhere, struct error *err)
{
	struct store *store = partition->store;
	struct hsm_row own, *hsms = NULL;
	size_t count = 0;
	bool found = false;
	int rc = store_hsm_by_partition(store, partition->row.id, &own, &found, err);

	if (rc == 0 && found)
		rc = store_hsm_list(store, own.cluster_id, &hsms, &count, err);
	*is_everywhere = true;
	for (size_t i = 0; rc == 0 && *is_everywhere && i < count; i++) {
		if (hsms[i].partition != 0)
			rc = has_item(
			    store, hsms[i].partition, username, handle, is_everywhere, err);
	}
	free(hsms);
	return rc;
}
