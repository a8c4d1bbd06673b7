/* Queues SQL statements, sends them in batches, and matches each response to its statement. */
#include "store/postgres/private.h"

#include "base/real-time.h"

#include <endian.h>
#include <stdlib.h>

/*
 * Number of queue entries to keep free, so that one more statement (up to two entries) and a
 * pipeline sync (one entry) always fit.
 */
#define QUEUE_RESERVE 4
/* Polling interval for checking the deadline and any buffered encrypted data, in milliseconds. */
#define POLL_MS 20

/* Statement parameters in PostgreSQL's binary format. */
struct parameters {
	Oid types[DB_VALUES_MAX];
	const char *values[DB_VALUES_MAX];
	int lengths[DB_VALUES_MAX], formats[DB_VALUES_MAX];
	uint64_t numbers[DB_VALUES_MAX];
	struct bytes wide[DB_VALUES_MAX];
};

static void convert(struct pg_db *db, const struct db_query *query, struct parameters *parameters)
{
	/* DB_NULL maps to OID 0, which lets the server infer the type. */
	static const Oid types[] = {
	    [DB_INTEGER] = OID_INT8, [DB_TEXT] = OID_TEXT, [DB_BLOB] = OID_BYTEA};

	for (size_t i = 0; i < query->n_values; i++) {
		const struct db_value *value = &query->values[i];
		bool is_number = value->type == DB_INTEGER;

		parameters->types[i] = types[value->type];
		parameters->formats[i] = 1;
		parameters->numbers[i] = htobe64((uint64_t)value->number);
		parameters->values[i] =
		    is_number ? (const void *)&parameters->numbers[i] : value->data;
		parameters->lengths[i] = (int)(is_number ? sizeof(uint64_t) : value->len);
		parameters->wide[i] = (struct bytes)BYTES_INIT;
		if (value->type == DB_TEXT && db->is_utf8)
			pg_text_widen(
			    &parameters->values[i], &parameters->lengths[i], &parameters->wide[i]);
		if (bytes_failed(&parameters->wide[i]))
			pg_fail_memory(db);
	}
}

/* Flushes the queue if it is full. Returns true if another statement can be queued. */
static bool can_queue(struct pg_db *db)
{
	if (db->failure.code == ERR_OK && !db->connection)
		pg_fail_lost(db);
	if (db->failure.code == ERR_OK && db->n_queued > QUEUE_MAX - QUEUE_RESERVE)
		(void)pg_wait(db);
	return db->failure.code == ERR_OK;
}

static bool add(struct pg_db *db, int is_sent, struct pg_request request)
{
	if (!is_sent) {
		pg_fail_lost(db);
		return false;
	}
	if (request.result)
		request.result->references++;
	db->queue[db->n_queued++] = request;
	return true;
}

static void send_query(struct pg_db *db, struct pg_statement *statement, const struct parameters *p,
    int count, struct pg_result *result)
{
	const struct pg_request request = {.result = result};

	if (!db->is_ready) {
		add(db,
		    pq.sendQueryParams(db->connection, statement->sql, count, p->types, p->values,
			p->lengths, p->formats, 1),
		    request);
		return;
	}
	if (!statement->is_prepared)
		statement->is_prepared = add(db,
		    pq.sendPrepare(
			db->connection, statement->name, statement->sql, count, p->types),
		    (struct pg_request){.prepares = statement});
	if (statement->is_prepared)
		add(db,
		    pq.sendQueryPrepared(db->connection, statement->name, count, p->values,
			p->lengths, p->formats, 1),
		    request);
}

static void queue(struct pg_db *db, const struct db_query *query, struct pg_result *result)
{
	struct pg_statement *statement = pg_statement_of(db, query->text);
	struct parameters p;

	if (!statement)
		pg_fail_memory(db);
	convert(db, query, &p);
	if (statement && can_queue(db))
		send_query(db, statement, &p, (int)query->n_values, result);
	for (size_t i = 0; i < query->n_values; i++)
		bytes_done(&p.wide[i]);
}

void pg_queue(struct pg_db *db, const struct db_query *query)
{
	queue(db, query, NULL);
}

struct pg_result *pg_queue_result(struct pg_db *db, const struct db_query *query)
{
	struct pg_result *result = calloc(1, sizeof(*result));

	if (!result) {
		pg_fail_memory(db);
		return NULL;
	}
	result->references = 1;
	queue(db, query, result);
	if (db->failure.code == ERR_OK)
		return result;
	pg_result_release(result);
	return NULL;
}

void pg_queue_once(struct pg_db *db, struct bytes *sql)
{
	if (bytes_failed(sql))
		pg_fail_memory(db);
	if (can_queue(db))
		add(db,
		    pq.sendQueryParams(
			db->connection, bytes_text(sql), 0, NULL, NULL, NULL, NULL, 1),
		    (struct pg_request){.result = NULL});
	bytes_done(sql);
}

void pg_send(struct pg_db *db)
{
	if (db->n_queued > 0 && !db->queue[db->n_queued - 1].is_sync)
		add(db, pq.pipelineSync(db->connection), (struct pg_request){.is_sync = true});
}

/*
 * libpq might read only part of a TLS or GSS record. The remainder then stays in a buffer that
 * poll() can't see, so encrypted connections need an extra read.
 */
bool pg_await(PGconn *connection, const struct deadline *deadline)
{
	const bool is_encrypted = pq.sslInUse(connection) || pq.gssEncInUse(connection);
	bool may_have_rest = is_encrypted;

	while (pq.isBusy(connection)) {
		const int unsent = pq.flush(connection);
		struct pollfd socket = {
		    pq.socket(connection), unsent > 0 ? POLLIN | POLLOUT : POLLIN, 0};
		const bool is_ready = real_poll(&socket, may_have_rest ? 0 : POLL_MS) > 0;

		if (unsent < 0 || socket.fd < 0 ||
		    ((is_ready || is_encrypted) && !pq.consumeInput(connection)))
			return false;
		/*
		 * Don't time out if a response has arrived, even after the deadline. This process
		 * might have been suspended while the server responded on time.
		 */
		if (!is_ready && pq.isBusy(connection) && deadline_has_passed(deadline))
			return false;
		may_have_rest = is_encrypted && is_ready;
	}
	return true;
}

static void handle_response(struct pg_db *db, const struct pg_request *request, PGresult *response)
{
	ExecStatusType status = pq.resultStatus(response);
	bool is_good = status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK;

	if (!is_good && request->prepares)
		request->prepares->is_prepared = false;
	if (!is_good)
		pg_fail(db, response);
	if (is_good && db->is_utf8)
		pg_text_narrow(response);
	if (is_good && request->result)
		request->result->pq = response;
	else
		pq.clear(response);
}

static int response_timeout_ms(const struct pg_db *db)
{
	if (!db->is_ready)
		return SET_UP_MS;
	return db->state == PG_WRITING && db->kind == DB_WRITE_BUNDLE ? LONG_IDLE_MS : RESPONSE_MS;
}

/*
 * Checks whether a session's first request failed because a pooler had no free connection.
 * PgBouncer uses SQLSTATE 08P01 for all of its own errors. A timeout doesn't show the cause.
 */
static void check_pool(struct pg_db *db, const PGresult *response, const struct deadline *deadline)
{
	const char *state = pq.resultErrorField(response, PG_DIAG_SQLSTATE);
	const char *message = pq.resultErrorField(response, PG_DIAG_MESSAGE_PRIMARY);

	if (!response && deadline_has_passed(deadline)) {
		pg_disconnect(db);
		error_raise(&db->failure, ERR_DATABASE_CONNECT, db->server.text,
		    "the server accepted the connection, but didn't respond. The network might "
		    "have failed, or a connection pool might be full (default_pool_size in "
		    "PgBouncer)");
	} else if (state && message && (strcmp(state, "08P01") == 0 || strcmp(state, "53300") == 0))
		pg_fail_no_session(db, message);
}

/* Reads the response to one request. Returns false if the connection is no longer usable. */
static bool receive(struct pg_db *db, const struct pg_request *request)
{
	const struct deadline deadline = deadline_after(response_timeout_ms(db));
	PGresult *response =
	    pg_await(db->connection, &deadline) ? pq.getResult(db->connection) : NULL;
	const char *severity = pq.resultErrorField(response, PG_DIAG_SEVERITY_NONLOCALIZED);
	ExecStatusType status = pq.resultStatus(response);

	/* An error without a severity comes from libpq itself, not from the server. */
	if (!response ||
	    (status == PGRES_FATAL_ERROR && (!severity || strcmp(severity, "ERROR") != 0))) {
		if (!db->is_ready)
			check_pool(db, response, &deadline);
		pq.clear(response);
		return false;
	}
	if (request->is_sync) {
		pq.clear(response);
		return status == PGRES_PIPELINE_SYNC;
	}
	handle_response(db, request, response);
	/* libpq terminates the results of each statement with NULL. */
	response = pq.getResult(db->connection);
	pq.clear(response);
	return !response;
}

int pg_wait(struct pg_db *db)
{
	pg_send(db);
	for (size_t i = 0; i < db->n_queued; i++) {
		if (!receive(db, &db->queue[i]))
			pg_fail_lost(db);
	}
	pg_queue_clear(db);
	/* Our server session is gone, even if the pooler later returns to session mode. */
	if (db->failure.code == ERR_DATABASE_POOLER && db->is_ready)
		pg_disconnect(db);
	return (int)db->failure.code;
}

int pg_run_query(struct pg_db *db, const struct db_query *query, struct pg_result **result)
{
	*result = pg_queue_result(db, query);
	if (pg_wait(db) == 0 && *result)
		return 0;
	pg_result_release(*result);
	*result = NULL;
	return error_never_ok((int)db->failure.code);
}

void pg_queue_clear(struct pg_db *db)
{
	for (size_t i = 0; i < db->n_queued; i++)
		pg_result_release(db->queue[i].result);
	db->n_queued = 0;
}
