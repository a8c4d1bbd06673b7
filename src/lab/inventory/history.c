/*
 * Explains inconsistencies between a cluster's HSMs. The audit logs show whether a missing user or
 * key was deleted, and which HSMs have its latest version.
 */
#include "lab/inventory/private.h"

#include "base/array.h"
#include "partition/gather/gather.h"
#include "store/rows/summary.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define USER_LIFECYCLE_EVENTS                                                                      \
	(AUDIT_BIT(AUDIT_CREATE_USER) | AUDIT_BIT(AUDIT_CREATE_CO) | AUDIT_BIT(AUDIT_DELETE_USER))
/*
 * Events that delete or restore a key. Only replication can restore a deleted key with its original
 * reference.
 */
#define KEY_LIFECYCLE_EVENTS                                                                       \
	(AUDIT_BIT(AUDIT_TOMBSTONE_OBJECT) | AUDIT_BIT(AUDIT_INSERT_MASKED_OBJECT))
#define KEY_CHANGES (AUDIT_BIT(AUDIT_MODIFY_OBJECT) | AUDIT_BIT(AUDIT_SHARE_OBJECT))

/* The successful audit events of one cluster. */
struct changes {
	struct audit_row *rows;
	size_t count;
};

static uint64_t handle_of(const struct audit_row *row)
{
	return row->secret_handle | row->public_handle;
}

static int by_user(const void *a, const void *b)
{
	return strcmp(
	    ((const struct audit_row *)a)->username, ((const struct audit_row *)b)->username);
}

static int by_key(const void *a, const void *b)
{
	return COMPARE(handle_of(a), handle_of(b));
}

static int newest_first(const struct audit_row *a, const struct audit_row *b)
{
	return COMPARE(b->number, a->number);
}

static int by_user_then_age(const void *a, const void *b)
{
	return by_user(a, b) != 0 ? by_user(a, b) : newest_first(a, b);
}

static int by_key_then_age(const void *a, const void *b)
{
	return by_key(a, b) != 0 ? by_key(a, b) : newest_first(a, b);
}

/*
 * Reads the cluster's successful audit events that match 'opcodes', newest first. The caller must
 * free changes->rows, even on failure.
 */
static int read_changes(
    const struct inventory *cluster, uint64_t opcodes, struct changes *changes, struct error *err)
{
	return store_audit_changes(
	    cluster->store, cluster->cluster_id, opcodes, &changes->rows, &changes->count, err);
}

static uint64_t hsm_of(const struct inventory *cluster, const struct audit_row *row)
{
	for (size_t i = 0; i < cluster->n_partitions; i++) {
		if (cluster->partitions[i].row.id == row->partition)
			return inventory_hsm_bit(cluster, i);
	}
	return 0;
}

static uint64_t created_after(const struct inventory *cluster, int64_t time)
{
	uint64_t hsms = 0;

	for (size_t i = 0; i < cluster->n_hsms; i++)
		hsms |= (uint64_t)(cluster->hsms[i].created > time) << i;
	return hsms;
}

/*
 * Returns true if an audit event can't have caused the current differences between a key's copies,
 * because the event changed only attributes, or only shared users, and those are now identical.
 */
static bool is_settled(const struct audit_row *row, const struct spread *spread)
{
	const struct key_variance *variance = spread->variance;
	bool shares_differ = false;

	if (!variance)
		return false;
	for (size_t i = 0; i < variance->n_shares; i++)
		shares_differ |= variance->shares[i].shared_on != spread->held_by;
	if (row->opcode == AUDIT_SHARE_OBJECT)
		return !shares_differ && variance->attributes != 0;
	return shares_differ && variance->attributes == 0;
}

/*
 * Determines which HSMs have an up-to-date copy of a user or key, and stores the result in
 * 'spread'. 'rows' contains the audit log events for that user or key, newest first.
 *
 * Events that share a timestamp are treated as one change. The loop checks older changes too,
 * because an HSM can miss one change and still receive the next.
 *
 * An HSM that was created after a change is assumed to have the change, although its log doesn't
 * show it. When there is a choice, the result prefers HSMs whose logs do show the change.
 *
 * A change doesn't count in 'n_missed' if a later change on every HSM might have overwritten it.
 * If the HSMs diverged after their last common change, only a single change of an attribute counts.
 * Several changes might be to the same attribute. A share might be the repetition of one that the
 * other HSMs already have, because they don't log it again.
 */
static void find_newest(const struct inventory *cluster, const struct audit_row *rows, size_t count,
    struct spread *spread)
{
	uint64_t candidates = spread->held_by, preferred = 0, logged_by = 0;
	bool may_be_overwritten = false, has_share = false;

	for (size_t i = 0; i < count && !spread->has_diverged; i++) {
		uint64_t reached;

		if (is_settled(&rows[i], spread))
			continue;
		logged_by |= hsm_of(cluster, &rows[i]);
		if (i + 1 < count && rows[i + 1].at == rows[i].at)
			continue;
		reached = (logged_by | created_after(cluster, rows[i].at)) & spread->held_by;
		spread->has_diverged = reached != 0 && !(reached & candidates);
		if ((reached & candidates) && reached != spread->held_by) {
			candidates &= reached;
			spread->n_missed += !may_be_overwritten;
			has_share |= rows[i].opcode == AUDIT_SHARE_OBJECT;
		}
		may_be_overwritten |= reached == spread->held_by;
		if (!(preferred & candidates) && !spread->has_diverged)
			preferred = logged_by;
		logged_by = 0;
	}
	if (spread->has_diverged && !may_be_overwritten && (has_share || spread->n_missed > 1))
		spread->n_missed = 0;
	if (candidates & preferred)
		candidates &= preferred;
	spread->newest_on = candidates == spread->held_by ? 0 : candidates;
}

static void find_newest_of(const struct inventory *cluster, const struct changes *changes,
    const struct audit_row *subject, int (*compare)(const void *, const void *),
    struct spread *spread)
{
	const size_t first =
	    array_lower_bound(subject, changes->rows, changes->count, sizeof(*subject), compare);
	size_t end = first;

	while (end < changes->count && compare(subject, &changes->rows[end]) == 0)
		end++;
	if (end > first)
		find_newest(cluster, &changes->rows[first], end - first, spread);
}

static int read_user_history(struct inventory *cluster, struct error *err)
{
	struct audit_words lifecycle = {NULL, 0};
	struct changes changes = {NULL, 0};
	int rc = store_audit_words_of_users(
	    cluster->store, cluster->partitions->row.id, USER_LIFECYCLE_EVENTS, &lifecycle, err);

	if (rc == 0)
		rc = read_changes(cluster, GATHER_USER_CHANGES, &changes, err);
	array_sort(changes.rows, changes.count, sizeof(*changes.rows), by_user_then_age);
	for (size_t i = 0; rc == 0 && i < cluster->n_users; i++) {
		struct inventory_user *user = &cluster->users[i];
		struct audit_row subject = {0};

		SET_TEXT(subject.username, user->name);
		user->spread.is_deleted = user->spread.missing_on != 0 &&
					  gathering_was_deleted(&lifecycle, user->name, 0);
		if (user->spread.differs)
			find_newest_of(cluster, &changes, &subject, by_user, &user->spread);
	}
	free(lifecycle.items);
	free(changes.rows);
	return rc;
}

/*
 * Sets user->has_namesake if the HSMs might have different accounts with this username. Key
 * synchronization uses the same test, and copies no keys between such accounts.
 */
static int find_namesake(const struct inventory *cluster, struct change_log *log,
    struct inventory_user *user, struct error *err)
{
	struct user_row row;
	uint32_t same = 0;
	bool found = false;
	int rc = 0;

	for (size_t i = 0; rc == 0 && !found && i < log->count; i++)
		rc = store_user_get(
		    cluster->store, log->members[i].row.id, user->name, &row, &found, err);
	if (rc == 0 && found)
		rc = change_log_find_user(log, &row, &same, err);
	user->has_namesake = __builtin_popcount(same) < __builtin_popcountll(user->spread.held_by);
	return rc;
}

static int read_namesakes(struct inventory *cluster, struct error *err)
{
	struct change_log log = {.members = cluster->partitions, .count = cluster->n_partitions};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < cluster->n_users; i++) {
		if (cluster->users[i].spread.differs && cluster->users[i].role == ROLE_CRYPTO_USER)
			rc = find_namesake(cluster, &log, &cluster->users[i], err);
	}
	change_log_done(&log);
	return rc;
}

static int read_key_deletions(struct inventory *cluster, struct error *err)
{
	struct audit_words lifecycle = {NULL, 0};
	int rc = store_audit_words_of_keys(
	    cluster->store, cluster->partitions->row.id, KEY_LIFECYCLE_EVENTS, &lifecycle, err);

	for (size_t i = 0; rc == 0 && i < cluster->n_keys; i++)
		cluster->key_spreads[i].is_deleted =
		    cluster->key_spreads[i].missing_on != 0 &&
		    gathering_was_deleted(&lifecycle, NULL, cluster->keys[i].reference);
	free(lifecycle.items);
	return rc;
}

static int read_key_changes(struct inventory *cluster, struct error *err)
{
	struct changes changes = {NULL, 0};
	int rc = read_changes(cluster, KEY_CHANGES, &changes, err);

	array_sort(changes.rows, changes.count, sizeof(*changes.rows), by_key_then_age);
	for (size_t i = 0; rc == 0 && i < cluster->n_keys; i++) {
		if (cluster->key_spreads[i].differs)
			find_newest_of(cluster, &changes,
			    &(struct audit_row){.secret_handle = cluster->keys[i].reference},
			    by_key, &cluster->key_spreads[i]);
	}
	free(changes.rows);
	return rc;
}

static int read_quorum_values(struct inventory *cluster, struct error *err)
{
	struct changes changes = {NULL, 0};
	int rc = read_changes(cluster, AUDIT_BIT(AUDIT_SET_M_VALUE), &changes, err);

	for (size_t i = 0; i < changes.count; i++) {
		const struct audit_quorum set = audit_quorum_unpack(changes.rows[i].public_handle);

		if (set.is_known && set.service < QUORUM_VALUES &&
		    cluster->last_quorum[set.service] == 0)
			cluster->last_quorum[set.service] = set.value;
	}
	free(changes.rows);
	return rc;
}

int inventory_read_history(struct inventory *inventory, struct error *err)
{
	bool users_differ = false, keys_differ = false, has_missing_keys = false,
	     values_differ = false;
	int rc = 0;

	assert(inventory->step == INVENTORY_KEYS_READ);
	for (size_t i = 0; i < inventory->n_users; i++)
		users_differ |= inventory->users[i].spread.differs ||
				inventory->users[i].spread.missing_on != 0;
	for (size_t i = 0; i < inventory->n_keys; i++) {
		keys_differ |= inventory->key_spreads[i].differs;
		has_missing_keys |= inventory->key_spreads[i].missing_on != 0;
	}
	for (size_t i = 0; i < QUORUM_VALUES; i++)
		values_differ |= inventory->quorum_lower_on[i] != 0;
	if (users_differ)
		rc = read_user_history(inventory, err);
	if (rc == 0 && users_differ)
		rc = read_namesakes(inventory, err);
	if (rc == 0 && has_missing_keys)
		rc = read_key_deletions(inventory, err);
	if (rc == 0 && keys_differ)
		rc = read_key_changes(inventory, err);
	return rc == 0 && values_differ ? read_quorum_values(inventory, err) : rc;
}
