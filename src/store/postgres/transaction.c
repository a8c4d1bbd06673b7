/* Begins and ends PostgreSQL transactions, and acquires the write lock. */
#include "store/postgres/private.h"

#include "base/names.h"

/*
 * How long each request for the write lock waits, in milliseconds. A writer repeats its request
 * after each timeout. The short timeout removes a suspended process from the server's lock queue.
 * If that process stayed in the queue, it would eventually get the lock and block all other writers
 * for WRITER_IDLE_MS.
 */
#define QUEUE_MS 2000
/*
 * For this many milliseconds after a lock timeout, new transactions don't wait for the lock.
 * Otherwise, a command that has several transactions would wait for the full timeout in each one.
 */
#define AFTER_TIMEOUT_MS 1000

/* Returns true if a new connection might succeed where the old one failed with 'rc'. */
static bool is_connection_error(int rc)
{
	return rc == ERR_DATABASE_LOST || rc == ERR_DATABASE_CONNECT || rc == ERR_DATABASE_POOLER;
}

int pg_start(struct pg_db *db, int (*step)(struct pg_db *db))
{
	bool was_connected = db->connection != NULL;
	int rc = pg_connect(db);

	if (rc == 0)
		rc = step(db);
	if (!is_connection_error(rc) || !was_connected)
		return rc;
	error_clear(&db->failure);
	rc = pg_connect(db);
	return rc != 0 ? rc : step(db);
}

void pg_abort(struct pg_db *db)
{
	struct error failure;

	/*
	 * Flush the queue first, because the server would skip a ROLLBACK that follows an error in
	 * the same batch.
	 */
	if (pg_wait(db) != 0)
		pg_cache_clear(db);
	failure = db->failure;
	error_clear(&db->failure);
	if (db->connection) {
		struct bytes sql = BYTES_INIT;

		/*
		 * Don't use a prepared statement here, because preparing a statement might be what
		 * failed.
		 */
		bytes_append_text(&sql, "ROLLBACK");
		pg_queue_once(db, &sql);
	}
	if (pg_wait(db) != 0)
		pg_disconnect(db);
	db->failure = failure;
	pg_cache_invalidate(db, db->written);
	pg_end(db);
}

void pg_end(struct pg_db *db)
{
	pg_result_release(db->slots);
	db->slots = NULL;
	db->written = 0;
	db->state = PG_IDLE;
}

/*
 * Derives an advisory lock ID by hashing the name of the estate. Several estates can share a
 * database, and each one needs its own lock.
 */
static int64_t lock_number(const struct pg_db *db)
{
	return names_hash_text(db->address.name) >> 1;
}

/*
 * A PostgreSQL advisory lock is identified by two integers, and these are our values for the first
 * one. WRITERS_CLASS identifies the write lock. BUNDLE_CLASS identifies an additional lock, which a
 * writer holds to tell other clients that its transaction is long-running.
 */
#define WRITERS_CLASS "1818784621"
#define BUNDLE_CLASS "1818784622"

/*
 * Terminates the session of a stalled client that holds the write lock. This is needed because the
 * server never times out a client that stops in the middle of a request or response. It works only
 * if we have the privileges of that client's role.
 */
static void end_stalled_writer(struct pg_db *db)
{
	static const char sql[] =
	    "WITH held AS (SELECT pid, classid FROM pg_locks WHERE locktype = 'advisory'"
	    " AND granted AND objsubid = 2 AND objid = CAST(? AS oid))"
	    " SELECT pg_terminate_backend(pid) FROM held JOIN pg_stat_activity USING (pid)"
	    " WHERE classid = " WRITERS_CLASS " AND datname = current_database()"
	    " AND wait_event IN ('ClientRead', 'ClientWrite')"
	    " AND state_change < now() - interval '1 ms' * CASE WHEN pid IN"
	    " (SELECT pid FROM held WHERE classid = " BUNDLE_CLASS ") THEN ? ELSE ? END";
	const struct error busy = db->failure;

	error_clear(&db->failure);
	pg_queue(db, QUERY(sql, 3, INTEGER(lock_number(db)), INTEGER(LONG_IDLE_MS),
			 INTEGER(WRITER_IDLE_MS)));
	(void)pg_wait(db);
	db->failure = busy;
}

/*
 * Begins a transaction, and tries to acquire the write lock. READ COMMITTED isolation lets the
 * transaction see changes that were committed while it waited.
 */
static int try_lock(struct pg_db *db, int wait_ms, int (*step)(struct pg_db *db))
{
	static const char sql[] =
	    "SELECT set_config('idle_in_transaction_session_timeout', CAST(? AS text), true),"
	    " set_config('lock_timeout', CAST(? AS text), true),"
	    " pg_advisory_xact_lock(" WRITERS_CLASS ", CAST(? AS integer))";
	static const char bundle[] =
	    "SELECT pg_advisory_xact_lock(" BUNDLE_CLASS ", CAST(? AS integer))";
	int idle_ms = db->kind == DB_WRITE_BUNDLE ? LONG_IDLE_MS : WRITER_IDLE_MS;

	pg_queue(db, PLAIN("BEGIN ISOLATION LEVEL READ COMMITTED"));
	pg_queue(db, QUERY(sql, 3, INTEGER(idle_ms), INTEGER(wait_ms > 0 ? wait_ms : 1),
			 INTEGER(lock_number(db))));
	if (db->kind == DB_WRITE_BUNDLE)
		pg_queue(db, QUERY(bundle, 1, INTEGER(lock_number(db))));
	if (step(db) == 0)
		db->state = PG_WRITING;
	else
		pg_abort(db);
	if (db->failure.code == ERR_ESTATE_BUSY && wait_ms == QUEUE_MS)
		end_stalled_writer(db);
	return (int)db->failure.code;
}

int pg_lock(struct pg_db *db, int (*step)(struct pg_db *db))
{
	int wait_ms = deadline_has_passed(&db->no_wait) ? db->wait_ms : 0;
	const struct deadline deadline = deadline_after(wait_ms);
	int rc;

	do {
		error_clear(&db->failure);
		rc = try_lock(db, wait_ms < QUEUE_MS ? wait_ms : QUEUE_MS, step);
	} while (rc == ERR_ESTATE_BUSY && !deadline_has_passed(&deadline));
	if (rc == 0)
		db->no_wait = (struct deadline){0};
	else if (rc == ERR_ESTATE_BUSY && wait_ms == DB_WAIT_MS)
		postgres_stop_waiting(&db->base);
	return rc;
}

int postgres_lock(struct db *handle, int wait_ms, struct error *err UNUSED)
{
	pg_of(handle)->wait_ms = wait_ms;
	return 0;
}

/*
 * There is nothing to unlock, because the server releases the write lock when the transaction ends.
 * Just restore the default lock timeout.
 */
void postgres_unlock(struct db *handle)
{
	pg_of(handle)->wait_ms = DB_WAIT_MS;
}

void postgres_stop_waiting(struct db *handle)
{
	pg_of(handle)->no_wait = deadline_after(AFTER_TIMEOUT_MS);
}

static int check_writable(struct pg_db *db)
{
	if (pg_head_check(db) != 0 || !db->is_read_only)
		return (int)db->failure.code;
	error_raise(&db->failure, ERR_ESTATE_WRITE, db->server.text, "the server is read-only");
	error_advise(
	    &db->failure, "Change target_session_attrs to read-write in the database URL.");
	return ERR_ESTATE_WRITE;
}

static int begin_write(struct pg_db *db)
{
	return pg_lock(db, check_writable);
}

/* Begins an append-only transaction without waiting for the server. */
static int begin_append(struct pg_db *db)
{
	pg_queue(db, PLAIN("BEGIN ISOLATION LEVEL READ COMMITTED"));
	pg_queue(db, QUERY("SELECT set_config('lock_timeout', CAST(? AS text), true)", 1,
			 INTEGER(db->wait_ms + 1)));
	if (db->failure.code == ERR_OK)
		db->state = PG_APPENDING;
	return (int)db->failure.code;
}

static int begin_read(struct pg_db *db)
{
	pg_queue(db, PLAIN("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY"));
	if (pg_head_check(db) == 0)
		db->state = PG_READING;
	else
		pg_abort(db);
	return (int)db->failure.code;
}

static int begin(struct pg_db *db, int (*step)(struct pg_db *db), struct error *err)
{
	(void)pg_start(db, step);
	return pg_report(db, err);
}

int postgres_begin(struct db *handle, enum db_write kind, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	db->kind = kind;
	return begin(db, kind == DB_WRITE_APPEND ? begin_append : begin_write, err);
}

int postgres_begin_read(struct db *handle, struct error *err)
{
	return begin(pg_of(handle), begin_read, err);
}

int postgres_check_transaction(struct db *handle, struct error *err)
{
	return pg_report(pg_of(handle), err);
}

void postgres_rollback(struct db *handle)
{
	struct pg_db *db = pg_of(handle);

	if (db->state == PG_READING && db->n_queued == 0 && db->failure.code == ERR_OK) {
		/* A read transaction changes nothing, so don't wait for the response to COMMIT. */
		pg_queue(db, PLAIN("COMMIT"));
		pg_send(db);
		pg_end(db);
	} else if (db->state != PG_IDLE) {
		pg_abort(db);
	}
	error_clear(&db->failure);
}
