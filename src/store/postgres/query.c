/* Runs the store's SQL statements on PostgreSQL. */
#include "store/postgres/private.h"

/*
 * Looks up the statement for a query, and connects if necessary. Returns NULL if the transaction
 * has failed.
 */
static struct pg_statement *begin_statement(struct pg_db *db, const struct db_query *query)
{
	struct pg_statement *statement = pg_statement_of(db, query->text);

	if (!statement)
		pg_fail_memory(db);
	if (db->state == PG_IDLE && statement && pg_connect(db) != 0)
		return NULL;
	return db->failure.code == ERR_OK ? statement : NULL;
}

int postgres_run(struct db *handle, const struct db_query *query, struct error *err)
{
	struct pg_db *db = pg_of(handle);
	const struct pg_statement *statement;

	if (db->state != PG_WRITING && db->state != PG_APPENDING)
		return error_raise(
		    err, ERR_INTERNAL, "the database was modified outside a write transaction");
	statement = begin_statement(db, query);
	if (!statement)
		return pg_report(db, err);
	pg_queue(db, query);
	db->written |= statement->writes;
	db->changes.own += statement->writes != 0;
	pg_cache_invalidate(db, statement->undoes ? db->written : statement->writes);
	return pg_report(db, err);
}

/* Runs a query, or uses its cached result, and opens a cursor. Returns db->failure.code. */
static int ask(struct pg_db *db, const struct db_query *query, struct db_rows **out)
{
	struct pg_statement *statement = begin_statement(db, query);
	struct pg_result *result = statement ? pg_cached(db, statement, query) : NULL;

	if (!result || (!result->pq && pg_wait(db) != 0)) {
		pg_result_release(result);
		return (int)db->failure.code;
	}
	pg_cache_trim(db, result);
	if (!pg_rows_open(statement, result, out))
		pg_fail_memory(db);
	return (int)db->failure.code;
}

/*
 * Outside a transaction, a query is retried once, because the connection might have broken while it
 * was idle.
 */
int postgres_query(
    struct db *handle, const struct db_query *query, struct db_rows **out, struct error *err)
{
	struct pg_db *db = pg_of(handle);
	const bool may_repeat = db->state == PG_IDLE && db->connection;
	int rc = ask(db, query, out);

	if (rc == ERR_DATABASE_LOST && may_repeat) {
		error_clear(&db->failure);
		rc = ask(db, query, out);
	}
	return rc == 0 ? 0 : pg_report(db, err);
}

void postgres_expect(struct db *handle, const struct db_query *query)
{
	struct pg_db *db = pg_of(handle);
	const struct pg_statement *statement =
	    db->state != PG_IDLE ? begin_statement(db, query) : NULL;

	if (statement)
		pg_result_release(pg_cached(db, statement, query));
}

int pg_run_integer_query(struct pg_db *db, const struct db_query *query, int64_t *value)
{
	struct pg_result *result = NULL;
	int rc = pg_run_query(db, query, &result);

	*value = rc == 0 && pq.ntuples(result->pq) > 0 ? pg_integer(result->pq, 0, 0) : 0;
	pg_result_release(result);
	return rc;
}

int postgres_last_id(struct db *handle, int64_t *id, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	(void)pg_run_integer_query(db, PLAIN("SELECT lastval()"), id);
	return pg_report(db, err);
}
