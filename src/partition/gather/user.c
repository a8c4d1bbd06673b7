/*
 * This file merges the users of a cluster's HSMs. Each user is copied from the HSM that has the
 * best version of that user. A user who was deleted on some HSM is removed.
 *
 * If user management requires quorum approval, admins are merged by majority instead. Otherwise, a
 * single admin could bypass the quorum by creating more admins on an HSM where it was never
 * enabled. If the HSMs have no majority for an admin's record, the first HSM's record is used.
 *
 * The first HSM's admins are kept, even if they were deleted elsewhere, as far as a quorum needs
 * them. Lowering the quorum value instead would let a single admin remove the quorum.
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
	unsigned n_admins; /* The number of admins in the merged result so far. */
	/* Admins that the merge has removed, up to the number that a quorum can need. */
	struct removed_admin {
		struct user_row row;
		bool is_reported; /* True if the name is already listed as left out. */
	} removed[QUORUM_MAX];
	size_t n_removed;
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

static int put(struct users *users, const struct user_row *row, struct error *err)
{
	struct partition *into = users->gathering->into;
	struct user_row existing;
	bool exists = false;
	int rc = store_user_get(into->store, into->row.id, row->name, &existing, &exists, err);

	if (rc == 0 && !exists)
		rc = partition_check_user_room(into, users->added, err);
	if (rc == ERR_USER_LIMIT) {
		error_clear(err);
		return leave_out(users, row->name, err);
	}
	if (rc != 0)
		return rc;
	users->n_admins += row->role == ROLE_ADMIN;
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

/* Replaces the first HSM's version of a user, 'old', with 'best'. Either one can be absent. */
static int replace(struct users *users, const struct user_state *old, const struct user_state *best,
    bool is_reported, struct error *err)
{
	int rc;

	if (old->found && old->row.role == ROLE_ADMIN) {
		users->n_admins--;
		if ((!best->found || best->row.role != ROLE_ADMIN) && users->n_removed < QUORUM_MAX)
			users->removed[users->n_removed++] =
			    (struct removed_admin){old->row, is_reported};
	}
	if (!best->found)
		return old->found ? drop(users, old->row.name, err) : 0;
	rc = put(users, &best->row, err);
	return rc != 0 ? rc : report_namesake(users, &best->row, err);
}

static int merge_user(
    struct users *users, const char *name, const struct user_state *states, struct error *err)
{
	static const struct user_state deleted = {.found = false};
	const struct change_log *log = &users->gathering->log;
	size_t count = users->gathering->count;
	const struct user_state *best;
	uint32_t holders = 0;
	int rc;

	for (size_t i = 0; i < count; i++)
		holders |= states[i].found ? MEMBER_BIT(i) : 0;
	if (holders != MEMBER_BIT(count) - 1 && change_log_user_was_deleted(log, name))
		return replace(users, &states[0], &deleted, false, err);
	best = users->needs_quorum && is_admin(states, count)
		   ? find_majority(states, count)
		   : &states[change_log_choose_user(log, name, holders)];
	if (best && best->found)
		return replace(users, &states[0], best, false, err);
	rc = leave_out(users, name, err);
	return rc == 0 && best ? replace(users, &states[0], best, true, err) : rc;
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

/* Puts removed admins back until there are enough to meet every quorum, and at least one. */
static int restore_admins(struct users *users, struct error *err)
{
	unsigned needed = 1;
	int rc = 0;

	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		const unsigned value = gathering_highest_value(users->gathering, service);

		needed = value > needed ? value : needed;
	}
	for (size_t i = 0; rc == 0 && i < users->n_removed && users->n_admins < needed; i++) {
		const struct removed_admin *admin = &users->removed[i];

		rc = put(users, &admin->row, err);
		if (rc == 0 && !admin->is_reported)
			rc = leave_out(users, admin->row.name, err);
	}
	return rc;
}

int gather_users(struct gathering *gathering, struct error *err)
{
	struct users users = {
	    .gathering = gathering, .needs_quorum = gathering_needs_quorum(gathering, QUORUM_USER)};
	int rc = partition_count_admins(gathering->into, &users.n_admins, err);

	for (size_t i = 1; rc == 0 && i < gathering->count; i++) {
		rc = merge_differing(&users, i, false, err);
		if (rc == 0)
			rc = merge_differing(&users, i, true, err);
	}
	return rc != 0 ? rc : restore_admins(&users, err);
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
