/*
 * Caches query results to avoid round trips. A result is valid until one of the tables that it
 * reads changes. Our own changes invalidate the cache as soon as they are queued. Changes by other
 * connections are detected when we read the 'head' table.
 */
#include "store/postgres/private.h"

#define ROWS_MAX 64

void pg_cache_invalidate(struct pg_db *db, uint64_t tables)
{
	db->tick++;
	for (size_t i = 0; i < SCHEMA_TABLES; i++) {
		if ((tables & TABLE_BIT(i)) != 0)
			db->changed_at[i] = db->tick;
	}
}

static void evict(struct pg_result **place)
{
	pg_result_release(*place);
	*place = NULL;
}

void pg_cache_clear(struct pg_db *db)
{
	for (size_t i = 0; i < CACHE_MAX; i++)
		evict(&db->cache[i]);
}

static bool is_valid(const struct pg_db *db, const struct pg_result *result)
{
	for (size_t i = 0; i < SCHEMA_TABLES; i++) {
		if ((result->statement->reads & TABLE_BIT(i)) != 0 &&
		    db->changed_at[i] > result->tick)
			return false;
	}
	return true;
}

static bool matches_query(const struct pg_result *result, const struct pg_statement *statement,
    const struct bytes *parameters)
{
	return result->statement == statement && result->parameters.len == parameters->len &&
	       memcmp(bytes_text(&result->parameters), bytes_text(parameters), parameters->len) ==
		   0;
}

/*
 * Returns the cache slot that contains a valid result for the query. On a cache miss, returns an
 * empty slot, evicting an old result if necessary.
 */
static struct pg_result **find(
    struct pg_db *db, const struct pg_statement *statement, const struct bytes *parameters)
{
	struct pg_result **oldest = db->cache;

	for (struct pg_result **place = db->cache; place < db->cache + CACHE_MAX; place++) {
		if (*place && matches_query(*place, statement, parameters)) {
			if (is_valid(db, *place))
				return place;
			oldest = place;
			break;
		}
		if (*oldest && (!*place || (*place)->used < (*oldest)->used))
			oldest = place;
	}
	evict(oldest);
	return oldest;
}

struct pg_result *pg_cached(
    struct pg_db *db, const struct pg_statement *statement, const struct db_query *query)
{
	struct bytes parameters = BYTES_INIT;
	struct pg_result **place, *result;

	db_encode_values(query, &parameters);
	if (bytes_failed(&parameters) || (db->state == PG_IDLE && !db->base.is_cached_read) ||
	    statement->is_volatile || statement->reads == 0) {
		bytes_done(&parameters);
		return pg_queue_result(db, query);
	}
	place = find(db, statement, &parameters);
	result = *place ? *place : pg_queue_result(db, query);
	/*
	 * Don't cache results in an append-only transaction. Such a transaction doesn't check for
	 * changes by other connections, so we couldn't tell when its results become stale.
	 */
	if (result && !*place && db->state != PG_APPENDING) {
		result->statement = statement;
		result->parameters = parameters;
		result->tick = db->tick;
		parameters = (struct bytes)BYTES_INIT;
		*place = result;
	}
	if (result && *place) {
		result->references++;
		result->used = ++db->tick;
	}
	bytes_done(&parameters);
	return result;
}

void pg_cache_trim(struct pg_db *db, const struct pg_result *result)
{
	for (size_t i = 0; pq.ntuples(result->pq) > ROWS_MAX && i < CACHE_MAX; i++) {
		if (db->cache[i] == result)
			evict(&db->cache[i]);
	}
}
