/* Rows of logins. A login is alive as long as the process that made it: see db_slot_alive. */
#include "store/private.h"
#include "store/rows/partition.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

int store_login_prepare(struct store *store, struct error *err)
{
	return db_slot(store->db) ? 0 : db_slot_take(store->db, err);
}

static int read_login(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct login_row *row = item;
	int64_t slot = db_int64(s, 1);
	int role = ROLE_NONE;
	int rc = sql_text(s, 2, row->username, sizeof(row->username), err);

	(void)context;
	if (!rc)
		rc = sql_enum(s, 3, ROLE_INCONSISTENT, &role, err);
	if (!rc)
		rc = db_slot_alive(store->db, slot, &row->is_alive, err);
	row->id = db_int64(s, 0);
	row->slot = slot;
	row->role = (enum user_role)role;
	row->is_own = slot != 0 && slot == db_slot(store->db);
	return rc;
}

int store_login_list(struct store *store, int64_t partition, struct login_row **logins,
    size_t *count, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct login_row), read_login, NULL};
	struct sql_items items = {NULL, 0};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT id, slot, username, role FROM login WHERE partition = ? ORDER BY id", "i",
	    partition);
	if (!rc)
		rc = sql_collect(store, s, &reader, NULL, &items, err);
	*logins = items.items;
	*count = items.count;
	return rc;
}

int store_login_ended(struct store *store, int64_t partition, bool own, struct login_row **rows,
    size_t *count, struct error *err)
{
	struct login_row *logins = NULL;
	size_t n = 0;
	int rc = store_login_list(store, partition, &logins, &n, err);

	*count = 0;
	*rows = rc ? NULL : calloc(n ? n : 1, sizeof(**rows));
	if (!rc && !*rows)
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; !rc && i < n; i++) {
		if (!logins[i].is_alive || (own && logins[i].is_own))
			(*rows)[(*count)++] = logins[i];
	}
	free(logins);
	return rc;
}

static int insert_login(struct store *store, int64_t partition, const char *username,
    enum user_role role, int64_t slot, int64_t *login, struct error *err)
{
	int64_t before = db_own_changes(store->db);
	int rc = db_run(store->db, err,
	    "INSERT INTO login (partition, username, role, slot) VALUES (?, ?, ?, ?)", "itii",
	    partition, username, (int64_t)role, slot);

	if (!rc)
		rc = db_last_id(store->db, login, err);
	mark_skip(store, MARK_LOGS, before);
	return rc;
}

int store_login_add(struct store *store, int64_t partition, const char *username,
    enum user_role role, int64_t *login, struct error *err)
{
	int rc = store_login_prepare(store, err);

	return rc ? rc
		  : insert_login(store, partition, username, role, db_slot(store->db), login, err);
}

int store_login_copy(struct store *store, int64_t partition, const struct login_row *row,
    int64_t *login, struct error *err)
{
	return insert_login(store, partition, row->username, row->role, row->slot, login, err);
}

int store_login_reset(struct store *store, int64_t login, struct error *err)
{
	int rc = db_run(store->db, err, "DELETE FROM token WHERE login = ?", "i", login);

	return rc ? rc : store_login_set_keys(store, login, &(struct key_counts){0}, err);
}

int store_login_remove(struct store *store, int64_t login, struct error *err)
{
	return db_run(store->db, err, "DELETE FROM login WHERE id = ?", "i", login);
}

int store_login_close(struct store *store, int64_t login, struct error *err)
{
	int64_t before = db_own_changes(store->db);
	int rc = store_login_remove(store, login, err);

	mark_skip(store, MARK_LOGS, before);
	return rc;
}

int store_login_remove_all(
    struct store *store, int64_t partition, const char *username, struct error *err)
{
	return db_run(store->db, err, "DELETE FROM login WHERE partition = ? AND username = ?",
	    "it", partition, username);
}

static const char find_login[] =
    "SELECT slot FROM login WHERE id = ? AND partition = ? AND username = ? AND role = ?";
static const char others_keys[] =
    "SELECT slot, keys, asymmetric_keys FROM login WHERE partition = ? AND keys <> 0 AND id <> ?";

void store_login_warm_up(struct store *store)
{
	db_warm_up(store->db);
}

void store_login_expect(struct store *store, int64_t login, int64_t partition, const char *username,
    enum user_role role)
{
	db_expect(store->db, find_login, "iiti", login, partition, username, (int64_t)role);
}

void store_login_count_keys_expect(struct store *store, int64_t partition, int64_t except)
{
	db_expect(store->db, others_keys, "ii", partition, except);
}

int store_login_exists(struct store *store, int64_t login, int64_t partition, const char *username,
    enum user_role role, bool *exists, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_slot_check(store->db, err);

	*exists = false;
	if (!rc)
		rc = db_query(store->db, err, &s, find_login, "iiti", login, partition, username,
		    (int64_t)role);
	if (!rc)
		rc = db_next(s, exists, err);
	/* A login ends with the connection to a server, also while its row is still there. */
	*exists = *exists && db_int64(s, 0) == db_slot(store->db);
	db_done(s);
	return rc;
}

int store_login_count(struct store *store, int64_t partition, size_t *count, struct error *err)
{
	struct login_row *logins = NULL;
	size_t n = 0;
	int rc = store_login_list(store, partition, &logins, &n, err);

	*count = 0;
	for (size_t i = 0; !rc && i < n; i++)
		*count += logins[i].is_alive;
	free(logins);
	return rc;
}

int store_login_alive(
    struct store *store, int64_t partition, const char *username, bool *alive, struct error *err)
{
	struct login_row *logins = NULL;
	size_t count = 0;
	int rc = store_login_list(store, partition, &logins, &count, err);

	*alive = false;
	for (size_t i = 0; !rc && i < count; i++) {
		if (logins[i].is_alive && strcmp(logins[i].username, username) == 0)
			*alive = true;
	}
	free(logins);
	return rc;
}

int store_login_set_keys(
    struct store *store, int64_t login, const struct key_counts *counts, struct error *err)
{
	int64_t before = db_own_changes(store->db);
	int rc =
	    db_run(store->db, err, "UPDATE login SET keys = ?, asymmetric_keys = ? WHERE id = ?",
		"iii", (int64_t)counts->total, (int64_t)counts->asymmetric, login);

	mark_skip(store, MARK_LOGS, before);
	return rc;
}

/* A row that says what cannot be is not added up: the sum would be anything. */
static int add_keys(struct db_rows *s, struct key_counts *counts, struct error *err)
{
	int total = 0, asymmetric = 0;
	int rc = sql_enum(s, 1, INT_MAX, &total, err);

	if (!rc)
		rc = sql_enum(s, 2, total, &asymmetric, err);
	counts->total += (uint64_t)total;
	counts->asymmetric += (uint64_t)asymmetric;
	return rc;
}

int store_login_count_keys(struct store *store, int64_t partition, int64_t except,
    struct key_counts *counts, struct error *err)
{
	struct db_rows *s = NULL;
	bool more = false, alive = false;
	int rc = db_query(store->db, err, &s, others_keys, "ii", partition, except);

	while (!rc && !(rc = db_next(s, &more, err)) && more) {
		rc = db_slot_alive(store->db, db_int64(s, 0), &alive, err);
		if (!rc && alive)
			rc = add_keys(s, counts, err);
	}
	db_done(s);
	return rc;
}
