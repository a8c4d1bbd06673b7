/*
 * Reads and writes the single row of the 'head' table. Each transaction reads this row first, to
 * check that the database was not replaced, to find out which tables have changed, and to get the
 * server's time.
 */
#include "store/postgres/private.h"

#include "base/real-time.h"
#include "base/revision.h"
#include "base/time.h"

/* Microseconds from the Unix epoch (1970) to the PostgreSQL epoch (2000). */
#define EPOCH_OFFSET (INT64_C(946684800) * USEC_PER_SEC)
/*
 * How long to reuse the last check for database changes, in microseconds. RESUME_AGE applies to
 * repeated checks within one operation, and IDLE_AGE applies between transactions.
 */
#define RESUME_AGE 1000
#define IDLE_AGE 20000
/*
 * After checking the server for changes, a reader can trust its cache for this many microseconds. A
 * writer sleeps for the same time after a commit, so that no reader is still using stale data when
 * the commit returns. All localhsm releases that share a database must use the same value.
 */
#define LEASE 500

/* How often to check whether the database or role has been made read-only, in microseconds. */
#define SETTINGS_AGE 100000

enum column { VERSION, GENERATION, COMMIT_MARK, DATA_MARK, MARKS, ENVELOPE, NOW, PID, READ_ONLY };

/* CLOCK_BOOTTIME keeps running while the machine is suspended. */
int64_t pg_uptime(void)
{
	return real_time(CLOCK_BOOTTIME);
}

static bool is_within_age(int64_t time, int64_t age)
{
	const int64_t now = pg_uptime();

	return time != 0 && now > time && now - time < age;
}

static void count_change(struct pg_db *db, bool only_logs)
{
	db->changes.others++;
	if (only_logs)
		return;
	db->changes.others_beyond_logs++;
	db->revision = db_new_revision();
}

void pg_head_invalidate(struct pg_db *db)
{
	pg_cache_clear(db);
	count_change(db, false);
	db->head_time = 0;
	db->asked_at = 0;
}

void pg_head_wait_for_leases(void)
{
	real_sleep(LEASE);
}

/*
 * Returns a bit mask of the tables that have changed since the last call. For each table, 'row'
 * contains the ID of the last commit that modified the table. An ID can be missing, for example if
 * someone edited the row by hand. In that case, we assume that every commit modifies the table.
 */
static uint64_t read_table_marks(struct pg_head *head, const PGresult *row)
{
	struct bytes_reader reader;
	uint64_t changed = 0;

	bytes_reader_init(&reader, pq.getvalue(row, 0, MARKS), (size_t)pq.getlength(row, 0, MARKS));
	for (size_t i = 0; i < SCHEMA_TABLES; i++) {
		int64_t mark = (int64_t)bytes_read_u64(&reader);

		if (reader.failed)
			mark = head->commit_mark;
		if (mark != head->table_marks[i])
			changed |= TABLE_BIT(i);
		head->table_marks[i] = mark;
	}
	return changed;
}

static void apply_head_row(struct pg_db *db, const PGresult *row, int64_t asked_at)
{
	struct pg_head *head = &db->head;

	if (pg_integer(row, 0, COMMIT_MARK) != head->commit_mark)
		count_change(db, pg_integer(row, 0, DATA_MARK) == head->data_mark);
	head->generation = pg_integer(row, 0, GENERATION);
	head->commit_mark = pg_integer(row, 0, COMMIT_MARK);
	head->data_mark = pg_integer(row, 0, DATA_MARK);
	pg_cache_invalidate(db, read_table_marks(head, row));
	if (!db->has_head)
		bytes_append(&db->envelope, pq.getvalue(row, 0, ENVELOPE),
		    (size_t)pq.getlength(row, 0, ENVELOPE));
	if (bytes_failed(&db->envelope))
		pg_fail_memory(db);
	db->has_head = true;

	db->asked_at = asked_at;
	db->head_time = pg_uptime();
	db->clock_offset = pg_integer(row, 0, NOW) + EPOCH_OFFSET - db->head_time;
}

/*
 * Queues a query that checks whether an administrator has made the database or role read-only. We
 * have to ask, because ALTER DATABASE and ALTER ROLE don't affect existing sessions. Returns NULL
 * if no check is due.
 */
static struct pg_result *queue_settings(struct pg_db *db)
{
	static const char sql[] =
	    "SELECT 1 FROM (SELECT split_part(line, '=', 2) AS value"
	    " FROM pg_db_role_setting, unnest(setconfig) line"
	    " WHERE starts_with(line, 'default_transaction_read_only=')"
	    " AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = "
	    "current_database()))"
	    " AND setrole IN (0, (SELECT oid FROM pg_roles WHERE rolname = session_user))"
	    " ORDER BY setrole DESC, setdatabase DESC LIMIT 1) winner"
	    " WHERE CAST(value AS boolean) AND (SELECT source NOT IN ('client', 'session')"
	    " FROM pg_settings WHERE name = 'default_transaction_read_only')";
	const bool is_new = db->settings_time == 0;

	if (is_within_age(db->settings_time, SETTINGS_AGE))
		return NULL;
	db->settings_time = pg_uptime();
	return is_new ? NULL : pg_queue_result(db, PLAIN(sql));
}

int pg_head_read(struct pg_db *db)
{
	const int64_t asked_at = pg_uptime();
	struct pg_result *settings = queue_settings(db);
	struct pg_result *result = NULL;
	int rc = pg_run_query(db,
	    PLAIN("SELECT version, generation, commit_mark, data_mark, table_marks, envelope,"
		  " clock_timestamp(), pg_backend_pid(), " IS_READ_ONLY " FROM head"),
	    &result);
	bool exists = rc == 0 && pq.ntuples(result->pq) == 1;

	if (exists) {
		db->head.version = pg_integer(result->pq, 0, VERSION);
		db->is_read_only = pg_integer(result->pq, 0, READ_ONLY) != 0 ||
				   (settings && pq.ntuples(settings->pq) > 0);
	}
	if (exists && pg_integer(result->pq, 0, PID) != db->backend)
		pg_fail_pooler(db);
	else if (exists && db->is_read_only && !db->server.wants_read_only)
		pg_fail_read_only(db, "the server is read-only");
	else if (exists &&
		 (!db->has_head || pg_integer(result->pq, 0, GENERATION) == db->head.generation))
		apply_head_row(db, result->pq, asked_at);
	else if (rc == 0)
		pg_fail_missing(db);
	pg_result_release(result);
	pg_result_release(settings);
	return (int)db->failure.code;
}

int pg_head_check(struct pg_db *db)
{
	if (pg_head_read(db) == 0 && db->head.version != SCHEMA_VERSION)
		pg_fail_version(db);
	return (int)db->failure.code;
}

void pg_head_write(struct pg_db *db, int64_t mark, bool only_logs, struct pg_head *head)
{
	struct bytes marks = BYTES_INIT;

	*head = db->head;
	head->commit_mark = mark;
	if (!only_logs)
		head->data_mark = mark;
	for (size_t i = 0; i < SCHEMA_TABLES; i++) {
		if ((db->written & TABLE_BIT(i)) != 0)
			head->table_marks[i] = mark;
		bytes_append_u64(&marks, (uint64_t)head->table_marks[i]);
	}
	if (bytes_failed(&marks))
		pg_fail_memory(db);
	pg_queue(db,
	    QUERY("UPDATE head SET commit_mark = ?, data_mark = ?, table_marks = ?", 3,
		INTEGER(head->commit_mark), INTEGER(head->data_mark), BLOB(marks.data, marks.len)));
	bytes_done(&marks);
}

/*
 * Checks the server for changes, unless a transaction is open or the last check was less than 'age'
 * microseconds ago. Returns false on failure. The error is discarded, because the next transaction
 * will report any lasting problem.
 */
static bool refresh_head(struct pg_db *db, int64_t age)
{
	if (db->state != PG_IDLE || is_within_age(db->head_time, age))
		return true;
	if (pg_start(db, pg_head_check) == 0)
		return true;
	error_clear(&db->failure);
	pg_head_invalidate(db);
	return false;
}

struct db_changes postgres_changes(struct db *handle)
{
	struct pg_db *db = pg_of(handle);

	/* Reconnecting can be slow, so leave that to the next transaction. */
	if (db->connection)
		(void)refresh_head(db, IDLE_AGE);
	return db->changes;
}

int64_t postgres_own_changes(struct db *handle)
{
	return pg_of(handle)->changes.own;
}

void postgres_revision(struct db *handle, bool resumes, struct revision *revision)
{
	struct pg_db *db = pg_of(handle);

	revision->is_known = db->connection && (is_within_age(db->asked_at, LEASE) ||
						   refresh_head(db, resumes ? RESUME_AGE : 0));
	revision->number = db->revision;
}

bool postgres_now(struct db *handle, int64_t *now)
{
	const struct pg_db *db = pg_of(handle);

	*now = pg_uptime() + db->clock_offset;
	return db->has_head;
}
