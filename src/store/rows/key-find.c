/* Searches for keys by attribute, and compares the keys of two partitions. */
#include "base/array.h"
#include "store/private.h"
#include "store/rows/partition.h"

#include <stdlib.h>
#include <string.h>

/*
 * Returns true if the query uses the label or ID index. Other queries use the handle index, which
 * returns the rows already sorted.
 */
static bool uses_label_or_id(const struct key_query *query)
{
	return !query->by_handle && (query->label || query->id);
}

/*
 * Builds the SQL for a key search, with one clause for each condition in 'query'. Each condition
 * has a fixed parameter number. Writing "class + 0" instead of "class" keeps the query planner from
 * choosing a less selective index.
 */
static void find_text(const struct key_query *query, char *text)
{
	char *end = stpcpy(text, "SELECT handle, version FROM key WHERE partition = ?1");

	if (query->label)
		end = stpcpy(end, " AND label = ?2");
	if (query->id)
		end = stpcpy(end, " AND key_id = ?3");
	if (query->by_handle)
		end = stpcpy(end, " AND handle = ?4");
	if (query->by_class)
		end = stpcpy(end, " AND class + 0 = ?5");
	if (query->by_type)
		end = stpcpy(end, " AND type + 0 = ?6");
	if (query->shared_with)
		end = stpcpy(end, " AND instr(sharees, ?7) > 0");
	if (query->viewer)
		end = stpcpy(
		    end, " AND (owner || '' = ?8 OR class + 0 = ?9 OR instr(sharees, ?10) > 0)");
	if (!uses_label_or_id(query))
		stpcpy(end, " ORDER BY handle");
}

/* A search pattern, such as "|alice|", that matches one whole username in the 'sharees' column. */
struct needle {
	char text[USERNAME_MAX + 3];
};

static struct needle needle_of(const char *name)
{
	struct needle needle = {"|"};
	size_t len = name ? strnlen(name, USERNAME_MAX + 1) : 0;

	memcpy(needle.text + 1, name ? name : "", len);
	if (len <= USERNAME_MAX)
		needle.text[1 + len] = '|';
	return needle;
}

/*
 * Runs the SQL query for a key search. 'needles' is storage for the username search patterns, and
 * must remain valid while the caller reads the results.
 *
 * The number of SQL parameters depends on the search conditions, so we choose a db_query_cached()
 * format string that binds exactly that many.
 */
static int find_open(struct store *store, int64_t partition, const struct key_query *query,
    int64_t version, struct needle needles[2], struct db_rows **statement, struct error *err)
{
	char made[512]; /* The longest possible query needs about half of this buffer. */
	const char *text;

	find_text(query, made);
	text = db_keep_text(store->db, made);
	if (!text)
		return error_raise(err, ERR_MEMORY);
	needles[0] = needle_of(query->shared_with);
	needles[1] = needle_of(query->viewer);
	return db_query_cached(store->db, err, statement, version, text,
	    query->viewer        ? "itbiiittit"
	    : query->shared_with ? "itbiiit"
	    : query->by_type     ? "itbiii"
	    : query->by_class    ? "itbii"
	    : query->by_handle   ? "itbi"
	    : query->id          ? "itb"
	    : query->label       ? "it"
				 : "i",
	    partition, query->label, (const void *)query->id, query->id_len, (int64_t)query->handle,
	    (int64_t)query->class, (int64_t)query->type, needles[0].text, query->viewer,
	    (int64_t)KEY_CLASS_PUBLIC, needles[1].text);
}

static int read_ref(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct key_ref *ref = item;

	(void)store;
	(void)context;
	(void)err;
	ref->handle = (uint64_t)db_int64(s, 0);
	ref->version = db_int64(s, 1);
	return 0;
}

/* Reads (handle, version) rows into an array, and closes the cursor. */
static int read_refs(
    struct store *store, struct db_rows *s, struct key_ref **refs, size_t *count, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct key_ref), read_ref, NULL};

	return sql_list(store, s, &reader, NULL, refs, count, err);
}

int store_key_find(struct store *store, int64_t partition, const struct key_query *query,
    struct key_ref **refs, size_t *count, struct error *err)
{
	/*
	 * Cache only searches by handle, label, or ID, because other searches return too many rows.
	 */
	int64_t version =
	    query->by_handle || uses_label_or_id(query) ? mark_version(store, MARK_KEYS) : 0;
	struct needle needles[2];
	struct db_rows *s = NULL;
	int rc = find_open(store, partition, query, version, needles, &s, err);

	if (!rc)
		rc = read_refs(store, s, refs, count, err);
	/* There is usually only one match, so sorting here is cheaper than using ORDER BY. */
	if (!rc && uses_label_or_id(query) && *count > 1)
		qsort(*refs, *count, sizeof(**refs), compare_references);
	return rc;
}

int store_key_find_plan(struct store *store, int64_t partition, const struct key_query *query,
    struct bytes *plan, struct error *err)
{
	struct needle needles[2];
	struct db_rows *s = NULL;
	int rc = find_open(store, partition, query, 0, needles, &s, err);

	if (!rc)
		rc = db_explain(s, plan, err);
	db_done(s);
	return rc;
}

int store_key_fingerprint(
    struct store *store, int64_t partition, struct key_fingerprint *fingerprint, struct error *err)
{
	struct db_rows *s = NULL;
	bool found = false;
	int rc = db_query(store->db, err, &s,
	    "SELECT count(*), CAST(coalesce(sum(handle), 0) AS BIGINT) FROM key WHERE partition = "
	    "?",
	    "i", partition);

	if (!rc)
		rc = db_next(s, &found, err);
	fingerprint->count = !rc && found ? db_int64(s, 0) : 0;
	fingerprint->sum = !rc && found ? db_int64(s, 1) : 0;
	db_done(s);
	return rc;
}

static int compare_keys(struct store *store, const char *sql, int64_t from, int64_t to,
    struct key_ref **refs, size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s, sql, "ii", from, to);

	return rc ? rc : read_refs(store, s, refs, count, err);
}

int store_key_missing(struct store *store, int64_t from, int64_t to, struct key_ref **refs,
    size_t *count, struct error *err)
{
	return compare_keys(store,
	    "SELECT handle, version FROM key AS own WHERE partition = ?1 AND NOT EXISTS"
	    " (SELECT 1 FROM key WHERE partition = ?2 AND handle = own.handle) ORDER BY handle",
	    from, to, refs, count, err);
}

int store_key_list_differing(struct store *store, int64_t from, int64_t to, struct key_ref **refs,
    size_t *count, struct error *err)
{
	return compare_keys(store,
	    "SELECT handle, version FROM key AS own WHERE partition = ?1 AND EXISTS"
	    " (SELECT 1 FROM key WHERE partition = ?2 AND handle = own.handle"
	    " AND version != own.version) ORDER BY handle",
	    from, to, refs, count, err);
}

int store_key_copy(
    struct store *store, int64_t from, int64_t to, uint64_t handle, struct error *err)
{
	key_tallies_drop(store);
	return db_run(store->db, err,
	    "INSERT INTO key (partition, handle, version, type, class, label, key_id, owner,"
	    " sharees) SELECT ?, handle, version, type, class, label, key_id, owner, sharees"
	    " FROM key WHERE partition = ? AND handle = ?",
	    "iii", to, from, (int64_t)handle);
}
