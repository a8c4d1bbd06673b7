/*
 * Converts PostgreSQL errors to localhsm errors. Only the first error in a transaction is reported.
 */
#include "store/postgres/private.h"

#include "base/text.h"
#include "base/utf8.h"

#include <inttypes.h>
#include <stdio.h>

#define REASON_SIZE 512

/*
 * Converts a libpq message to a single line of safe characters. Removes libpq's indented hints and
 * the final period.
 */
static void flatten(const char *message, char reason[REASON_SIZE])
{
	size_t len = 0;

	while (*message != '\0') {
		size_t line = strcspn(message, "\n");

		if (*message != '\t' && line > 0 && len < REASON_SIZE - 1) {
			(void)snprintf(reason + len, REASON_SIZE - len, "%s%.*s",
			    len > 0 ? "; " : "", (int)line, message);
			len = strlen(reason);
		}
		message += line + (message[line] == '\n');
	}
	len -= len > 0 && reason[len - 1] == '.';
	reason[len] = '\0';
	for (size_t i = 0; i < len;) {
		const size_t n = utf8_length(reason + i, len - i);

		if (n == 0 || utf8_is_unsafe(reason + i, n))
			reason[i++] = '?';
		else
			i += n;
	}
}

/* Returns true if the last server that libpq tried reported the parameter 'name' as "on". */
static bool has_reported(const struct pg_db *db, const char *name)
{
	const char *value = pq.parameterStatus(db->connection, name);

	return value && strcmp(value, "on") == 0;
}

/* Classifies a connection failure by its message, because libpq provides no error code for it. */
void pg_fail_connect(struct pg_db *db, const char *message)
{
	static const char *const full[] = {"too many clients", "too many connections",
	    "connection slots are reserved", "no more connections allowed"};
	char reason[REASON_SIZE];

	flatten(message, reason);
	error_raise(&db->failure, ERR_DATABASE_CONNECT, db->server.text, reason);
	if (has_reported(db, "default_transaction_read_only") || has_reported(db, "in_hot_standby"))
		pg_fail_read_only(db, reason);
	for (size_t i = 0; i < ARRAY_LENGTH(full); i++) {
		if (strstr(message, full[i]))
			error_raise(&db->failure, ERR_DATABASE_FULL, db->server.text);
	}
}

void pg_fail_lost(struct pg_db *db)
{
	pg_disconnect(db);
	if (db->failure.code == ERR_OK)
		error_raise(&db->failure, ERR_DATABASE_LOST, db->server.text);
}

void pg_fail_read_only(struct pg_db *db, const char *reason)
{
	error_raise(&db->failure, ERR_DATABASE_CONNECT, db->server.text, reason);
	error_append(&db->failure,
	    ". A read-only server might be missing recent changes. Connect to the primary server, "
	    "and make sure that default_transaction_read_only is off");
	if (db->server.allows_read_only)
		error_append(&db->failure,
		    ". To skip read-only servers, change "
		    "target_session_attrs to read-write in the database URL");
	if (db->is_ready)
		pg_disconnect(db);
}

void pg_fail_pooler(struct pg_db *db)
{
	error_raise(&db->failure, ERR_DATABASE_POOLER, db->server.text);
	if (db->is_ready)
		pg_disconnect(db);
}

/*
 * Reports that a connection pooler, such as PgBouncer, accepted our connection but never assigned
 * it a server session. This can happen because a pooler makes clients wait until a server
 * connection is free.
 */
void pg_fail_no_session(struct pg_db *db, const char *message)
{
	char reason[REASON_SIZE];

	flatten(message, reason);
	pg_disconnect(db);
	error_raise(&db->failure, ERR_DATABASE_FULL, db->server.text);
	error_append(&db->failure,
	    ". The connection pooler didn't provide a session (%s). Either the pool is full, or "
	    "the pooler can't reach the server. If the pool is full, increase default_pool_size in "
	    "PgBouncer",
	    reason);
}

void pg_fail_memory(struct pg_db *db)
{
	if (db->failure.code == ERR_OK)
		error_raise(&db->failure, ERR_MEMORY);
}

static void pg_fail_busy(struct pg_db *db)
{
	char seconds[16];

	(void)snprintf(seconds, sizeof(seconds), "%d", db->wait_ms / 1000);
	error_raise(&db->failure, ERR_ESTATE_BUSY, "a process on this or another host", seconds);
}

void pg_fail_version(struct pg_db *db)
{
	char theirs[24], ours[24];

	(void)snprintf(theirs, sizeof(theirs), "%" PRId64, db->head.version);
	(void)snprintf(ours, sizeof(ours), "%d", SCHEMA_VERSION);
	error_raise(&db->failure, ERR_DATABASE_SCHEMA, db->address.name, theirs, ours);
	if (db->head.version > SCHEMA_VERSION) {
		error_append(&db->failure, ". Install a newer version of localhsm on this host");
		return;
	}
	error_append(&db->failure, "{advice}. Run 'localhsm upgrade' after you install this "
				   "version of localhsm on all hosts");
	db->failure.cause = CAUSE_SCHEMA_OLDER;
}

void pg_fail_missing(struct pg_db *db)
{
	db->is_replaced = db->has_head;
	if (db->has_head)
		error_raise(&db->failure, ERR_ESTATE_REPLACED, db->home);
	else
		error_raise(
		    &db->failure, ERR_DATABASE_NO_ESTATE, db->server.text, db->address.name);
}

/*
 * Classifies an error by its SQLSTATE code. The codes are listed in appendix A of the PostgreSQL
 * manual.
 */
void pg_fail(struct pg_db *db, const PGresult *result)
{
	const char *state = pq.resultErrorField(result, PG_DIAG_SQLSTATE);
	const char *message = pq.resultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
	struct error *failure = &db->failure;
	char reason[REASON_SIZE];

	if (failure->code != ERR_OK)
		return;
	flatten(message ? message : "the server reported no reason", reason);
	if (!state)
		state = "";
	if (starts_with(state, "55P03"))
		pg_fail_busy(db);
	else if (starts_with(state, "42P01") && strstr(reason, "head"))
		pg_fail_missing(db);
	else if (starts_with(state, "26000") || starts_with(state, "42P05"))
		error_raise(failure, ERR_DATABASE_POOLER, db->server.text);
	else if (starts_with(state, "23") || starts_with(state, "42P01") ||
		 starts_with(state, "42703"))
		error_raise(failure, ERR_ESTATE_ALTERED, reason);
	else if (starts_with(state, "53100") || starts_with(state, "25006"))
		error_raise(failure, ERR_ESTATE_WRITE, db->server.text, reason);
	else
		error_raise(failure, ERR_DATABASE, db->server.text, reason);
	/*
	 * SQLSTATE 55000 occurs if we update a replicated table that has no replica identity. That
	 * can happen if logical replication was set up after this session started.
	 */
	if (starts_with(state, "55000"))
		error_advise(failure, "If the database uses logical replication, run 'localhsm "
				      "upgrade' to add replica identities to the tables.");
}

int pg_report(struct pg_db *db, struct error *err)
{
	enum error_code code = db->failure.code;

	if (code == ERR_OK)
		return 0;
	if (err)
		*err = db->failure;
	if (code == ERR_DATABASE_LOST)
		db->has_unreported_loss = false;
	if (db->state == PG_IDLE)
		error_clear(&db->failure);
	return (int)code;
}
