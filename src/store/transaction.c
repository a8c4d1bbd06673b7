/*
 * Implements read transactions, write transactions, and savepoints. It also implements bundles,
 * which combine several transactions into one.
 */
#include "store/store.h"

#include "store/private.h"

#include <assert.h>

static bool is_due(struct store *store)
{
	int64_t monotonic;

	if (!store->settling.due)
		return false;
	if (!store_is_unchanged(store, &store->due_mark))
		store->due = store->settling.due(store->settling.context);
	monotonic = store_monotonic_now(store);
	if (store->due <= monotonic)
		return true;
	store->due_boot_id = store->host.boot_id;
	/*
	 * Convert the due time to a system uptime. INT64_MAX means that nothing is scheduled, and
	 * would overflow the addition.
	 */
	store->due_uptime =
	    store->due == INT64_MAX ? INT64_MAX : store->host.uptime + (store->due - monotonic);
	return false;
}

/*
 * Runs the scheduled tasks that are due. Transactions that skip the disk flush, such as audit log
 * writes, are frequent and must be fast. For those, we first check the cached time of the next
 * task, and return early if nothing is due.
 */
static int settle(struct store *store, enum store_durability durability, struct error *err)
{
	int rc;

	if (!store->settling.settle || store->is_settling)
		return 0;
	if (durability == STORE_APPEND && db_appends_unlocked(store->db))
		return 0;
	if (durability != STORE_FLUSH && store->settling.due && !is_due(store))
		return store_clock_watch(store, err);
	store->is_settling = true;
	rc = store->settling.settle(store->settling.context, err);
	store->is_settling = false;
	return rc;
}

/*
 * Acquires the write lock, checks that the files were not replaced, and begins a database
 * transaction.
 */
static int begin_outermost(struct store *store, enum db_write kind, int wait_ms, struct error *err)
{
	int rc = db_lock(store->db, wait_ms, err);

	if (rc)
		return rc;
	rc = db_in_place(store->db, err);
	if (!rc && (kind == DB_WRITE_FLUSHED || kind == DB_WRITE_BUNDLE))
		rc = estate_key_in_place(store, err);
	if (!rc)
		rc = db_begin(store->db, kind, err);
	if (rc)
		db_unlock(store->db);
	return rc;
}

int store_begin_within(
    struct store *store, enum store_durability durability, int wait_ms, struct error *err)
{
	static const enum db_write kinds[] = {[STORE_FLUSH] = DB_WRITE_FLUSHED,
	    [STORE_NO_FLUSH] = DB_WRITE_UNFLUSHED,
	    [STORE_APPEND] = DB_WRITE_APPEND};
	int rc;

	if (store->state != STORE_IDLE)
		return error_raise(err, ERR_INTERNAL, "a database transaction is already open");
	rc = store->is_bundling ? db_run(store->db, err, "SAVEPOINT step", "")
				: begin_outermost(store, kinds[durability], wait_ms, err);
	if (rc)
		return rc;
	store->state = STORE_WRITING;
	store->transactions++;
	mark_begin(store);
	clock_invalidate(store);
	rc = settle(store, durability, err);
	if (rc)
		store_rollback(store);
	return rc;
}

int store_begin(struct store *store, enum store_durability durability, struct error *err)
{
	return store_begin_within(store, durability, DB_WAIT_MS, err);
}

void store_stop_waiting(struct store *store)
{
	db_stop_waiting(store->db);
}

static void end_transaction(struct store *store)
{
	store->state = STORE_IDLE;
	clock_invalidate(store);
	if (!store->is_bundling)
		db_unlock(store->db);
}

static int commit(struct store *store, struct error *err)
{
	if (store->is_bundling)
		return db_run(store->db, err, "RELEASE SAVEPOINT step", "");
	return mark_only_logs(store) ? db_commit_logs(store->db, err) : db_commit(store->db, err);
}

int store_commit(struct store *store, struct error *err)
{
	int rc;

	assert(store->state == STORE_WRITING);
	rc = commit(store, err);
	if (rc)
		store_rollback(store);
	else
		end_transaction(store);
	return rc;
}

/*
 * Rolls back to the savepoint. Errors are ignored, because they mean that the whole transaction was
 * aborted, which the next statement will report.
 */
static void undo_step(struct store *store)
{
	struct error ignored = ERROR_INIT;

	if (db_run(store->db, &ignored, "ROLLBACK TO SAVEPOINT step", "") != 0 ||
	    db_run(store->db, &ignored, "RELEASE SAVEPOINT step", "") != 0)
		error_clear(&ignored);
}

void store_rollback(struct store *store)
{
	if (store->state != STORE_WRITING)
		return;
	mark_undo(store);
	if (store->is_bundling)
		undo_step(store);
	else
		db_rollback(store->db);
	end_transaction(store);
}

int store_end(struct store *store, int rc, struct error *err)
{
	if (rc == 0)
		return store_commit(store, err);
	store_rollback(store);
	return rc;
}

static int begin_bundle(struct store *store, enum db_write kind, struct error *err)
{
	int rc;

	if (store->state != STORE_IDLE || store->is_bundling)
		return error_raise(err, ERR_INTERNAL, "a database transaction is already open");
	rc = begin_outermost(store, kind, DB_WAIT_MS, err);
	store->is_bundling = rc == 0;
	return rc;
}

int store_bundle_begin(struct store *store, struct error *err)
{
	return begin_bundle(store, DB_WRITE_BUNDLE, err);
}

int store_bundle_begin_brief(struct store *store, struct error *err)
{
	return begin_bundle(store, DB_WRITE_FLUSHED, err);
}

int store_bundle_commit(struct store *store, struct error *err)
{
	int rc;

	assert(store->is_bundling);
	rc = db_commit(store->db, err);
	if (rc) {
		store_bundle_undo(store);
		return rc;
	}
	store->is_bundling = false;
	end_transaction(store);
	return 0;
}

bool store_is_bundling(const struct store *store)
{
	return store->is_bundling;
}

void store_bundle_undo(struct store *store)
{
	if (!store->is_bundling)
		return;
	store->is_bundling = false;
	mark_undo(store);
	db_rollback(store->db);
	end_transaction(store);
}

/*
 * Runs the due tasks before a read. Write errors are ignored, so that a read-only database can
 * still be read.
 */
static int settle_first(struct store *store, struct error *err)
{
	struct error reason = ERROR_INIT;
	int rc = store_begin(store, STORE_FLUSH, &reason);

	if (!rc)
		rc = store_commit(store, &reason);
	if (rc && rc != ERR_ESTATE_WRITE && err)
		*err = reason;
	return rc == ERR_ESTATE_WRITE ? 0 : rc;
}

static int open_read(struct store *store, struct error *err)
{
	int rc = store->is_bundling ? db_check_transaction(store->db, err)
				    : db_begin_read(store->db, err);

	if (!rc)
		store->state = STORE_READING;
	store->transactions++;
	clock_invalidate(store);
	return rc;
}

int store_begin_read(struct store *store, struct error *err)
{
	int rc;

	if (store->state != STORE_IDLE)
		return error_raise(err, ERR_INTERNAL, "a database transaction is already open");
	rc = db_is_in_place(store->db) ? 0 : db_in_place(store->db, err);
	if (!rc)
		rc = open_read(store, err);
	if (rc || !is_due(store))
		return rc;
	store_end_read(store);
	store->due_mark.is_filled = false;
	rc = settle_first(store, err);
	return rc ? rc : open_read(store, err);
}

int store_begin_cached_read(struct store *store, const struct store_mark *mark, struct error *err)
{
	int rc = 0;

	if (mark && store->state == STORE_IDLE && !store->is_bundling && mark_is_fresh(store, mark))
		store->state = STORE_READING;
	else
		rc = store_begin_read(store, err);
	db_set_cached_read(store->db, rc == 0);
	return rc;
}

bool store_is_current(struct store *store, const struct store_mark *mark)
{
	/*
	 * Don't try the cache for a shared database. Asking the server whether the cache is valid
	 * would take as long as a read transaction.
	 */
	if (store->is_shared)
		return false;
	return store->state == STORE_IDLE && !store->is_bundling && mark_is_valid(store, mark) &&
	       mark_is_valid(store, &store->due_mark) && !is_due(store) &&
	       db_is_in_place(store->db);
}

void store_end_read(struct store *store)
{
	if (store->state != STORE_READING)
		return;
	db_set_cached_read(store->db, false);
	if (!store->is_bundling)
		db_rollback(store->db);
	store->state = STORE_IDLE;
	clock_invalidate(store);
}

uint64_t store_transactions(const struct store *store)
{
	return store->transactions;
}

int store_part_begin(struct store *store, struct error *err)
{
	assert(store->state == STORE_WRITING);
	return db_run(store->db, err, "SAVEPOINT part", "");
}

int store_part_keep(struct store *store, struct error *err)
{
	assert(store->state == STORE_WRITING);
	return db_run(store->db, err, "RELEASE SAVEPOINT part", "");
}

int store_part_undo(struct store *store, struct error *err)
{
	int rc;

	assert(store->state == STORE_WRITING);
	rc = db_run(store->db, err, "ROLLBACK TO SAVEPOINT part", "");
	mark_undo(store);
	return rc ? rc : store_part_keep(store, err);
}
