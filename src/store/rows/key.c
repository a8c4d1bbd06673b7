/*
 * Reads and writes the 'key' table, which has one row for each key in each HSM or backup. A row
 * references the encrypted key, and has plaintext copies of the attributes that can be searched.
 */
#include "base/secret.h"
#include "store/private.h"
#include "store/rows/partition.h"

#include <assert.h>
#include <string.h>

/* Deletes a key version if no HSM or backup references it anymore. */
static int version_release(struct store *store, int64_t version, struct error *err)
{
	return db_run(store->db, err,
	    "DELETE FROM key_version WHERE id = ? AND NOT EXISTS (SELECT 1 FROM key WHERE version "
	    "= key_version.id)",
	    "i", version);
}

int store_key_put(
    struct store *store, int64_t partition, const struct key_row *row, struct error *err)
{
	int64_t changes = db_own_changes(store->db);
	struct key_row before;
	bool found = false;
	int rc = store_key_get(store, partition, row->handle, &before, &found, err);

	if (!rc)
		rc = db_run(store->db, err,
		    "INSERT INTO key (partition, handle, version, type, class, label, key_id, "
		    "owner, sharees) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (partition, "
		    "handle) DO UPDATE SET version = excluded.version, label = excluded.label, "
		    "key_id = excluded.key_id, sharees = excluded.sharees",
		    "iiiiitbtt", partition, (int64_t)row->handle, row->version, (int64_t)row->type,
		    (int64_t)row->class, row->label, row->id, row->id_len, row->owner,
		    row->sharees ? row->sharees : "");
	if (!rc && !found)
		key_tallies_add(store, partition, row, 1);
	if (!rc && found && before.version != row->version)
		rc = version_release(store, before.version, err);
	mark_skip(store, MARK_KEYS, changes);
	return rc;
}

static int read_key(struct db_rows *s, struct key_row *row, struct error *err)
{
	const void *id = NULL;
	int rc;

	memset(row, 0, sizeof(*row));
	row->handle = (uint64_t)db_int64(s, 0);
	row->version = db_int64(s, 1);
	row->type = (enum key_type)sql_int(s, 2);
	row->class = (enum key_class)sql_int(s, 3);
	rc = sql_text(s, 4, row->label, sizeof(row->label), err);
	if (!rc)
		rc = db_blob(s, 5, &id, &row->id_len, err);
	if (!rc && row->id_len > sizeof(row->id))
		rc = error_raise(err, ERR_ESTATE_ALTERED, "a key's ID is too long");
	if (!rc && row->id_len)
		memcpy(row->id, id, row->id_len);
	return rc ? rc : sql_text(s, 6, row->owner, sizeof(row->owner), err);
}

static const char get_key[] = "SELECT handle, version, type, class, label, key_id, owner FROM key "
			      "WHERE partition = ? AND handle = ?";

void store_key_get_expect(struct store *store, int64_t partition, uint64_t handle)
{
	db_expect(store->db, get_key, "ii", partition, (int64_t)handle);
}

int store_key_get(struct store *store, int64_t partition, uint64_t handle, struct key_row *row,
    bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc;

	*found = false;
	if (key_tallies_is_free(store, partition, handle))
		return 0;
	rc = db_query(store->db, err, &s, get_key, "ii", partition, (int64_t)handle);
	if (!rc)
		rc = db_next(s, found, err);
	if (!rc && !*found)
		key_tallies_note_free(store, partition, handle);
	if (!rc && *found)
		rc = read_key(s, row, err);
	db_done(s);
	return rc;
}

int store_key_any_between(struct store *store, int64_t partition, uint64_t first, uint64_t last,
    bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query_cached(store->db, err, &s, mark_version(store, MARK_KEYS),
	    "SELECT 1 FROM key WHERE partition = ? AND handle BETWEEN ? AND ? LIMIT 1", "iii",
	    partition, (int64_t)first, (int64_t)last);

	if (!rc)
		rc = db_next(s, found, err);
	db_done(s);
	return rc;
}

void store_key_expect(struct store *store, int64_t partition, const uint64_t *handles, size_t count)
{
	struct key_batch *batch = &store->key_batch;

	assert(count <= STORE_KEY_BATCH);
	batch->partition = count > 1 ? partition : 0;
	for (size_t i = 0; count > 1 && i < STORE_KEY_BATCH; i++)
		batch->handles[i] = (int64_t)handles[i < count ? i : 0];
}

static bool is_expected(const struct key_batch *batch, int64_t partition, uint64_t handle)
{
	for (size_t i = 0; batch->partition == partition && i < STORE_KEY_BATCH; i++) {
		if (batch->handles[i] == (int64_t)handle)
			return true;
	}
	return false;
}

/*
 * The LEFT JOIN returns a key's row even if its encrypted contents are missing from the key_version
 * table. Decrypting the key then fails, which reports the corruption.
 */
#define LOAD_WHERE_HANDLE                                                                          \
	"SELECT handle, version, type, class, label, key_id, owner, sharees, digest, sealed"       \
	" FROM key LEFT JOIN key_version ON id = version WHERE partition = ? AND handle"
#define EIGHT "?, ?, ?, ?, ?, ?, ?, ?"
static_assert(STORE_KEY_BATCH == 4 * 8, "the statement has a parameter for each handle");

/*
 * Queries a key together with its encrypted contents, and positions the cursor on that key's row.
 */
static int find_loaded(struct store *store, int64_t partition, uint64_t handle,
    struct db_rows **rows, bool *found, struct error *err)
{
	int64_t version = mark_version(store, MARK_KEYS);
	int rc = is_expected(&store->key_batch, partition, handle)
		     ? db_query_cached(store->db, err, rows, version,
			   LOAD_WHERE_HANDLE " IN (" EIGHT ", " EIGHT ", " EIGHT ", " EIGHT ")",
			   "ia", partition, store->key_batch.handles, (size_t)STORE_KEY_BATCH)
		     : db_query_cached(store->db, err, rows, version, LOAD_WHERE_HANDLE " = ?",
			   "ii", partition, (int64_t)handle);

	*found = false;
	while (!rc && !(rc = db_next(*rows, found, err)) && *found) {
		if (db_int64(*rows, 0) == (int64_t)handle)
			break;
	}
	return rc;
}

int store_key_load(struct store *store, int64_t partition, uint64_t handle, struct key_row *row,
    char **sharees, struct secret *plain, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = find_loaded(store, partition, handle, &s, found, err);

	*sharees = NULL;
	if (!rc && *found)
		rc = read_key(s, row, err);
	if (!rc && *found)
		rc = key_version_decrypt(store, s, 8, plain, err);
	if (!rc && *found)
		rc = sql_text_copy(s, 7, sharees, err);
	db_done(s);
	return rc;
}

static int read_stored(struct store *store, struct db_rows *s, struct kept_key *stored,
    struct secret *plain, struct error *err)
{
	int64_t before = stored->row.version;
	size_t len = 0;
	int rc = read_key(s, &stored->row, err);

	if (!rc)
		rc = db_text(s, 7, &stored->row.sharees, &len, err);
	if (!rc)
		rc = sql_blob(s, 10, stored->lineage, sizeof(stored->lineage), err);
	stored->plain = NULL;
	if (rc || stored->row.version == before)
		return rc;
	stored->plain = plain;
	return key_version_decrypt(store, s, 8, plain, err);
}

int store_key_each(struct store *store,
    int (*take)(void *context, const struct kept_key *stored, struct error *err), void *context,
    struct error *err)
{
	struct kept_key stored = {.plain = NULL};
	struct secret plain = SECRET_INIT;
	struct db_rows *s = NULL;
	bool more = false;
	int rc = db_query(store->db, err, &s,
	    "SELECT handle, version, key.type, class, label, key_id, owner, sharees, digest, "
	    "sealed, lineage FROM key LEFT JOIN key_version ON key_version.id = version JOIN "
	    "partition ON partition.id = key.partition ORDER BY version",
	    "");

	while (!rc && !(rc = db_next(s, &more, err)) && more) {
		rc = read_stored(store, s, &stored, &plain, err);
		if (!rc)
			rc = take(context, &stored, err);
	}
	db_done(s);
	secret_done(&plain);
	return rc;
}

int store_key_remove(struct store *store, int64_t partition, uint64_t handle, struct error *err)
{
	int64_t changes = db_own_changes(store->db);
	struct key_row row;
	bool found = false;
	int rc = store_key_get(store, partition, handle, &row, &found, err);

	if (rc || !found)
		return rc;
	rc = db_run(store->db, err, "DELETE FROM key WHERE partition = ? AND handle = ?", "ii",
	    partition, (int64_t)handle);
	if (!rc)
		key_tallies_add(store, partition, &row, -1);
	if (!rc)
		rc = version_release(store, row.version, err);
	mark_skip(store, MARK_KEYS, changes);
	return rc;
}
