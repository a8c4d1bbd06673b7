/*
 * Internal declarations for the PostgreSQL driver.
 *
 * Round trips dominate the cost, so the driver uses libpq's pipeline mode. Statements are queued,
 * and are sent only when a result is needed. The first error in a transaction is saved in
 * db->failure, and nothing more is queued until the transaction ends. See "Shared estates" in
 * docs/design/storage.md.
 */
#ifndef LOCALHSM_STORE_POSTGRES_PRIVATE_H
#define LOCALHSM_STORE_POSTGRES_PRIVATE_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/locks.h"
#include "base/ports.h"
#include "store/driver.h"
#include "store/postgres/libpq.h"
#include "store/schema.h"
#include "store/share.h"

#include <string.h>
#include <sys/stat.h>

/* OIDs of the data types that we use, from the pg_type catalog. */
enum { OID_BYTEA = 17, OID_INT8 = 20, OID_TEXT = 25 };

/* How long the server lets a write transaction stay idle, in milliseconds. */
#define WRITER_IDLE_MS 10000
/* Idle timeout for read transactions and long-running write transactions, in milliseconds. */
#define LONG_IDLE_MS 300000
/* How long to wait for a response from the server, in milliseconds. */
#define RESPONSE_MS 30000
/*
 * Timeout for a session's first response. It can be short because the first request doesn't wait
 * for a lock.
 */
#define SET_UP_MS 10000

/*
 * An SQL expression that is true if the server is read-only. Unlike transaction_read_only, it
 * doesn't depend on the current transaction's mode.
 */
#define IS_READ_ONLY                                                                               \
	"(pg_is_in_recovery() OR CAST(current_setting('default_transaction_read_only') AS "        \
	"boolean))"

#define QUEUE_MAX 512
#define CACHE_MAX 128

/* A set of tables is a bit mask with one bit for each entry in schema_tables. */
static_assert(SCHEMA_TABLES <= 64, "a set of tables is a uint64_t");
#define TABLE_BIT(index) (UINT64_C(1) << (index))

/*
 * A reference-counted query result, which is shared by the request queue, the cache, and open
 * cursors.
 */
struct pg_result {
	PGresult *pq; /* NULL while the statement is pending, or if it failed */
	int references;
	/* The remaining fields are set only for cached results. */
	const struct pg_statement *statement;
	struct bytes parameters;
	/*
	 * Logical time at which the query was queued. The cached result is stale if any table that
	 * the query reads has changed since then.
	 */
	uint64_t tick;
	uint64_t used;
};

struct pg_rows {
	struct db_rows base;
	/* The rows being read. NULL if the cursor is closed and can be reused. */
	struct pg_result *result;
	int row;
	struct pg_rows *next;
};

struct pg_statement {
	const char *text; /* The caller's SQL string, whose address is the lookup key */
	char *sql;        /* The SQL translated for PostgreSQL */
	char name[16];
	bool is_prepared;
	bool undoes;      /* True if the statement rolls back to a savepoint */
	bool is_volatile; /* True if the result must not be cached */
	uint64_t reads, writes;
	struct pg_rows *rows;
	struct pg_statement *next;
};

/* A queued request that is waiting for the server's response. */
struct pg_request {
	bool is_sync;
	struct pg_statement *prepares;
	struct pg_result *result;
};

/*
 * The single row of the 'head' table, which tracks changes. The change markers are random numbers,
 * because a counter could repeat a value after a server crash.
 */
struct pg_head {
	int64_t version, generation;
	int64_t commit_mark; /* Random ID of the last commit that held the write lock */
	/* Random ID of the last commit that changed data other than logins and logs */
	int64_t data_mark;
	int64_t table_marks[SCHEMA_TABLES];
};

enum pg_state { PG_IDLE, PG_READING, PG_WRITING, PG_APPENDING };

struct pg_db {
	struct db base;
	const struct ports *ports;
	char *home, *address_path;
	/*
	 * The result of stat() on the address file (estate.shared) when the database was opened. It
	 * is all zeros if the file didn't exist.
	 */
	struct stat address_file;
	struct store_address address;
	struct store_server server;
	char schema[STORE_NAME_MAX + 16]; /* Schema name as a quoted SQL identifier */
	_Atomic bool is_replaced;

	PGconn *connection; /* NULL if we must connect before the next transaction */
	struct descriptor *socket;
	int64_t backend;
	bool is_ready; /* True once the session is configured and can use prepared statements */
	bool is_warm;
	bool is_utf8;      /* True if the database encoding is UTF8. See text.c. */
	bool is_read_only; /* True if the server was read-only at the last check */
	/*
	 * True if a lost database connection has logged this process out of its HSMs, and the
	 * caller has not been told yet.
	 */
	bool has_unreported_loss;
	struct pg_statement *statements;
	struct pg_request queue[QUEUE_MAX];
	size_t n_queued;

	enum pg_state state;
	enum db_write kind;
	/* True if this transaction drops all tables, including 'head' and 'receipt'. */
	bool is_dropping;
	struct error failure; /* The first error in the current transaction */
	int wait_ms;
	/* After a lock timeout, we don't wait for the write lock again until this time. */
	struct deadline no_wait;
	uint64_t written; /* Set of tables that the current transaction has modified */
	/*
	 * The advisory locks that show which client processes are running. The list is cached for
	 * the current transaction.
	 */
	struct pg_result *slots;

	bool has_head;
	struct pg_head head;
	struct bytes envelope;
	/* System uptime when 'head' was received from the server, or 0 if 'head' is stale */
	int64_t head_time;
	/* System uptime when we last asked the server whether the database has changed */
	int64_t asked_at;
	int64_t settings_time; /* Uptime when the database and role settings were last checked */
	int64_t clock_offset;  /* Add this to pg_uptime() to get the server's current time. */
	struct db_changes changes;
	uint64_t revision;

	struct pg_result *cache[CACHE_MAX];
	uint64_t tick, changed_at[SCHEMA_TABLES];
};

static inline struct pg_db *pg_of(struct db *handle)
{
	return (struct pg_db *)handle;
}

/*
 * The following macros build the driver's internal queries and their parameters. The SQL must be a
 * static string, because its address is the key in the prepared statement cache.
 */
#define INTEGER(value) {DB_INTEGER, (value)}
#define TEXT(value) {DB_TEXT, 0, (value), strlen(value)}
#define BLOB(data, len) {DB_BLOB, 0, (len) > 0 ? (const void *)(data) : "", (len)}
#define PLAIN(sql) (&(const struct db_query){.text = (sql)})
#define QUERY(sql, count, ...) (&(const struct db_query){(sql), 0, (count), {__VA_ARGS__}})

/* Declares the functions that implement postgres_driver. */
DB_FUNCTIONS(DB_PROTOTYPE, postgres)
bool postgres_now(struct db *handle, int64_t *now);
int postgres_slot_check(struct db *handle, struct error *err);
void postgres_expect(struct db *handle, const struct db_query *query);
void postgres_warm_up(struct db *handle);

/* Returns the connection option that has the specified keyword, or NULL if there is none. */
PQconninfoOption *pg_option(PQconninfoOption *options, const char *keyword);
/*
 * Like store_address_describe(), but also appends the complete libpq connection string to 'text'.
 */
MUST_CHECK int pg_address_complete(const struct store_address *address, struct store_server *server,
    struct secret *text, struct error *err);

/*
 * Builds a full libpq connection string, and appends it to 'text'. 'given' contains the user's
 * options, and 'implied' contains libpq's defaults. Options from the service file are added to
 * 'given'. Returns false if memory runs out.
 */
bool pg_options_complete(const struct store_address *address, PQconninfoOption *given,
    const PQconninfoOption *implied, struct store_server *server, struct secret *text);

/*
 * Converts Latin-1 text to UTF-8 in 'wide', and points *text to the result. ASCII text is left
 * unchanged.
 */
void pg_text_widen(const char **text, int *len, struct bytes *wide);
/*
 * Converts the text columns of a result from UTF-8 to Latin-1 in place. Afterward, PQgetlength() is
 * no longer valid for those columns.
 */
void pg_text_narrow(PGresult *result);

/*
 * Queues a statement that sets a replica identity on each table that has none. Logical replication
 * requires one.
 */
void pg_queue_identities(struct pg_db *db);

/*
 * Connects to the server unless already connected. Call this outside a transaction. Returns
 * db->failure.code.
 */
MUST_CHECK int pg_connect(struct pg_db *db);
void pg_disconnect(struct pg_db *db);

/*
 * Queues a statement, and discards its result. An error is saved in db->failure, and nothing more
 * is queued after that.
 */
void pg_queue(struct pg_db *db, const struct db_query *query);
/* Like pg_queue(), but returns a result that the caller must release. Returns NULL on failure. */
struct pg_result *pg_queue_result(struct pg_db *db, const struct db_query *query);
/* Queues a one-time statement without translating or preparing it, and frees 'sql'. */
void pg_queue_once(struct pg_db *db, struct bytes *sql);
/* Sends the queued statements without waiting. The next pg_wait() reads the responses. */
void pg_send(struct pg_db *db);
/* Sends the queued statements and reads all responses. Returns db->failure.code. */
int pg_wait(struct pg_db *db);
/* Queues a query and waits for its result. Sets *result to NULL on failure. */
int pg_run_query(struct pg_db *db, const struct db_query *query, struct pg_result **result);
/*
 * Waits for the connection's next result. Returns false if the deadline passes or the connection
 * fails.
 */
bool pg_await(PGconn *connection, const struct deadline *deadline);
void pg_queue_clear(struct pg_db *db);

/* Like pg_run_query(), but returns only the first column of the first row, or 0 if there are no
 * rows. */
int pg_run_integer_query(struct pg_db *db, const struct db_query *query, int64_t *value);

/* The pg_fail*() functions record an error in db->failure. */
void pg_fail(struct pg_db *db, const PGresult *result);
void pg_fail_lost(struct pg_db *db); /* Records that the connection was lost, and disconnects. */
/* The next three functions record an error and also disconnect. */
void pg_fail_pooler(struct pg_db *db);
void pg_fail_read_only(struct pg_db *db, const char *reason);
void pg_fail_no_session(struct pg_db *db, const char *message);
void pg_fail_memory(struct pg_db *db);
void pg_fail_connect(struct pg_db *db, const char *message);
void pg_fail_version(struct pg_db *db);
/* Records that the tables on the server don't exist or were replaced. */
void pg_fail_missing(struct pg_db *db);
/*
 * Copies db->failure to 'err', and returns its code. Outside a transaction, also clears
 * db->failure.
 */
int pg_report(struct pg_db *db, struct error *err);

/*
 * Returns the cached statement for an SQL string, and creates it if necessary. Returns NULL if
 * memory runs out.
 */
struct pg_statement *pg_statement_of(struct pg_db *db, const char *text);
void pg_statements_free(struct pg_db *db);
/*
 * Appends a table's column definitions, translated to PostgreSQL types. Row IDs come from a
 * sequence named <table>_counter.
 */
void pg_translate_columns(const struct schema_table *table, struct bytes *sql);

/* Releases a reference to a result. 'result' may be NULL. */
void pg_result_release(struct pg_result *result);
int64_t pg_integer(const PGresult *result, int row, int column);
/*
 * Opens a cursor on 'result', and takes ownership of the caller's reference. Returns false if
 * memory runs out.
 */
bool pg_rows_open(struct pg_statement *statement, struct pg_result *result, struct db_rows **rows);

/*
 * Returns the cached result of a query, or queues the query if no result is cached. The caller must
 * release the result. Returns NULL on failure.
 */
struct pg_result *pg_cached(
    struct pg_db *db, const struct pg_statement *statement, const struct db_query *query);
void pg_cache_invalidate(struct pg_db *db, uint64_t tables);
void pg_cache_clear(struct pg_db *db);
/*
 * Evicts 'result' from the cache if it has too many rows. Call this after the result has arrived,
 * while holding a reference to it.
 */
void pg_cache_trim(struct pg_db *db, const struct pg_result *result);

/* Returns the system uptime in microseconds. */
int64_t pg_uptime(void);
/*
 * Sends the queued statements, and waits for their results. Also reads the 'head' table to detect
 * changes by other connections. Returns 0 or the error code in db->failure.
 */
int pg_head_read(struct pg_db *db);
/*
 * Like pg_head_read(), but also returns ERR_DATABASE_SCHEMA if the schema version differs from
 * ours.
 */
int pg_head_check(struct pg_db *db);
/*
 * Queues an update of the 'head' table, which tells other connections about this commit. 'mark' is
 * a random ID for the commit. Stores the updated row in *head.
 */
void pg_head_write(struct pg_db *db, int64_t mark, bool only_logs, struct pg_head *head);
/*
 * Sleeps briefly after a commit, until other hosts' caches have expired. This guarantees that every
 * host sees the change by the time the commit returns. See LEASE in head.c.
 */
void pg_head_wait_for_leases(void);
/* Invalidates all cached data, because anything in the database might have changed. */
void pg_head_invalidate(struct pg_db *db);

/*
 * Connects if necessary, and calls 'step'. If an existing connection turns out to be broken or
 * read-only, reconnects and calls 'step' again. Returns db->failure.code.
 */
int pg_start(struct pg_db *db, int (*step)(struct pg_db *db));
/*
 * Begins a transaction of type db->kind, and acquires the write lock. 'step' must send the queued
 * statements and wait for their results.
 */
int pg_lock(struct pg_db *db, int (*step)(struct pg_db *db));
/* Rolls back the transaction, but preserves db->failure. */
void pg_abort(struct pg_db *db);
/* Resets the driver's transaction state, without contacting the server. */
void pg_end(struct pg_db *db);

#endif
