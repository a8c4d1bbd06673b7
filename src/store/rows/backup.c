/* Rows of backups, and of the events that partitions leave behind for settling. */
#include "base/bytes.h"
#include "store/private.h"
#include "store/rows/estate.h"

#include <string.h>

#define BACKUP_COLUMNS                                                                             \
	"backup_id, cluster_id, state, created, copied, deleted, type, mode, never_expires,"       \
	" source_backup, source_cluster, source_region, partition, mac, region"

static void backup_fields(struct bytes *data, const struct backup_row *row)
{
	bytes_append_text(data, "backup");
	row_mac_text(data, row->backup_id);
	row_mac_text(data, row->cluster_id);
	bytes_append_u32(data, (uint32_t)row->state);
	bytes_append_u64(data, (uint64_t)row->created);
	bytes_append_u64(data, (uint64_t)row->copied);
	bytes_append_u64(data, (uint64_t)row->deleted);
	bytes_append_u32(data, (uint32_t)row->type);
	bytes_append_u32(data, (uint32_t)row->mode);
	bytes_append_u8(data, row->never_expires);
	row_mac_text(data, row->source_backup);
	row_mac_text(data, row->source_cluster);
	row_mac_text(data, row->source_region);
	bytes_append_u64(data, (uint64_t)row->partition);
	/* What older versions did not have counts only when it is not as they had it. */
	if (strcmp(row->region, STORE_REGION_DEFAULT) != 0)
		row_mac_field(data, "region", row->region);
}

int store_backup_put(struct store *store, const struct backup_row *row, struct error *err)
{
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int rc;

	backup_fields(&data, row);
	rc = row_mac(store, &data, mac, err);
	if (rc)
		return rc;
	return db_run(store->db, err,
	    "INSERT INTO backup (" BACKUP_COLUMNS ")"
	    " VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, nullif(?, 0), ?, ?)"
	    " ON CONFLICT (backup_id) DO UPDATE SET cluster_id = excluded.cluster_id,"
	    " state = excluded.state, created = excluded.created, copied = excluded.copied,"
	    " deleted = excluded.deleted, type = excluded.type, mode = excluded.mode,"
	    " never_expires = excluded.never_expires, source_backup = excluded.source_backup,"
	    " source_cluster = excluded.source_cluster, source_region = excluded.source_region,"
	    " partition = excluded.partition, mac = excluded.mac, region = excluded.region",
	    "ttiiiiiiitttibt", row->backup_id, row->cluster_id, (int64_t)row->state, row->created,
	    row->copied, row->deleted, (int64_t)row->type, (int64_t)row->mode,
	    (int64_t)row->never_expires, row->source_backup, row->source_cluster,
	    row->source_region, row->partition, mac, sizeof(mac), row->region);
}

static int read_backup_numbers(struct db_rows *s, struct backup_row *row, struct error *err)
{
	int64_t state = db_int64(s, 2);
	int64_t type = db_int64(s, 6);
	int64_t mode = db_int64(s, 7);

	if (state < 0 || state > BACKUP_PENDING_DELETION || type < 0 ||
	    type > HSM_TYPE_HSM2M_MEDIUM || mode < 0 || mode > CLUSTER_MODE_NON_FIPS)
		return error_raise(
		    err, ERR_ESTATE_ALTERED, "a backup has an unknown state, HSM type, or mode");
	row->state = (enum backup_state)state;
	row->type = (enum hsm_type)type;
	row->mode = (enum cluster_mode)mode;
	row->created = db_int64(s, 3);
	row->copied = db_int64(s, 4);
	row->deleted = db_int64(s, 5);
	row->never_expires = sql_int(s, 8) != 0;
	row->partition = db_int64(s, 12);
	return 0;
}

static int read_backup(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct backup_row *row = item;
	struct bytes data = BYTES_INIT;
	int rc;

	(void)context;
	memset(row, 0, sizeof(*row));
	rc = read_backup_numbers(s, row, err);
	if (!rc)
		rc = sql_text(s, 0, row->backup_id, sizeof(row->backup_id), err);
	if (!rc)
		rc = sql_text(s, 1, row->cluster_id, sizeof(row->cluster_id), err);
	if (!rc)
		rc = sql_text(s, 9, row->source_backup, sizeof(row->source_backup), err);
	if (!rc)
		rc = sql_text(s, 10, row->source_cluster, sizeof(row->source_cluster), err);
	if (!rc)
		rc = sql_text(s, 11, row->source_region, sizeof(row->source_region), err);
	if (!rc)
		rc = sql_text(s, 14, row->region, sizeof(row->region), err);
	if (rc)
		return rc;
	backup_fields(&data, row);
	return row_mac_check(store, "backup", &data, s, 13, err);
}

static const struct sql_reader backup_reader = {sizeof(struct backup_row), read_backup, NULL};

int store_backup_get(struct store *store, const char *backup_id, struct backup_row *row,
    bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT " BACKUP_COLUMNS " FROM backup WHERE backup_id = ?", "t", backup_id);

	*found = false;
	return rc ? rc : sql_first(store, s, &backup_reader, NULL, row, found, err);
}

int store_backup_list(
    struct store *store, struct backup_row **rows, size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT " BACKUP_COLUMNS " FROM backup ORDER BY created, number", "");

	return rc ? rc : sql_list(store, s, &backup_reader, NULL, rows, count, err);
}

int store_backup_list_next(struct store *store, struct backup_cursor *cursor, size_t most,
    struct backup_row **rows, size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    cursor->ascends
		? "SELECT " BACKUP_COLUMNS " FROM backup WHERE number IN (SELECT number FROM backup"
		  " WHERE created >= ? ORDER BY created, number LIMIT ? OFFSET ?)"
		  " ORDER BY created, number"
		: "SELECT " BACKUP_COLUMNS " FROM backup WHERE number IN (SELECT number FROM backup"
		  " WHERE created <= ? ORDER BY created DESC, number DESC LIMIT ? OFFSET ?)"
		  " ORDER BY created DESC, number DESC",
	    "iii", cursor->created, (int64_t)most, cursor->skipped);

	if (!rc)
		rc = sql_list(store, s, &backup_reader, NULL, rows, count, err);
	for (size_t i = 0; !rc && i < *count; i++) {
		cursor->skipped = (*rows)[i].created == cursor->created ? cursor->skipped + 1 : 1;
		cursor->created = (*rows)[i].created;
	}
	return rc;
}

#define BACKUPS_OF_CLUSTER                                                                         \
	"SELECT " BACKUP_COLUMNS " FROM backup WHERE cluster_id = ? AND copied = 0 AND state <> ?"

int store_backup_list_of(struct store *store, const char *cluster_id, struct backup_row **rows,
    size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s, BACKUPS_OF_CLUSTER " ORDER BY number", "ti",
	    cluster_id, (int64_t)BACKUP_DELETED);

	return rc ? rc : sql_list(store, s, &backup_reader, NULL, rows, count, err);
}

int store_backup_list_with_copies(struct store *store, const char *cluster_id,
    struct backup_row **rows, size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT " BACKUP_COLUMNS " FROM backup WHERE cluster_id = ? ORDER BY created, number",
	    "t", cluster_id);

	return rc ? rc : sql_list(store, s, &backup_reader, NULL, rows, count, err);
}

int store_backup_newest_of(struct store *store, const char *cluster_id, size_t skipped,
    struct backup_row *row, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    BACKUPS_OF_CLUSTER " ORDER BY number DESC LIMIT 1 OFFSET ?", "tii", cluster_id,
	    (int64_t)BACKUP_DELETED, (int64_t)skipped);

	*found = false;
	return rc ? rc : sql_first(store, s, &backup_reader, NULL, row, found, err);
}

int store_backup_count_of(
    struct store *store, int64_t partition, uint64_t *count, struct error *err)
{
	int64_t number;
	int rc = db_query_number(store->db, err, &number,
	    "SELECT count(*) FROM backup WHERE partition = ?", "i", partition);

	*count = (uint64_t)number;
	return rc;
}

int store_event_add(struct store *store, int64_t partition, enum event_kind kind, struct error *err)
{
	return db_run(store->db, err, "INSERT INTO event (partition, kind, at) VALUES (?, ?, ?)",
	    "iii", partition, (int64_t)kind, store_monotonic_now(store));
}

int store_event_next(struct store *store, struct event_row *event, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s,
	    "SELECT id, partition, kind, at FROM event ORDER BY id LIMIT 1", "");

	*found = false;
	if (!rc)
		rc = db_next(s, found, err);
	if (!rc && *found) {
		event->id = db_int64(s, 0);
		event->partition = db_int64(s, 1);
		event->kind = (enum event_kind)sql_int(s, 2);
		event->at = db_int64(s, 3);
	}
	db_done(s);
	return rc;
}

int store_event_remove(struct store *store, int64_t id, struct error *err)
{
	return db_run(store->db, err, "DELETE FROM event WHERE id = ?", "i", id);
}
