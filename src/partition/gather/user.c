/*
 * This file merges the users of a cluster's HSMs. Each user is copied from the HSM that has the
 * best version of that user. A user who was deleted on some HSM is removed.
 *
 * If user management requires quorum approval, admins are merged by majority instead. Otherwise, a
 * single admin could bypass the quorum by creating more admins on an HSM where it was never
 * enabled. If the HSMs have no majority for an admin's record, the first HSM's record is used.
 */
#include "partition/gather/gather.h"

#include "base/bytes.h"
#include "base/error.h"
#include "partition/gather/lack.h"
#include "partition/private.h"

#include <stdlib.h>

struct users {
	struct gathering *gathering;
	bool needs_quorum; /* True if user management requires quorum approval. */
	/* In a dry run, the net number of users that the merge would have added so far. */
	int64_t added;
};

/* The state of one user on one HSM. */
struct user_state {
	bool found;
	struct user_row row;
};

static int read_states(
    const struct users *users, const char *name, struct user_state *states, struct error *err)
{
	const struct gathering *gathering = users->gathering;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < gathering->count; i++) {
		const struct partition *member = &gathering->members[i];

		rc = store_user_get(
		    member->store, member->row.id, name, &states[i].row, &states[i].found, err);
	}
	return rc;
}

static bool agree(const struct user_state *a, const struct user_state *b)
{
	return a->found == b->found && (!a->found || partition_same_user(&a->row, &b->row));
}

/*
 * Returns the version of a user that more than half of the HSMs agree on, or NULL if there is no
 * majority.
 */
static const struct user_state *find_majority(const struct user_state *states, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		size_t same = 0;

		for (size_t j = 0; j < count; j++)
			same += agree(&states[i], &states[j]);
		if (same > count / 2)
			return &states[i];
	}
	return NULL;
}

static bool is_admin(const struct user_state *states, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (states[i].found && states[i].row.role != ROLE_CRYPTO_USER)
			return true;
	}
	return false;
}

static int leave_out(const struct users *users, const char *name, struct error *err)
{
	struct bytes *names = users->gathering->left_out;

	if (!names)
		return 0;
	bytes_append_format(names, "%s%s", names->len ? ", " : "", name);
	return bytes_failed(names) ? error_raise(err, ERR_MEMORY) : 0;
}

/* Removes a user from the merged result, unless the user still owns keys. */
static int drop(struct users *users, const char *name, struct error *err)
{
	struct partition *into = users->gathering->into;
	uint64_t owned = 0;
	int rc = store_key_owned_by(into->store, into->row.id, name, &owned, err);

	if (rc != 0 || owned)
		return rc;
	if (users->gathering->is_dry_run) {
		users->added--;
		return 0;
	}
	rc = partition_drop_shares(into, name, err);
	return rc != 0 ? rc : store_user_remove(into->store, into->row.id, name, err);
}

static int put(struct users *users, const struct user_row *row, bool exists, struct error *err)
{
	struct partition *into = users->gathering->into;
	int rc = exists ? 0 : partition_check_user_room(into, users->added, err);

	if (rc == ERR_USER_LIMIT) {
		error_clear(err);
		return leave_out(users, row->name, err);
	}
	if (rc != 0)
		return rc;
	if (users->gathering->is_dry_run) {
		users->added += !exists;
		return 0;
	}
	return exists ? store_user_update(into->store, into->row.id, row, err)
		      : store_user_add(into->store, into->row.id, row, err);
}

/*
 * Reports the name as left out if an HSM has another user with that name who owns keys, because
 * gather_keys() won't give those keys to the user 'kept'.
 */
static int report_namesake(struct users *users, const struct user_row *kept, struct error *err)
{
	struct gathering *gathering = users->gathering;
	uint64_t owned = 0;
	uint32_t same = 0;
	int rc = change_log_find_user(&gathering->log, kept, &same, err);

	for (size_t i = 0; rc == 0 && owned == 0 && i < gathering->count; i++) {
		const struct partition *member = &gathering->members[i];

		if (!(same & MEMBER_BIT(i)))
			rc = store_key_owned_by(
			    member->store, member->row.id, kept->name, &owned, err);
	}
	return rc == 0 && owned > 0 ? leave_out(users, kept->name, err) : rc;
}

static int merge_user(
    struct users *users, const char *name, const struct user_state *states, struct error *err)
{
	const struct change_log *log = &users->gathering->log;
	struct partition *into = users->gathering->into;
	size_t count = users->gathering->count;
	const struct user_state *best;
	struct user_row existing;
	uint32_t holders = 0;
	bool exists = false;
	int rc = store_user_get(into->store, into->row.id, name, &existing, &exists, err);

	if (rc != 0)
		return rc;
	for (size_t i = 0; i < count; i++)
		holders |= states[i].found ? MEMBER_BIT(i) : 0;
	if (holders != MEMBER_BIT(count) - 1 && change_log_user_was_deleted(log, name))
		return exists ? drop(users, name, err) : 0;
	best = users->needs_quorum && is_admin(states, count)
		   ? find_majority(states, count)
		   : &states[change_log_choose_user(log, name, holders)];
	if (best && best->found) {
		rc = put(users, &best->row, exists, err);
		return rc != 0 ? rc : report_namesake(users, &best->row, err);
	}
	rc = leave_out(users, name, err);
	return rc == 0 && best && exists ? drop(users, name, err) : rc;
}

/*
 * Merges a user whose record on the HSM at index 'member' differs from the record on the first HSM.
 * Does nothing if the record also differs on an HSM with a lower index, because the user is merged
 * when that HSM is processed.
 */
static int merge_once(struct users *users, size_t member, const char *name, struct error *err)
{
	struct user_state *states = calloc(users->gathering->count, sizeof(*states));
	bool is_merged = false;
	int rc;

	if (!states)
		return error_raise(err, ERR_MEMORY);
	rc = change_log_read(&users->gathering->log, err);
	if (rc == 0)
		rc = read_states(users, name, states, err);
	for (size_t i = 1; rc == 0 && i < member; i++)
		is_merged = is_merged || !agree(&states[0], &states[i]);
	if (rc == 0 && !is_merged)
		rc = merge_user(users, name, states, err);
	free(states);
	return rc;
}

/*
 * Merges the users that differ between the first HSM and the HSM at index 'member'. If 'missing' is
 * true, merges the users that the latter HSM is missing. If it is false, merges the users that are
 * new or different on that HSM.
 */
static int merge_differing(struct users *users, size_t member, bool missing, struct error *err)
{
	const struct partition *from = &users->gathering->members[missing ? 0 : member];
	const struct partition *to = &users->gathering->members[missing ? member : 0];
	struct user_row *rows = NULL;
	size_t count = 0;
	int rc = store_user_list(from->store, from->row.id, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct user_row other;
		bool found = false;

		rc = store_user_get(to->store, to->row.id, rows[i].name, &other, &found, err);
		if (rc == 0 && (!found || (!missing && !partition_same_user(&rows[i], &other))))
			rc = merge_once(users, member, rows[i].name, err);
	}
	free(rows);
	return rc;
}

int gather_users(struct gathering *gathering, struct error *err)
{
	struct users users = {
	    .gathering = gathering, .needs_quorum = gathering_needs_quorum(gathering, QUORUM_USER)};
	int rc = 0;

	for (size_t i = 1; rc == 0 && i < gathering->count; i++) {
		rc = merge_differing(&users, i, false, err);
		if (rc == 0)
			rc = merge_differing(&users, i, true, err);
	}
	return rc;
}

static int keep_lock(struct partition *into, const struct user_row *locked, struct error *err)
{
	struct user_row own;
	bool found = false;
	int rc = store_user_get(into->store, into->row.id, locked->name, &own, &found, err);

	if (rc != 0 || !found || own.role != locked->role || partition_user_is_locked(&own))
		return rc;
	own.failures = locked->failures;
	return store_user_update(into->store, into->row.id, &own, err);
}

int partition_keep_locks(const struct partition *from, struct partition *into, struct error *err)
{
	struct user_row *rows = NULL;
	size_t count = 0;
	int rc = partition_user_list(from, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (partition_user_is_locked(&rows[i]))
			rc = keep_lock(into, &rows[i], err);
	}
	free(rows);
	return rc;
}
