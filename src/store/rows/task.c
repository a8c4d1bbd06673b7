/* Rows of tasks: what falls due when, by the estate's clock. */
#include "store/private.h"
#include "store/rows/estate.h"
#include "store/rows/summary.h"

#define TASK_COLUMNS "id, due, kind, resource_id"

int store_task_put(struct store *store, enum task_kind kind, const char *resource_id, int64_t due,
    struct error *err)
{
	return db_run(store->db, err,
	    "INSERT INTO task (due, kind, resource_id) VALUES (?, ?, ?)"
	    " ON CONFLICT (kind, resource_id) DO UPDATE SET due = excluded.due",
	    "iit", due, (int64_t)kind, resource_id);
}

static int read_row(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct task_row *task = item;
	int64_t kind = db_int64(s, 2);

	(void)store;
	(void)context;
	task->id = db_int64(s, 0);
	task->due = db_int64(s, 1);
	/* TASK_KINDS: one that nobody here has put. */
	task->kind = kind > 0 && kind < TASK_KINDS ? (enum task_kind)kind : TASK_KINDS;
	return sql_text(s, 3, task->resource_id, sizeof(task->resource_id), err);
}

static const struct sql_reader reader = {sizeof(struct task_row), read_row, NULL};

int store_task_list(
    struct store *store, int64_t by, struct task_row **rows, size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query_cached(store->db, err, &s, mark_version(store, MARK_SETUP),
	    "SELECT " TASK_COLUMNS " FROM task WHERE due <= ? ORDER BY due, id", "i", by);

	return rc ? rc : sql_list(store, s, &reader, NULL, rows, count, err);
}

int store_task_next(
    struct store *store, int64_t by, struct task_row *task, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	/* Without the time in it, the query has the same answer until a task changes. */
	int rc = db_query(
	    store->db, err, &s, "SELECT " TASK_COLUMNS " FROM task ORDER BY due, id LIMIT 1", "");

	*found = false;
	if (!rc)
		rc = sql_first(store, s, &reader, NULL, task, found, err);
	*found = *found && task->due <= by;
	return rc;
}

int store_task_get(struct store *store, enum task_kind kind, const char *resource_id,
    struct task_row *task, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT " TASK_COLUMNS " FROM task WHERE kind = ? AND resource_id = ?", "it",
	    (int64_t)kind, resource_id);

	*found = false;
	return rc ? rc : sql_first(store, s, &reader, NULL, task, found, err);
}

int store_task_remove(struct store *store, int64_t id, struct error *err)
{
	return db_run(store->db, err, "DELETE FROM task WHERE id = ?", "i", id);
}

int store_task_drop(struct store *store, const char *resource_id, struct error *err)
{
	return db_run(store->db, err, "DELETE FROM task WHERE resource_id = ?", "t", resource_id);
}
