/*
 * Detects which client processes are still running. Each process holds an advisory lock, which the
 * server releases when the session ends.
 */
#include "store/postgres/private.h"

static int acquire_slot(struct pg_db *db)
{
	uint64_t random = 0;
	int64_t is_taken = 0;
	int rc = 0;

	while (rc == 0 && is_taken == 0) {
		rc = ports_random(db->ports, &random, sizeof(random), &db->failure);
		random = random >> 1 | 1;
		if (rc == 0)
			rc = pg_run_integer_query(db,
			    QUERY("SELECT pg_try_advisory_lock(?)", 1, INTEGER((int64_t)random)),
			    &is_taken);
	}
	if (rc != 0)
		return rc;
	db->base.slot = (int64_t)random;
	db->has_unreported_loss = false;
	return 0;
}

int postgres_slot_check(struct db *handle, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	if (db->has_unreported_loss && db->failure.code == ERR_OK)
		error_raise(&db->failure, ERR_DATABASE_LOST, db->server.text);
	return pg_report(db, err);
}

int postgres_slot_take(struct db *handle, struct error *err)
{
	struct pg_db *db = pg_of(handle);

	if (db->state == PG_IDLE)
		(void)pg_start(db, acquire_slot);
	else if (db->failure.code == ERR_OK)
		(void)acquire_slot(db);
	return pg_report(db, err);
}

/*
 * Checks whether a client process is still running, by looking for its advisory lock. We query the
 * locks only once per transaction. That is safe because a client acquires its lock before it logs
 * in to an HSM, so the result covers every login that this transaction can see.
 */
int postgres_slot_alive(struct db *handle, int64_t slot, bool *alive, struct error *err)
{
	static const char sql[] =
	    "SELECT CAST(classid AS bigint) << 32 | CAST(objid AS bigint) FROM pg_locks"
	    " WHERE locktype = 'advisory' AND objsubid = 1 AND granted";
	struct pg_db *db = pg_of(handle);

	*alive = slot != 0 && slot == handle->slot;
	if (*alive)
		return 0;
	if (!db->slots && pg_run_query(db, PLAIN(sql), &db->slots) != 0)
		return pg_report(db, err);
	for (int row = 0; !*alive && row < pq.ntuples(db->slots->pq); row++)
		*alive = pg_integer(db->slots->pq, row, 0) == slot;
	if (db->state == PG_IDLE)
		pg_end(db);
	return 0;
}
