/*
 * This file merges the users, keys, and settings of a cluster's HSMs. The merge starts from a copy
 * of one HSM, and then applies the changes that only the other HSMs have.
 */
#include "partition/gather/gather.h"

#include "base/error.h"
#include "partition/private.h"

#include <assert.h>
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

static bool needs_quorum(const struct partition *partition, enum quorum_service service)
{
	return partition->row.quorum[service] >= QUORUM_MIN;
}

unsigned gathering_highest_value(const struct gathering *gathering, enum quorum_service service)
{
	unsigned highest = 0;

	for (size_t i = 0; i < gathering->count; i++) {
		if (gathering->members[i].row.quorum[service] > highest)
			highest = gathering->members[i].row.quorum[service];
	}
	return highest;
}

bool gathering_needs_quorum(const struct gathering *gathering, enum quorum_service service)
{
	return gathering_highest_value(gathering, service) >= QUORUM_MIN;
}

size_t partition_choose_merge_base(const struct partition *members, size_t count)
{
	size_t best = 0, most = 0;

	for (size_t i = 0; i < count; i++) {
		size_t services = 0;

		for (enum quorum_service service = 0; service < QUORUM_VALUES; service++)
			services += needs_quorum(&members[i], service);
		if (services > most) {
			most = services;
			best = i;
		}
	}
	return best;
}

int gathering_has_same_keys(
    const struct partition *members, size_t count, bool *same, struct error *err)
{
	const struct partition *first = members;
	struct key_fingerprint wanted, own;
	int rc = store_key_fingerprint(first->store, first->row.id, &wanted, err);

	*same = true;
	for (size_t i = 1; rc == 0 && *same && i < count; i++) {
		int64_t member = members[i].row.id;
		struct key_ref *refs = NULL;
		size_t n_differing = 0;

		rc = store_key_fingerprint(first->store, member, &own, err);
		if (rc == 0)
			rc = store_key_list_differing(
			    first->store, first->row.id, member, &refs, &n_differing, err);
		*same = own.count == wanted.count && own.sum == wanted.sum && !n_differing;
		free(refs);
	}
	return rc;
}

static int gather_users_and_keys(struct gathering *gathering, struct error *err)
{
	struct audit_words events = {NULL, 0};
	int rc = store_audit_words_of_keys(gathering->into->store, gathering->members[0].row.id,
	    GATHER_KEY_LIFECYCLE, &events, err);

	if (rc == 0)
		rc = gather_deleted_keys(gathering, &events, err);
	if (rc == 0)
		rc = gather_users(gathering, err);
	if (rc == 0)
		rc = gather_keys(gathering, &events, err);
	free(events.items);
	return rc;
}

int partition_gather(const struct partition *members, size_t count, struct partition *into,
    struct bytes *left_out, struct error *err)
{
	struct gathering gathering = {members, count, into, left_out, .log = {members, count}};
	bool same = false;
	int rc;

	if (count < 2)
		return 0;
	rc = gathering_has_same_keys(members, count, &same, err);
	if (rc == 0)
		rc = same ? gather_users(&gathering, err) : gather_users_and_keys(&gathering, err);
	change_log_done(&gathering.log);
	return rc != 0 ? rc : gather_policies(&gathering, err);
}

int partition_find_left_out(
    const struct partition *members, size_t count, struct bytes *left_out, struct error *err)
{
	struct partition first = members[0];
	struct gathering gathering = {
	    members, count, &first, left_out, .is_dry_run = true, .log = {members, count}};
	int rc = gather_users(&gathering, err);

	change_log_done(&gathering.log);
	return rc;
}
