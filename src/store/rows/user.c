/* Rows of users, each under a MAC that covers everything a login depends on. */
#include "base/bytes.h"
#include "base/redact.h"
#include "store/private.h"
#include "store/rows/partition.h"

#include <string.h>

#define USER_COLUMNS                                                                               \
	"name, role, cost, salt, hash, failures, mac, mfa, quorum, public_key, id, id_in_mac"

static void user_fields(struct bytes *data, int64_t partition, const struct user_row *row)
{
	bytes_append_text(data, "user");
	bytes_append_u64(data, (uint64_t)partition);
	row_mac_text(data, row->name);
	bytes_append_u32(data, (uint32_t)row->role);
	bytes_append_u64(data, row->verifier.cost);
	bytes_append(data, row->verifier.salt, sizeof(row->verifier.salt));
	bytes_append(data, row->verifier.hash, sizeof(row->verifier.hash));
	bytes_append_u32(data, row->failures);
	/* Older versions had none, and MACs without it. */
	if (!row->public_key_len && !row->mfa && !row->quorum)
		return;
	bytes_append_u8(data, row->mfa);
	bytes_append_u8(data, row->quorum);
	bytes_append_blob(data, row->public_key, row->public_key_len);
}

static void append_id(struct bytes *data, int64_t id)
{
	row_mac_text(data, "id");
	bytes_append_u64(data, (uint64_t)id);
}

static int user_mac(struct store *store, int64_t partition, const struct user_row *row, int64_t id,
    unsigned char mac[32], struct error *err)
{
	struct bytes data = BYTES_INIT;

	user_fields(&data, partition, row);
	append_id(&data, id);
	return row_mac(store, &data, mac, err);
}

static int read_user(
    struct store *store, struct db_rows *s, const void *partition, void *item, struct error *err)
{
	struct user_row *row = item;
	struct bytes data = BYTES_INIT;
	int rc = sql_text(s, 0, row->name, sizeof(row->name), err);

	row->role = (enum user_role)sql_int(s, 1);
	row->verifier.cost = (uint64_t)db_int64(s, 2);
	row->failures = (unsigned)sql_int(s, 5);
	if (!rc)
		rc = sql_blob(s, 3, row->verifier.salt, sizeof(row->verifier.salt), err);
	if (!rc)
		rc = sql_blob(s, 4, row->verifier.hash, sizeof(row->verifier.hash), err);
	row->mfa = sql_int(s, 7) != 0;
	row->quorum = sql_int(s, 8) != 0;
	if (!rc)
		rc = sql_blob_within(
		    s, 9, row->public_key, sizeof(row->public_key), &row->public_key_len, err);
	if (rc)
		return rc;
	user_fields(&data, *(const int64_t *)partition, row);
	row->id = (unsigned)db_int64(s, 10);
	if (db_int64(s, 11) != 0)
		append_id(&data, db_int64(s, 10));
	return row_mac_check(store, "user", &data, s, 6, err);
}

static const struct sql_reader user_reader = {sizeof(struct user_row), read_user, NULL};

int store_user_list(struct store *store, int64_t partition, struct user_row **rows, size_t *count,
    struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT " USER_COLUMNS " FROM \"user\" WHERE partition = ? ORDER BY number", "i",
	    partition);

	return rc ? rc : sql_list(store, s, &user_reader, &partition, rows, count, err);
}

int store_user_spellings(struct store *store, int64_t partition, const char *name,
    struct user_row **rows, size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT " USER_COLUMNS " FROM \"user\""
	    " WHERE partition = ? AND replace(name, 'I', 'i') = ?",
	    "it", partition, name);

	return rc ? rc : sql_list(store, s, &user_reader, &partition, rows, count, err);
}

static const char get_user[] =
    "SELECT " USER_COLUMNS " FROM \"user\" WHERE partition = ? AND name = ?";

void store_user_expect(struct store *store, int64_t partition, const char *name)
{
	db_expect(store->db, get_user, "it", partition, name);
}

int store_user_get(struct store *store, int64_t partition, const char *name, struct user_row *row,
    bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query_cached(
	    store->db, err, &s, mark_version(store, MARK_SETUP), get_user, "it", partition, name);

	*found = false;
	return rc ? rc : sql_first(store, s, &user_reader, &partition, row, found, err);
}

const char *store_user_logged_name(struct store *store, const char *name)
{
	struct error ignored = ERROR_INIT;
	int64_t found;
	int rc = db_query_number(store->db, &ignored, &found,
	    "SELECT 1 FROM \"user\" WHERE name = ? LIMIT 1", "t", name);

	return rc == 0 && found ? name : REDACTED;
}

/* The id that the user has; else that of the row, if it is free; else the lowest free one. */
static int choose_id(struct store *store, int64_t partition, const struct user_row *row,
    int64_t *id, struct error *err)
{
	return db_query_number(store->db, err, id,
	    "WITH here AS NOT MATERIALIZED (SELECT id, name FROM \"user\" WHERE partition = ?) "
	    "SELECT coalesce((SELECT id FROM here WHERE name = ?), (SELECT n FROM (SELECT ? AS n) "
	    "AS wanted WHERE NOT EXISTS (SELECT 1 FROM here WHERE id = n)), (SELECT min(n) FROM "
	    "(SELECT 1 AS n UNION ALL SELECT id + 1 FROM here) AS free WHERE NOT EXISTS (SELECT 1 "
	    "FROM here WHERE id = n)))",
	    "iti", partition, row->name, (int64_t)(row->id > 0 ? row->id : 1));
}

bool user_row_has_key(const struct user_row *user, const void *spki, size_t len)
{
	return user->public_key_len == len && memcmp(user->public_key, spki, len) == 0;
}

int store_user_add(
    struct store *store, int64_t partition, const struct user_row *row, struct error *err)
{
	unsigned char mac[32];
	int64_t id = 0;
	int rc = choose_id(store, partition, row, &id, err);

	if (rc == 0)
		rc = user_mac(store, partition, row, id, mac, err);
	return rc ? rc
		  : db_run(store->db, err,
			"INSERT INTO \"user\" (partition, " USER_COLUMNS
			") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, 1)",
			"itiibbibiibi", partition, row->name, (int64_t)row->role,
			(int64_t)row->verifier.cost, row->verifier.salt, sizeof(row->verifier.salt),
			row->verifier.hash, sizeof(row->verifier.hash), (int64_t)row->failures, mac,
			sizeof(mac), (int64_t)row->mfa, (int64_t)row->quorum, row->public_key,
			row->public_key_len, id);
}

int store_user_update(
    struct store *store, int64_t partition, const struct user_row *row, struct error *err)
{
	unsigned char mac[32];
	int64_t id = 0;
	int rc = choose_id(store, partition, row, &id, err);

	if (rc == 0)
		rc = user_mac(store, partition, row, id, mac, err);
	return rc ? rc
		  : db_run(store->db, err,
			"UPDATE \"user\" SET role = ?, cost = ?, salt = ?, hash = ?, failures = ?,"
			" mac = ?, mfa = ?, quorum = ?, public_key = ?, id_in_mac = 1"
			" WHERE partition = ? AND name = ?",
			"iibbibiibit", (int64_t)row->role, (int64_t)row->verifier.cost,
			row->verifier.salt, sizeof(row->verifier.salt), row->verifier.hash,
			sizeof(row->verifier.hash), (int64_t)row->failures, mac, sizeof(mac),
			(int64_t)row->mfa, (int64_t)row->quorum, row->public_key,
			row->public_key_len, partition, row->name);
}

int store_user_remove(struct store *store, int64_t partition, const char *name, struct error *err)
{
	return db_run(store->db, err, "DELETE FROM \"user\" WHERE partition = ? AND name = ?", "it",
	    partition, name);
}

int store_user_count(struct store *store, int64_t partition, size_t *count, struct error *err)
{
	int64_t number;
	int rc = db_query_number(store->db, err, &number,
	    "SELECT count(*) FROM \"user\" WHERE partition = ?",
	    "i", partition);

	*count = (size_t)number;
	return rc;
}
