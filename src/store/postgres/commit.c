/*
 * Commits transactions, and determines the outcome if the connection is lost during a commit.
 *
 * Each durable transaction inserts a row into the 'receipt' table, which we look for after
 * reconnecting. pg_xact_status() can't be used instead, because transaction IDs can be reused after
 * a server crash.
 */
#include "store/postgres/private.h"

#include "base/time.h"

/* How long to wait for the server to restart or fail over, in milliseconds. */
#define RECONNECT_MS 10000
#define RECONNECT_PAUSE_MS 200
/*
 * Each durable commit adds a row to the 'receipt' table, so that we can check the outcome after a
 * lost connection. Rows expire after twice RECEIPT_AGE, so a missing row proves that the commit
 * failed only if the commit is more recent than RECEIPT_AGE. Expired rows are deleted about once
 * every PURGE_PERIOD commits.
 */
#define RECEIPT_AGE (1800 * USEC_PER_SEC)
#define PURGE_PERIOD 256

static void queue_receipt(struct pg_db *db, int64_t mark)
{
	pg_queue(db, QUERY("INSERT INTO receipt VALUES (?, clock_timestamp())", 1, INTEGER(mark)));
	if (mark % PURGE_PERIOD == 0)
		pg_queue(db, PLAIN("DELETE FROM receipt WHERE at < now() - interval '1 hour'"));
}

static void queue_no_flush(struct pg_db *db)
{
	pg_queue(db, PLAIN("SELECT set_config('synchronous_commit', 'off', true)"));
}

/*
 * Sends COMMIT and checks the command tag, because PostgreSQL reports success with the tag ROLLBACK
 * if the transaction had already failed.
 */
static int send_commit(struct pg_db *db)
{
	struct pg_result *result = NULL;

	if (pg_run_query(db, PLAIN("COMMIT"), &result) == 0 &&
	    strcmp(pq.cmdStatus(result->pq), "COMMIT") != 0)
		error_raise(&db->failure, ERR_DATABASE, db->server.text,
		    "the server rolled back the transaction");
	pg_result_release(result);
	return (int)db->failure.code;
}

/*
 * Finds out whether a commit succeeded, if the connection was lost before the server responded. We
 * reconnect, and look for the row that the commit added to the 'receipt' table.
 *
 * We acquire the write lock first, which guarantees that our old session has ended. If the row
 * exists, it might not be replicated yet. We therefore commit another transaction, which waits for
 * any synchronous replicas.
 */
static int find_receipt(struct pg_db *db, int64_t mark, int64_t *count)
{
	int64_t has_table = 0, is_read_only = 0;
	int rc = pg_connect(db);

	db->kind = DB_WRITE_FLUSHED;
	if (rc == 0)
		rc = pg_lock(db, pg_wait);
	if (rc != 0)
		return rc;
	/*
	 * A standby server can't tell us whether our interrupted commit succeeded, because the
	 * commit might not have been replicated to it yet.
	 */
	if (pg_run_integer_query(db, PLAIN("SELECT " IS_READ_ONLY), &is_read_only) == 0 &&
	    is_read_only)
		pg_fail_read_only(db, "the server is read-only");
	rc = pg_run_integer_query(
	    db, PLAIN("SELECT to_regclass('receipt') IS NOT NULL"), &has_table);
	if (rc == 0 && has_table != 0)
		rc = pg_run_integer_query(db,
		    QUERY("SELECT count(*) FROM receipt WHERE mark = ?", 1, INTEGER(mark)), count);
	if (rc == 0 && *count > 0) {
		queue_receipt(db, mark);
		rc = send_commit(db);
	}
	pg_abort(db);
	return rc;
}

/*
 * Determines the outcome of a commit whose response was lost. Clears db->failure if the commit
 * succeeded. Otherwise sets it to ERR_DATABASE_LOST if the commit failed, or ERR_ESTATE_DOUBT if
 * the outcome is unknown.
 */
static void resolve_lost_commit(struct pg_db *db, int64_t mark, int64_t sent_at)
{
	const struct deadline deadline = deadline_after(RECONNECT_MS);
	const struct error lost = db->failure;
	int64_t count = 0;
	int rc;

	pg_end(db);
	do {
		error_clear(&db->failure);
		rc = find_receipt(db, mark, &count);
	} while (rc != 0 && !deadline_has_passed(&deadline) &&
		 ports_sleep(db->ports, RECONNECT_PAUSE_MS));
	if (rc == 0 && count > 0)
		return;
	db->failure = lost;
	if (rc == 0 && !db->is_dropping && pg_uptime() - sent_at < RECEIPT_AGE)
		return;
	error_raisef(&db->failure, ERR_ESTATE_DOUBT,
	    "The connection to the database %s was lost during the commit", db->server.text);
	error_advise(&db->failure, "Check that the database server is running and reachable "
				   "from this host.");
}

/*
 * Commits a transaction that appended a row to the API call log. The row is invalid if another host
 * has replaced the database in the meantime, because the row's MAC was computed with the old
 * database's key. In that case, the query below divides by zero to abort the transaction.
 */
static void commit_append(struct pg_db *db)
{
	pg_queue(db, QUERY("SELECT 1 / count(*) FROM head WHERE generation = ? AND version = ?", 2,
			 INTEGER(db->head.generation), INTEGER(SCHEMA_VERSION)));
	queue_no_flush(db);
	(void)send_commit(db);
}

/*
 * Commits a transaction that modified rows. Only changes to logins and logs may skip the disk
 * flush. All other changes must survive a crash. For example, a quorum approval could be used twice
 * if a crash lost the record of its first use.
 */
static void commit_changes(struct pg_db *db, bool only_logs)
{
	bool is_durable = !only_logs || db->kind != DB_WRITE_UNFLUSHED;
	int64_t mark = 0, sent_at = pg_uptime();
	struct pg_head head = db->head;

	if (ports_random(db->ports, &mark, sizeof(mark), &db->failure) != 0)
		return;
	if (!db->is_dropping)
		pg_head_write(db, mark, only_logs, &head);
	if (!is_durable)
		queue_no_flush(db);
	else if (!db->is_dropping)
		queue_receipt(db, mark);
	if (db->failure.code != ERR_OK)
		return;
	if (send_commit(db) == 0)
		db->head = head;
	else if (db->failure.code == ERR_DATABASE_LOST && is_durable)
		resolve_lost_commit(db, mark, sent_at);
	db->revision = db_new_revision();
	if (!only_logs)
		pg_head_wait_for_leases();
}

int postgres_commit(struct db *handle, bool only_logs, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	if (db->failure.code != ERR_OK)
		pg_abort(db);
	else if (db->state == PG_APPENDING)
		commit_append(db);
	else if (db->written != 0 || db->kind == DB_WRITE_BUNDLE)
		commit_changes(db, only_logs);
	else
		(void)send_commit(db);
	if (db->failure.code != ERR_OK && db->state != PG_IDLE)
		pg_abort(db);
	pg_end(db);
	return pg_report(db, err);
}
