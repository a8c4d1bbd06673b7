/* Rows of audit logs: adding one costs an insert, and no search. */
#include "store/rows/audit.h"

#include "base/array.h"
#include "base/bytes.h"
#include "store/private.h"
#include "store/rows/estate.h"
#include "store/rows/summary.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define COLUMNS                                                                                    \
	"partition, sequence, at, opcode, session, response, username, role, secret_handle,"       \
	" public_handle, mac, entry, number"

static void audit_fields(struct bytes *data, const struct audit_row *row)
{
	bytes_append_text(data, "audit");
	bytes_append_u64(data, (uint64_t)row->partition);
	bytes_append_u64(data, row->sequence);
	bytes_append_u64(data, (uint64_t)row->at);
	bytes_append_u32(data, (uint32_t)row->opcode);
	bytes_append_u64(data, (uint64_t)row->session);
	bytes_append_u32(data, (uint32_t)row->response);
	row_mac_text(data, row->username);
	bytes_append_u32(data, (uint32_t)row->role);
	bytes_append_u64(data, row->secret_handle);
	bytes_append_u64(data, row->public_handle);
	if (row->entry)
		bytes_append_u64(data, (uint64_t)row->entry);
}

/* The end of a log is known until another process commits anything, or this one rolls back. */
static int64_t log_version(struct store *store)
{
	return db_changes(store->db).others + mark_version(store, MARK_SETUP);
}

static struct log_end *end_of(struct store *store, int64_t partition)
{
	return &store->log_ends.list[(uint64_t)partition % LOG_ENDS];
}

static const char last_sequence[] =
    "SELECT sequence FROM audit WHERE partition = ? ORDER BY sequence DESC LIMIT 1";

static bool knows_end(struct store *store, int64_t partition)
{
	const struct log_end *end = end_of(store, partition);

	return end->partition == partition && end->version == log_version(store);
}

void store_audit_expect(struct store *store, int64_t partition)
{
	if (!knows_end(store, partition))
		db_expect(store->db, last_sequence, "i", partition);
}

int store_audit_find_end(struct store *store, int64_t partition, struct error *err)
{
	struct db_rows *s = NULL;
	bool found = false;
	int rc;

	if (knows_end(store, partition))
		return 0;
	rc = db_query(store->db, err, &s, last_sequence, "i", partition);
	if (!rc)
		rc = db_next(s, &found, err);
	if (!rc)
		*end_of(store, partition) = (struct log_end){
		    partition, log_version(store), found ? (uint64_t)db_int64(s, 0) + 1 : 0};
	db_done(s);
	return rc;
}

/* Streams */

static void stream_fields(
    struct bytes *data, int64_t partition, const char *cluster_id, const char *hsm_id)
{
	bytes_append_text(data, "audit_stream");
	bytes_append_u64(data, (uint64_t)partition);
	row_mac_text(data, cluster_id);
	row_mac_text(data, hsm_id);
}

int store_audit_stream_put(struct store *store, int64_t partition, const char *cluster_id,
    const char *hsm_id, struct error *err)
{
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int rc;

	stream_fields(&data, partition, cluster_id, hsm_id);
	rc = row_mac(store, &data, mac, err);
	return rc ? rc
		  : db_run(store->db, err,
			"INSERT INTO audit_stream (partition, cluster_id, hsm_id, mac)"
			" VALUES (?, ?, ?, ?) ON CONFLICT (partition) DO NOTHING",
			"ittb", partition, cluster_id, hsm_id, mac, sizeof(mac));
}

/*
 * An HSM of an estate that was made before there were audit logs has a stream from its first event
 * on. A fresh one gets its stream with its row, behind what it writes down of its own making.
 */
static int begin_stream(struct store *store, int64_t partition, struct error *err)
{
	struct hsm_row hsm;
	bool found = false;
	int rc = store_hsm_by_partition(store, partition, &hsm, &found, err);

	return rc || !found
		   ? rc
		   : store_audit_stream_put(store, partition, hsm.cluster_id, hsm.hsm_id, err);
}

int store_audit_add(struct store *store, const struct audit_row *row, struct error *err)
{
	struct audit_row numbered = *row;
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int64_t before;
	int rc = store_audit_find_end(store, row->partition, err);

	numbered.sequence = end_of(store, row->partition)->sequence;
	if (!rc && numbered.sequence == 0)
		rc = begin_stream(store, row->partition, err);
	if (rc)
		return rc;
	numbered.entry = store->entry;
	audit_fields(&data, &numbered);
	before = db_own_changes(store->db);
	rc = row_mac(store, &data, mac, err);
	if (!rc)
		rc = db_run(store->db, err,
		    "INSERT INTO audit (partition, sequence, at, opcode, session, response,"
		    " username, role, secret_handle, public_handle, mac, entry)"
		    " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)",
		    "iiiiiitiiibi", row->partition, (int64_t)numbered.sequence, row->at,
		    (int64_t)row->opcode, row->session, (int64_t)row->response, row->username,
		    (int64_t)row->role, (int64_t)row->secret_handle, (int64_t)row->public_handle,
		    mac, sizeof(mac), numbered.entry);
	mark_skip(store, MARK_LOGS, before);
	if (!rc)
		*end_of(store, row->partition) =
		    (struct log_end){row->partition, log_version(store), numbered.sequence + 1};
	return rc;
}

/* Rows that wait for the end of a transaction */

void store_audit_keep(struct store *store, const struct audit_row *row)
{
	struct audit_row *grown =
	    reallocarray(store->kept_audit, store->n_kept_audit + 1, sizeof(*grown));

	if (!grown)
		return;
	grown[store->n_kept_audit++] = *row;
	store->kept_audit = grown;
}

/* Whether the last rows of the log are as many as may be like this one. */
static int has_enough(
    struct store *store, const struct audit_row *row, bool *enough, struct error *err)
{
	int64_t alike;
	int rc = db_query_number(store->db, err, &alike,
	    "SELECT count(*) FROM (SELECT opcode, response FROM audit WHERE partition = ?1 ORDER "
	    "BY sequence DESC LIMIT ?4) AS latest WHERE opcode = ?2 AND response = ?3",
	    "iiii", row->partition, (int64_t)row->opcode, (int64_t)row->response,
	    (int64_t)AUDIT_ALIKE_MAX);

	*enough = alike == AUDIT_ALIKE_MAX;
	return rc;
}

static int write_kept(struct store *store, struct audit_row *row, struct error *err)
{
	bool enough = false;
	int rc = has_enough(store, row, &enough, err);

	if (rc || enough)
		return rc;
	row->at = store_now(store);
	return store_audit_add(store, row, err);
}

int store_audit_write_kept(struct store *store, struct error *err)
{
	struct audit_row *kept = store->kept_audit;
	size_t count = store->n_kept_audit;
	int rc;

	if (!count)
		return 0;
	store->kept_audit = NULL;
	store->n_kept_audit = 0;
	rc = store_begin(store, STORE_NO_FLUSH, err);
	for (size_t i = 0; !rc && i < count; i++)
		rc = write_kept(store, &kept[i], err);
	free(kept);
	return store_end(store, rc, err);
}

/* Streams as they are read */

struct stream {
	int64_t partition;
	uint64_t next; /* the sequence number that is to come */
	char cluster_id[RESOURCE_ID_MAX + 1], hsm_id[RESOURCE_ID_MAX + 1];
};

static int read_stream(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct stream *stream = item;
	struct bytes data = BYTES_INIT;
	int rc = sql_text(s, 1, stream->cluster_id, sizeof(stream->cluster_id), err);

	(void)context;
	stream->partition = db_int64(s, 0);
	if (!rc)
		rc = sql_text(s, 2, stream->hsm_id, sizeof(stream->hsm_id), err);
	if (rc)
		return rc;
	stream_fields(&data, stream->partition, stream->cluster_id, stream->hsm_id);
	return row_mac_check(store, "audit_stream", &data, s, 3, err);
}

static const struct sql_reader stream_reader = {sizeof(struct stream), read_stream, NULL};

static int list_streams(struct store *store, const char *cluster_id, const char *hsm_id,
    struct sql_items *streams, struct error *err)
{
	struct db_rows *s = NULL;
	int rc =
	    cluster_id
		? db_query(store->db, err, &s,
		      "SELECT partition, cluster_id, hsm_id, mac FROM audit_stream"
		      " WHERE cluster_id = ? AND hsm_id = coalesce(?, hsm_id) ORDER BY partition",
		      "tt", cluster_id, hsm_id)
		: db_query(store->db, err, &s,
		      "SELECT partition, cluster_id, hsm_id, mac FROM audit_stream"
		      " ORDER BY partition",
		      "");

	return rc ? rc : sql_collect(store, s, &stream_reader, NULL, streams, err);
}

static int by_partition(const void *partition, const void *stream)
{
	return COMPARE(*(const int64_t *)partition, ((const struct stream *)stream)->partition);
}

static struct stream *stream_of(const struct sql_items *streams, int64_t partition)
{
	return array_find(
	    &partition, streams->items, streams->count, sizeof(struct stream), by_partition);
}

/* Listing */

/* Reads a row, without a look at its place in its log. */
static int read_row(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct audit_row *row = item;
	struct bytes data = BYTES_INIT;
	struct stream *stream;
	int role = 0;
	int rc = sql_enum(s, 3, INT_MAX, &row->opcode, err);

	row->partition = db_int64(s, 0);
	row->sequence = (uint64_t)db_int64(s, 1);
	row->at = db_int64(s, 2);
	row->session = db_int64(s, 4);
	row->secret_handle = (uint64_t)db_int64(s, 8);
	row->public_handle = (uint64_t)db_int64(s, 9);
	row->entry = db_int64(s, 11);
	row->number = db_int64(s, 12);
	if (!rc)
		rc = sql_enum(s, 5, INT_MAX, &row->response, err);
	if (!rc)
		rc = sql_text(s, 6, row->username, sizeof(row->username), err);
	if (!rc)
		rc = sql_enum(s, 7, ROLE_INCONSISTENT, &role, err);
	if (rc)
		return rc;
	row->role = (enum user_role)role;
	audit_fields(&data, row);
	rc = row_mac_check(store, "audit", &data, s, 10, err);
	stream = stream_of(context, row->partition);
	if (!rc && stream) {
		memcpy(row->hsm_id, stream->hsm_id, sizeof(row->hsm_id));
		memcpy(row->cluster_id, stream->cluster_id, sizeof(row->cluster_id));
	}
	return rc;
}

static const struct sql_reader row_reader = {sizeof(struct audit_row), read_row, NULL};

static int read_audit(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	const struct audit_row *row = item;
	int rc = read_row(store, s, context, item, err);
	struct stream *stream = stream_of(context, row->partition);

	if (!rc && (!stream || row->sequence != stream->next++))
		rc = error_raise(err, ERR_ESTATE_ALTERED, "an HSM's audit log is missing events");
	return rc;
}

int store_audit_latest(struct store *store, uint64_t opcodes, size_t most, struct audit_row **rows,
    size_t *count, struct error *err)
{
	struct sql_items streams = {NULL, 0};
	struct db_rows *s = NULL;
	int rc = list_streams(store, NULL, NULL, &streams, err);

	/* The addition keeps the database from the index of partitions, and from sorting. */
	if (!rc)
		rc = db_query(store->db, err, &s,
		    "SELECT " COLUMNS " FROM audit"
		    " WHERE ((?1 >> CAST(opcode AS INTEGER)) & 1 = 1 OR response != 0)"
		    " AND partition + 0 IN (SELECT partition FROM audit_stream)"
		    " ORDER BY number DESC LIMIT ?2",
		    "ii", (int64_t)opcodes, (int64_t)most);
	if (!rc)
		rc = sql_list(store, s, &row_reader, &streams, rows, count, err);
	free(streams.items);
	return rc;
}

int store_audit_changes(struct store *store, const char *cluster_id, uint64_t opcodes,
    struct audit_row **rows, size_t *count, struct error *err)
{
	struct sql_items streams = {NULL, 0};
	struct db_rows *s = NULL;
	int rc = list_streams(store, cluster_id, NULL, &streams, err);

	if (!rc)
		rc = db_query(store->db, err, &s,
		    "SELECT " COLUMNS " FROM audit"
		    " WHERE (?1 >> CAST(opcode AS INTEGER)) & 1 = 1 AND response = 0"
		    " AND partition IN (SELECT partition FROM audit_stream WHERE cluster_id = ?2)"
		    " ORDER BY number DESC",
		    "it", (int64_t)opcodes, cluster_id);
	if (!rc)
		rc = sql_list(store, s, &row_reader, &streams, rows, count, err);
	free(streams.items);
	return rc;
}

int store_audit_before(struct store *store, int64_t partition, int64_t number, int64_t session,
    int opcode, struct audit_row *row, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT " COLUMNS " FROM audit WHERE partition = ?1 AND number + 0 < ?2"
	    " AND (?3 = 0 OR (session = ?3 AND opcode = ?4)) ORDER BY sequence DESC LIMIT 1",
	    "iiii", partition, number, session, (int64_t)opcode);

	*found = false;
	return rc ? rc
		  : sql_first(store, s, &row_reader, &(struct sql_items){NULL, 0}, row, found, err);
}

int store_audit_of_logins(struct store *store, int64_t partition, int login_opcode,
    int other_opcode, struct audit_row **rows, size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT " COLUMNS " FROM audit WHERE partition = ?1 AND response = 0 AND (opcode = ?3"
	    " OR (opcode = ?2 AND session IN (SELECT id FROM login))) ORDER BY sequence",
	    "iii", partition, (int64_t)login_opcode, (int64_t)other_opcode);

	return rc ? rc
		  : sql_list(store, s, &row_reader, &(struct sql_items){NULL, 0}, rows, count, err);
}

int store_audit_of_user(struct store *store, const char *username, uint64_t opcodes, int landmark,
    struct audit_row **rows, size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT " COLUMNS " FROM audit WHERE opcode = ?3"
	    " OR (username = ?2 AND (?1 >> CAST(opcode AS INTEGER)) & 1 = 1) ORDER BY number",
	    "iti", (int64_t)opcodes, username, (int64_t)landmark);

	return rc ? rc
		  : sql_list(store, s, &row_reader, &(struct sql_items){NULL, 0}, rows, count, err);
}

int store_key_label(struct store *store, const char *cluster_id, uint64_t handle,
    char label[KEY_LABEL_SIZE], bool *is_from_backup, struct error *err)
{
	struct db_rows *s = NULL;
	bool found = false;
	/* CROSS JOIN makes SQLite look the key up in each partition, instead of scanning all keys. */
	int rc = db_query(store->db, err, &s,
	    "SELECT label, is_backup FROM"
	    " (SELECT partition, 0 AS is_backup FROM hsm WHERE cluster_id = ?1"
	    " UNION ALL SELECT partition, 1 FROM backup WHERE cluster_id = ?1) AS place"
	    " CROSS JOIN key WHERE key.partition = place.partition AND handle = ?2"
	    " ORDER BY is_backup, place.partition DESC LIMIT 1",
	    "ti", cluster_id, (int64_t)handle);

	if (!rc)
		rc = db_next(s, &found, err);
	if (!rc && found) {
		*is_from_backup = db_int64(s, 1) != 0;
		rc = sql_text(s, 0, label, KEY_LABEL_SIZE, err);
	}
	db_done(s);
	return rc;
}

int store_audit_list(struct store *store, const char *cluster_id, const char *hsm_id,
    struct audit_row **rows, size_t *count, bool *found, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct audit_row), read_audit, NULL};
	struct sql_items streams = {NULL, 0}, items = {NULL, 0};
	struct db_rows *s = NULL;
	int rc = list_streams(store, cluster_id, hsm_id, &streams, err);

	*found = streams.count > 0;
	if (!rc)
		rc = cluster_id ? db_query(store->db, err, &s,
				      "SELECT " COLUMNS " FROM audit WHERE partition IN"
				      " (SELECT partition FROM audit_stream"
				      " WHERE cluster_id = ? AND hsm_id = coalesce(?, hsm_id)) "
				      "ORDER BY number",
				      "tt", cluster_id, hsm_id)
				: db_query(store->db, err, &s,
				      "SELECT " COLUMNS " FROM audit WHERE partition IN"
				      " (SELECT partition FROM audit_stream) ORDER BY number",
				      "");
	if (!rc)
		rc = sql_collect(store, s, &reader, &streams, &items, err);
	free(streams.items);
	*rows = items.items;
	*count = items.count;
	return rc;
}

/* Rows of no stream are nobody's log. */
static int check_rows(struct store *store, const struct sql_items *streams, struct error *err)
{
	struct db_rows *s = NULL;
	struct audit_row row;
	bool more = false;
	int rc = db_query(store->db, err, &s, "SELECT " COLUMNS " FROM audit ORDER BY number", "");

	while (!rc && !(rc = db_next(s, &more, err)) && more) {
		if (stream_of(streams, db_int64(s, 0)))
			rc = read_audit(store, s, streams, &row, err);
	}
	db_done(s);
	return rc;
}

int store_audit_check(struct store *store, struct error *err)
{
	struct sql_items streams = {NULL, 0};
	int rc = list_streams(store, NULL, NULL, &streams, err);

	if (!rc)
		rc = check_rows(store, &streams, err);
	free(streams.items);
	return rc;
}
