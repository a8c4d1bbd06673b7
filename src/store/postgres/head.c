/* The row that each transaction reads first: which estate it is, what has changed, and the time. */
#include "store/postgres/private.h"

#include "base/revision.h"
#include "base/time.h"

#include <errno.h>
#include <time.h>

/* PostgreSQL counts from 2000. */
#define EPOCH_OFFSET (INT64_C(946684800) * USEC_PER_SEC)
/* Microseconds for which head counts as just read: by the same operation, and for its clock. */
#define RESUME_AGE 1000
#define IDLE_AGE 20000
/*
 * Microseconds for which a request for head also answers for later operations. A writer waits as
 * long after its commit, so no host misses a change that has been acknowledged. All releases that
 * share an estate must agree on this.
 */
#define LEASE 500

enum column { VERSION, GENERATION, COMMIT_MARK, DATA_MARK, TABLE_MARKS, ENVELOPE, NOW, BACKEND };

int64_t pg_uptime(void)
{
	struct timespec now = {0, 0};

	clock_gettime(CLOCK_BOOTTIME, &now);
	return (int64_t)now.tv_sec * USEC_PER_SEC + now.tv_nsec / 1000;
}

static void count_change(struct pg_db *db, bool only_logs)
{
	db->changes.others++;
	if (only_logs)
		return;
	db->changes.others_beyond_logs++;
	db->revision = db_new_revision();
}

void pg_head_forget(struct pg_db *db)
{
	pg_cache_clear(db);
	count_change(db, false);
	db->head_time = 0;
	db->lease_end = 0;
}

void pg_head_outwait_leases(void)
{
	struct timespec left = {0, LEASE * 1000L};

	while (nanosleep(&left, &left) != 0 && errno == EINTR)
		continue;
}

/* Marks of another length, as after an edit by hand, count as changes of all tables. */
static uint64_t read_table_marks(struct pg_head *head, const PGresult *row)
{
	struct bytes_reader reader;
	uint64_t changed = 0;

	bytes_reader_init(
	    &reader, pq.getvalue(row, 0, TABLE_MARKS), (size_t)pq.getlength(row, 0, TABLE_MARKS));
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

static void take(struct pg_db *db, const PGresult *row, int64_t asked_at)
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

	db->lease_end = asked_at + LEASE;
	db->head_time = pg_uptime();
	db->clock_offset = pg_integer(row, 0, NOW) + EPOCH_OFFSET - db->head_time;
}

int pg_head_read(struct pg_db *db)
{
	const int64_t asked_at = pg_uptime();
	struct pg_result *result = NULL;
	int rc = pg_ask(db,
	    PLAIN("SELECT version, generation, commit_mark, data_mark, table_marks, envelope,"
		  " clock_timestamp(), pg_backend_pid() FROM head"),
	    &result);
	bool exists = rc == 0 && pq.ntuples(result->pq) == 1;

	if (exists)
		db->head.version = pg_integer(result->pq, 0, VERSION);
	if (exists && pg_integer(result->pq, 0, BACKEND) != db->backend)
		error_raise(&db->failure, ERR_DATABASE_POOLER, db->server.text);
	else if (exists &&
		 (!db->has_head || pg_integer(result->pq, 0, GENERATION) == db->head.generation))
		take(db, result->pq, asked_at);
	else if (rc == 0)
		pg_fail_missing(db);
	pg_result_release(result);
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

/* Reads head outside of transactions, unless it is that young. The next transaction reports a
 * failure. */
static bool observe(struct pg_db *db, int64_t age)
{
	if (db->state != PG_IDLE || (db->head_time != 0 && pg_uptime() - db->head_time < age))
		return true;
	if (pg_start(db, pg_head_check) == 0)
		return true;
	error_clear(&db->failure);
	pg_head_forget(db);
	return false;
}

struct db_changes postgres_changes(struct db *handle)
{
	struct pg_db *db = pg_of(handle);

	/* Only a transaction waits for a new connection. */
	if (db->connection)
		(void)observe(db, IDLE_AGE);
	return db->changes;
}

int64_t postgres_own_changes(struct db *handle)
{
	return pg_of(handle)->changes.own;
}

void postgres_revision(struct db *handle, bool resumes, struct revision *revision)
{
	struct pg_db *db = pg_of(handle);

	revision->is_known = db->connection &&
			     (pg_uptime() < db->lease_end || observe(db, resumes ? RESUME_AGE : 0));
	revision->number = db->revision;
}

bool postgres_now(struct db *handle, int64_t *now)
{
	const struct pg_db *db = pg_of(handle);

	*now = pg_uptime() + db->clock_offset;
	return db->has_head;
}
