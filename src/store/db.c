/* Selects the database driver, and forwards each call to it. */
#include "store/db.h"

#include "base/error.h"
#include "base/sandbox.h"
#include "base/trial.h"
#include "store/driver.h"

#include <stdlib.h>

int db_new(const struct db_location *place, struct db **db, struct error *err)
{
	/*
	 * 'localhsm drill' runs commands in a sandbox while it injects failures. The sandbox
	 * protects only files, so we must also keep those commands from modifying the user's
	 * PostgreSQL database.
	 */
	if (place->address && sandbox_variable(TRIAL_DIRECTORY)) {
		sandbox_report_refusal();
		return error_raise(err, ERR_RUN,
		    "A command that runs under 'localhsm drill' can't connect to a shared estate. "
		    "Join the shared estate before you start the drill, so that each trial gets "
		    "its own copy");
	}
	return (place->address ? &postgres_driver : &sqlite_driver)->make(place, db, err);
}

void db_free(struct db *db)
{
	if (!db)
		return;
	for (size_t i = 0; i < db->n_texts; i++)
		free(db->texts[i]);
	free((void *)db->texts);
	db->driver->free(db);
}

void db_checkpoint(struct db *db)
{
	if (db->driver->checkpoint)
		db->driver->checkpoint(db);
}

int db_open(struct db *db, struct error *err)
{
	return db->driver->open(db, err);
}

int db_in_place(struct db *db, struct error *err)
{
	return db->driver->in_place(db, err);
}

bool db_is_in_place(struct db *db)
{
	return db->driver->is_in_place(db);
}

int db_lock(struct db *db, int wait_ms, struct error *err)
{
	return db->driver->lock(db, wait_ms, err);
}

void db_unlock(struct db *db)
{
	db->driver->unlock(db);
}

void db_stop_waiting(struct db *db)
{
	db->driver->stop_waiting(db);
}

int db_begin(struct db *db, enum db_write kind, struct error *err)
{
	return db->driver->begin(db, kind, err);
}

int db_begin_read(struct db *db, struct error *err)
{
	return db->driver->begin_read(db, err);
}

void db_rollback(struct db *db)
{
	db->driver->rollback(db);
}

int db_check_transaction(struct db *db, struct error *err)
{
	return db->driver->check_transaction(db, err);
}

struct db_changes db_changes(struct db *db)
{
	return db->driver->changes(db);
}

int64_t db_own_changes(struct db *db)
{
	return db->driver->own_changes(db);
}

void db_revision(struct db *db, bool resumes, struct revision *revision)
{
	db->driver->revision(db, resumes, revision);
}

int db_last_id(struct db *db, int64_t *id, struct error *err)
{
	return db->driver->last_id(db, id, err);
}

int db_slot_take(struct db *db, struct error *err)
{
	return db->driver->slot_take(db, err);
}

int db_slot_check(struct db *db, struct error *err)
{
	return db->driver->slot_check ? db->driver->slot_check(db, err) : 0;
}

int db_slot_alive(struct db *db, int64_t slot, bool *alive, struct error *err)
{
	return db->driver->slot_alive(db, slot, alive, err);
}

int db_next(struct db_rows *rows, bool *found, struct error *err)
{
	return rows->driver->next(rows, found, err);
}

int64_t db_int64(struct db_rows *rows, int column)
{
	return rows->driver->integer(rows, column);
}

int db_text(struct db_rows *rows, int column, const char **text, size_t *len, struct error *err)
{
	return rows->driver->text(rows, column, text, len, err);
}

int db_blob(struct db_rows *rows, int column, const void **data, size_t *len, struct error *err)
{
	return rows->driver->blob(rows, column, data, len, err);
}

int db_commit(struct db *db, struct error *err)
{
	return db->driver->commit(db, false, err);
}

int db_commit_logs(struct db *db, struct error *err)
{
	return db->driver->commit(db, true, err);
}

bool db_appends_unlocked(const struct db *db)
{
	return db->driver->appends_unlocked;
}

void db_warm_up(struct db *db)
{
	if (db->driver->warm_up)
		db->driver->warm_up(db);
}

bool db_now(struct db *db, int64_t *now)
{
	return db->driver->now && db->driver->now(db, now);
}

int64_t db_slot(const struct db *db)
{
	return db->slot;
}

void db_done(struct db_rows *rows)
{
	if (rows)
		rows->driver->done(rows);
}

int db_explain(struct db_rows *rows, struct bytes *plan, struct error *err)
{
	return rows->driver->explain
		   ? rows->driver->explain(rows, plan, err)
		   : error_raise(err, ERR_INTERNAL, "this database driver can't show query plans");
}

uint64_t db_new_revision(void)
{
	static _Atomic uint64_t last;

	return ++last;
}
