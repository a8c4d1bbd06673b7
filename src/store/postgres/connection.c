/*
 * Connects to the PostgreSQL server and configures the session. Connection poolers in transaction
 * mode are rejected.
 */
#include "store/postgres/private.h"

#include "base/descriptor.h"
#include "base/text.h"

/*
 * How long to wait for the second connection when testing for a connection pooler. A pooler in
 * session mode might never serve that connection, because all of its sessions can be in use.
 */
#define POOLER_MS 300
/*
 * Number of times to test for a connection pooler in transaction mode. A single test can miss the
 * pooler if other clients are active.
 */
#define POOLER_ROUNDS 6

/* PostgreSQL 12 is the first version that supports plan_cache_mode. */
#define OLDEST_SERVER 12
/*
 * If a connection attempt fails within this many milliseconds, we assume that the server rejected
 * it, rather than that it timed out.
 */
#define REFUSAL_MS 1000
/*
 * Maximum number of attempts to apply the session settings. An attempt can be canceled if the
 * server has a very short statement_timeout.
 */
#define SESSION_TRIES 20

/* Connects with the SQL_ASCII client encoding, which stops the server from converting text. */
static PGconn *dial_options(const struct secret *options)
{
	static const char *const keywords[] = {"dbname", "client_encoding", NULL};
	const char *const values[] = {secret_text(options), "SQL_ASCII", NULL};

	return pq.connectdbParams(keywords, values, 1);
}

/*
 * Connects to the server. If the password in PGPASSWORD is rejected, retries with the password
 * file. The application might have set PGPASSWORD for a different database of its own.
 */
static PGconn *dial(const struct pg_db *db)
{
	static const char no_password[] = "password=''";
	const struct descriptor_fillers fillers = descriptor_fill_standard();
	struct secret options = SECRET_INIT;
	struct store_server server;
	PGconn *connection = NULL;

	if (pg_address_complete(&db->address, &server, &options, NULL) == 0)
		connection = dial_options(&options);
	if (connection && pq.status(connection) != CONNECTION_OK && server.has_variable_password &&
	    pq.connectionUsedPassword(connection) &&
	    secret_append(&options, no_password, strlen(no_password)) == 0) {
		PGconn *second = dial_options(&options);
		const bool retry_succeeded = pq.status(second) == CONNECTION_OK;

		pq.finish(retry_succeeded ? connection : second);
		connection = retry_succeeded ? second : connection;
	}
	secret_done(&options);
	descriptor_free_standard(&fillers);
	return connection;
}

/*
 * Checks whether the server refused the connection because it has too many clients. The message
 * might be translated, so we reconnect with a verbosity setting that reports the SQLSTATE code.
 */
static void detect_too_many_clients(struct pg_db *db)
{
	const struct descriptor_fillers fillers = descriptor_fill_standard();

	pq.setErrorVerbosity(db->connection, PQERRORS_SQLSTATE);
	pq.reset(db->connection);
	descriptor_free_standard(&fillers);
	if (strstr(pq.errorMessage(db->connection), ":  53300\n"))
		error_raise(&db->failure, ERR_DATABASE_FULL, db->server.text);
}

static int check_server(struct pg_db *db)
{
	const char *encoding = pq.parameterStatus(db->connection, "server_encoding");
	const int version = pq.serverVersion(db->connection) / 10000;

	db->is_utf8 = !encoding || strcmp(encoding, "UTF8") == 0;
	if (version < OLDEST_SERVER)
		return error_raisef(&db->failure, ERR_SHARE,
		    "The database %s runs on PostgreSQL %d, which is too old. Use PostgreSQL %d or "
		    "later",
		    db->server.text, version, OLDEST_SERVER);
	if (!db->is_utf8 && (starts_with(encoding, "EUC_") || starts_with(encoding, "MULE_")))
		return error_raisef(&db->failure, ERR_SHARE,
		    "The database %s uses the %s encoding, which can't store all key labels. Use a "
		    "database with the UTF8 encoding",
		    db->server.text, encoding);
	return 0;
}

/*
 * Discards server notices, which libpq would otherwise print to the application's standard error.
 */
static void ignore_notice(void *context UNUSED, const char *message UNUSED)
{
}

static const char backend_query[] = "SELECT pg_backend_pid()";

/*
 * Queries the backend process ID of the connection 'other'. Returns 0 if no response arrives before
 * the deadline. In that case, the next call continues to wait for the same response.
 */
static int64_t other_backend(PGconn *other, const struct deadline *deadline)
{
	int64_t backend = 0;

	if (pq.status(other) != CONNECTION_OK)
		return 0;
	(void)pq.sendQueryParams(other, backend_query, 0, NULL, NULL, NULL, NULL, 1);
	while (pg_await(other, deadline)) {
		PGresult *result = pq.getResult(other);

		if (!result)
			break;
		if (pq.resultStatus(result) == PGRES_TUPLES_OK)
			backend = pg_integer(result, 0, 0);
		pq.clear(result);
	}
	return backend;
}

/*
 * Detects a connection pooler in transaction mode, by checking whether two connections share a
 * backend process. If this test misses the pooler, pg_head_read() detects it later.
 */
static int check_pooler(struct pg_db *db)
{
	struct deadline deadline;
	PGconn *other;
	int rc = pg_run_integer_query(db, PLAIN(backend_query), &db->backend);

	if (rc != 0)
		return rc;
	other = dial(db);
	deadline = deadline_after(POOLER_MS);
	for (int i = 0; rc == 0 && i < POOLER_ROUNDS; i++) {
		const bool is_shared = other_backend(other, &deadline) == db->backend;
		int64_t again = 0;

		rc = pg_run_integer_query(db, PLAIN(backend_query), &again);
		if (rc == 0 && (is_shared || again != db->backend))
			rc = error_raise(&db->failure, ERR_DATABASE_POOLER, db->server.text);
	}
	pq.finish(other);
	return rc;
}

/*
 * Applies our session settings, and skips any that the server doesn't support. A connection pooler
 * could route this statement to another client's session, so the statement first checks the backend
 * process ID.
 *
 * The main settings are:
 * - TCP keepalives, which end the session after the client has been unreachable for 10 seconds.
 * - enable_seqscan=off, because every query has an index and the planner's statistics are often out
 *   of date.
 * - session_replication_role=origin instead of "replica", which would disable cascading deletes.
 *   The connection fails if the user isn't allowed to make this change.
 */
static int set_session(struct pg_db *db, bool *is_done, bool *is_published)
{
	static const char sql[] =
	    "SELECT count(set_config(name, value, false)), EXISTS (SELECT FROM pg_publication)"
	    " FROM (VALUES ('statement_timeout', '0'), ('transaction_timeout', '0'),"
	    " ('idle_session_timeout', '0'), ('search_path', ?),"
	    " ('idle_in_transaction_session_timeout', CAST(? AS text)),"
	    " ('lock_timeout', CAST(? AS text)), ('tcp_keepalives_idle', '4'),"
	    " ('tcp_keepalives_interval', '2'), ('tcp_keepalives_count', '3'),"
	    " ('tcp_user_timeout', '10000'), ('enable_seqscan', 'off'), ('jit', 'off'),"
	    " ('plan_cache_mode', 'force_generic_plan'), ('exit_on_error', 'off'),"
	    " ('default_transaction_isolation', 'read committed'), ('row_security', 'off'),"
	    " ('client_min_messages', 'error'), ('standard_conforming_strings', 'on'),"
	    " ('synchronous_commit', replace(current_setting('synchronous_commit'), 'off', 'on')),"
	    " ('session_replication_role',"
	    " replace(current_setting('session_replication_role'), 'replica', 'origin')))"
	    " AS wanted (name, value) WHERE current_setting(name, true) <> value"
	    " AND pg_backend_pid() = ?4 HAVING pg_backend_pid() = ?4";
	struct pg_result *result = NULL;
	int rc = ERR_DATABASE;

	for (int i = 0; rc == ERR_DATABASE && i < SESSION_TRIES; i++) {
		error_clear(&db->failure);
		rc = pg_run_query(db,
		    QUERY(sql, 4, TEXT(db->schema), INTEGER(LONG_IDLE_MS),
			INTEGER(RESPONSE_MS - 5000), INTEGER(db->backend)),
		    &result);
	}
	*is_done = rc == 0 && pq.ntuples(result->pq) == 1;
	*is_published = *is_done && pg_integer(result->pq, 0, 1) != 0;
	pg_result_release(result);
	return rc;
}

/*
 * Configures a new connection. Applying the session settings requires the backend process ID, but a
 * connection pooler reports a fake one. If the first attempt has no effect, we check that the
 * pooler is supported, get the real ID, and retry.
 */
static int set_up(struct pg_db *db)
{
	bool is_done = false, is_published = false;
	int rc;

	pq.setNoticeProcessor(db->connection, ignore_notice, NULL);
	db->socket = descriptor_adopt(pq.socket(db->connection));
	if (!db->socket || !pq.enterPipelineMode(db->connection))
		return error_raise(&db->failure, ERR_MEMORY);
	/*
	 * Use nonblocking mode so that writes can time out. GSS connections stay blocking, because
	 * older versions of libpq mishandle their partial writes.
	 */
	pq.setnonblocking(db->connection, !pq.gssEncInUse(db->connection));
	db->backend = pq.backendPID(db->connection);
	rc = set_session(db, &is_done, &is_published);
	if (rc == 0 && !is_done)
		rc = check_pooler(db);
	if (rc == 0 && !is_done)
		rc = set_session(db, &is_done, &is_published);
	if (rc == 0 && !is_done)
		return error_raise(&db->failure, ERR_DATABASE_POOLER, db->server.text);
	if (is_published) {
		/*
		 * The database uses logical replication, which requires a replica identity on every
		 * table. Try to add any that are missing. Only a table's owner can do this, so
		 * ignore errors to let other users connect.
		 */
		pg_queue(db, PLAIN("SELECT set_config('lock_timeout', '2000', true)"));
		pg_queue_identities(db);
		if (pg_wait(db) != ERR_DATABASE_LOST)
			error_clear(&db->failure);
	}
	return (int)db->failure.code;
}

int pg_connect(struct pg_db *db)
{
	const struct deadline soon = deadline_after(REFUSAL_MS);

	/* Reconnect if the application has closed our socket. */
	if (db->connection && !descriptor_verify(db->socket))
		pg_disconnect(db);
	if (db->connection)
		return 0;
	db->connection = dial(db);
	if (!db->connection)
		pg_fail_memory(db);
	else if (pq.status(db->connection) != CONNECTION_OK)
		pg_fail_connect(db, pq.errorMessage(db->connection));
	else
		db->is_ready = check_server(db) == 0 && set_up(db) == 0;
	if (db->failure.code == ERR_DATABASE_CONNECT &&
	    pq.status(db->connection) != CONNECTION_OK && !deadline_has_passed(&soon))
		detect_too_many_clients(db);
	if (!db->is_ready)
		pg_disconnect(db);
	return (int)db->failure.code;
}

/*
 * Speeds up the first HSM login by sending a dummy query, without waiting for the response. The
 * query makes the server load the catalog entries for the tables that a login uses, which takes
 * several milliseconds. To avoid deadlocks, it accesses the 'head' table first, as other
 * transactions do.
 */
void postgres_warm_up(struct db *handle)
{
	static const char sql[] =
	    "SELECT (SELECT count(*) FROM login WHERE partition = 0),"
	    " (SELECT max(sequence) FROM audit WHERE partition = 0),"
	    " (SELECT count(*) FROM key LEFT JOIN key_version ON id = key.version"
	    " WHERE partition = 0 AND label = '' AND strpos(owner || sharees, ' ') > class + 0),"
	    " (SELECT count(*) FROM pg_locks WHERE CAST(objid AS bigint) = 0) FROM head LIMIT 0";
	struct pg_db *db = pg_of(handle);

	if (db->is_warm || !db->connection || db->state != PG_IDLE ||
	    !descriptor_verify(db->socket))
		return;
	db->is_warm = true;
	pg_queue(db, PLAIN(sql));
	pg_send(db);
	error_clear(&db->failure);
}

void pg_disconnect(struct pg_db *db)
{
	bool is_own;

	if (!db->connection)
		return;
	/*
	 * Call PQfinish() only if we still own the socket. The application might have closed the
	 * descriptor and reused it for another file, which libpq would then write to and close.
	 */
	is_own = !db->socket || pq.socket(db->connection) < 0 || descriptor_verify(db->socket);
	descriptor_disown(db->socket);
	if (is_own)
		pq.finish(db->connection);
	db->connection = NULL;
	db->socket = NULL;
	db->is_ready = db->is_warm = false;
	db->has_unreported_loss = db->has_unreported_loss || db->base.slot != 0;
	db->base.slot = 0;
	pg_queue_clear(db);
	for (struct pg_statement *statement = db->statements; statement;
	    statement = statement->next)
		statement->is_prepared = false;
	pg_head_invalidate(db);
}
