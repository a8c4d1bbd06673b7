/* Tracks database changes, so that callers can tell whether their cached rows are still valid. */
#include "store/store.h"

#include "base/revision.h"
#include "store/private.h"

/* Returns the number of row changes by this connection that affect caches in 'scope'. */
static int64_t own_changes(struct store *store, enum mark_scope scope)
{
	int64_t count = db_own_changes(store->db);

	for (size_t wider = scope + 1; wider < MARK_SCOPES; wider++)
		count -= store->own_changes[wider];
	return count;
}

void mark_skip(struct store *store, enum mark_scope scope, int64_t before)
{
	store->own_changes[scope] += db_own_changes(store->db) - before;
}

void mark_undo(struct store *store)
{
	store->undos++;
	key_tallies_drop(store);
}

int64_t store_rollback_count(const struct store *store)
{
	return store->undos;
}

void mark_begin(struct store *store)
{
	store->own_at_begin = own_changes(store, MARK_KEYS);
}

bool mark_only_logs(struct store *store)
{
	return own_changes(store, MARK_KEYS) == store->own_at_begin;
}

/*
 * The version is a sum of change counters. They never decrease, so the sum changes whenever any
 * counter does.
 */
int64_t mark_version(struct store *store, enum mark_scope scope)
{
	if (store->state == STORE_IDLE)
		return 0;
	return 1 + db_changes(store->db).others_beyond_logs + own_changes(store, scope) +
	       store->undos;
}

void store_revision(struct store *store, bool resumes, struct revision *revision)
{
	db_revision(store->db, resumes, revision);
}

/*
 * Minimum interval between reads of the system uptime, in microseconds. Reading it is relatively
 * slow, and its resolution is only one second.
 */
#define UPTIME_PERIOD 1000

/*
 * Returns true if a scheduled task might be due. This check doesn't access the database. It
 * compares the system uptime with the due time that the previous transaction saved.
 */
static bool is_due(struct store *store)
{
	const struct ports *ports = store->ports;
	int64_t now = ports->now(ports->context), checked = store->not_due_at;
	int64_t uptime = 0;
	uint64_t boot_id = 0;

	/*
	 * Reading the uptime is slow, so skip it if a very recent call found that no task was due.
	 * Don't skip it if the time hasn't advanced at all, because the clock might be frozen.
	 */
	if (now > checked && now - checked < UPTIME_PERIOD)
		return false;
	if (!ports->uptime || !ports->uptime(ports->context, &uptime, &boot_id) ||
	    boot_id != store->due_boot_id || uptime >= store->due_uptime)
		return true;
	store->not_due_at = now;
	return false;
}

bool store_is_settled(struct store *store)
{
	return !is_due(store) && db_is_in_place(store->db);
}

bool mark_is_valid(struct store *store, const struct store_mark *mark)
{
	return mark->is_filled && mark->others == db_changes(store->db).others_beyond_logs &&
	       mark->own == own_changes(store, MARK_SETUP);
}

bool mark_is_fresh(struct store *store, const struct store_mark *mark)
{
	struct revision revision;

	store_revision(store, true, &revision);
	return revision.is_known && mark_is_valid(store, mark) &&
	       mark_is_valid(store, &store->due_mark) && !is_due(store);
}

bool store_is_unchanged(struct store *store, struct store_mark *mark)
{
	if (mark_is_valid(store, mark))
		return true;
	/*
	 * Save the current change counters in 'mark', for the next call to compare against. In a
	 * write transaction, flag the counters as invalid, because the caller might cache data that
	 * is later rolled back.
	 */
	*mark =
	    (struct store_mark){.is_filled = store->state == STORE_READING && !store->is_bundling,
		.others = db_changes(store->db).others_beyond_logs,
		.own = own_changes(store, MARK_SETUP)};
	return false;
}
