/* Rows of HSMs, and of their faults. */
#include "base/bytes.h"
#include "store/private.h"
#include "store/rows/estate.h"

#include <stdlib.h>
#include <stdio.h>
#include <inttypes.h>
#include <string.h>

#define HSM_COLUMNS                                                                                \
	"hsm_id, cluster_id, zone, subnet_id, eni_id, ip, state, state_message, created,"          \
	" partition, mac"

static void hsm_fields(struct bytes *data, const struct hsm_row *row)
{
	bytes_append_text(data, "hsm");
	row_mac_text(data, row->hsm_id);
	row_mac_text(data, row->cluster_id);
	row_mac_text(data, row->zone);
	row_mac_text(data, row->subnet_id);
	row_mac_text(data, row->eni_id);
	row_mac_text(data, row->ip);
	bytes_append_u32(data, (uint32_t)row->state);
	row_mac_text(data, row->state_message);
	bytes_append_u64(data, (uint64_t)row->created);
	bytes_append_u64(data, (uint64_t)row->partition);
}

int store_hsm_put(struct store *store, const struct hsm_row *row, struct error *err)
{
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int rc;

	hsm_fields(&data, row);
	rc = row_mac(store, &data, mac, err);
	if (rc)
		return rc;
	return db_run(store->db, err,
	    "INSERT INTO hsm (" HSM_COLUMNS ") VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, nullif(?, 0), ?)"
	    " ON CONFLICT (hsm_id) DO UPDATE SET cluster_id = excluded.cluster_id,"
	    " zone = excluded.zone, subnet_id = excluded.subnet_id, eni_id = excluded.eni_id,"
	    " ip = excluded.ip, state = excluded.state, state_message = excluded.state_message,"
	    " created = excluded.created, partition = excluded.partition, mac = excluded.mac",
	    "ttttttitiib", row->hsm_id, row->cluster_id, row->zone, row->subnet_id, row->eni_id,
	    row->ip, (int64_t)row->state, row->state_message, row->created, row->partition, mac,
	    sizeof(mac));
}

int store_hsm_succeed(
    struct store *store, const char *old, const struct hsm_row *row, struct error *err)
{
	int rc = db_run(store->db, err, "DELETE FROM fault WHERE hsm_id = ?", "t", old);

	if (!rc)
		rc = db_run(store->db, err, "UPDATE hsm SET hsm_id = ? WHERE hsm_id = ?", "tt",
		    row->hsm_id, old);
	return rc ? rc : store_hsm_put(store, row, err);
}

int store_hsm_delete(struct store *store, const char *hsm_id, struct error *err)
{
	int rc = db_run(store->db, err, "DELETE FROM fault WHERE hsm_id = ?", "t", hsm_id);

	return rc ? rc : db_run(store->db, err, "DELETE FROM hsm WHERE hsm_id = ?", "t", hsm_id);
}

static int read_hsm(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct hsm_row *row = item;
	struct bytes data = BYTES_INIT;
	int state = 0;
	int rc = sql_text(s, 0, row->hsm_id, sizeof(row->hsm_id), err);

	(void)context;
	if (!rc)
		rc = sql_text(s, 1, row->cluster_id, sizeof(row->cluster_id), err);
	if (!rc)
		rc = sql_text(s, 2, row->zone, sizeof(row->zone), err);
	if (!rc)
		rc = sql_text(s, 3, row->subnet_id, sizeof(row->subnet_id), err);
	if (!rc)
		rc = sql_text(s, 4, row->eni_id, sizeof(row->eni_id), err);
	if (!rc)
		rc = sql_text(s, 5, row->ip, sizeof(row->ip), err);
	if (!rc)
		rc = sql_enum(s, 6, HSM_DELETED, &state, err);
	if (!rc)
		rc = sql_text(s, 7, row->state_message, sizeof(row->state_message), err);
	row->state = (enum hsm_state)state;
	row->created = db_int64(s, 8);
	row->partition = db_int64(s, 9);
	if (rc)
		return rc;
	hsm_fields(&data, row);
	return row_mac_check(store, "hsm", &data, s, 10, err);
}

static const struct sql_reader hsm_reader = {sizeof(struct hsm_row), read_hsm, NULL};

int store_hsm_list(struct store *store, const char *cluster_id, struct hsm_row **rows,
    size_t *count, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = cluster_id
		     ? db_query(store->db, err, &s,
			   "SELECT " HSM_COLUMNS " FROM hsm WHERE cluster_id = ? ORDER BY number",
			   "t", cluster_id)
		     : db_query(store->db, err, &s,
			   "SELECT " HSM_COLUMNS " FROM hsm ORDER BY number", "");

	return rc ? rc : sql_list(store, s, &hsm_reader, NULL, rows, count, err);
}

static int read_one_hsm(
    struct store *store, struct db_rows *s, struct hsm_row *row, bool *found, struct error *err)
{
	memset(row, 0, sizeof(*row));
	return sql_first(store, s, &hsm_reader, NULL, row, found, err);
}

int store_hsm_by_ip(
    struct store *store, const char *ip, struct hsm_row *row, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc =
	    db_query(store->db, err, &s, "SELECT " HSM_COLUMNS " FROM hsm WHERE ip = ?", "t", ip);

	*found = false;
	return rc ? rc : read_one_hsm(store, s, row, found, err);
}

int store_hsm_by_partition(
    struct store *store, int64_t partition, struct hsm_row *row, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s, "SELECT " HSM_COLUMNS " FROM hsm WHERE partition = ?",
	    "i", partition);

	*found = false;
	return rc ? rc : read_one_hsm(store, s, row, found, err);
}

int store_hsm_get(
    struct store *store, const char *hsm_id, struct hsm_row *row, bool *found, struct error *err)
{
	struct db_rows *s = NULL;
	int rc = db_query(
	    store->db, err, &s, "SELECT " HSM_COLUMNS " FROM hsm WHERE hsm_id = ?", "t", hsm_id);

	*found = false;
	return rc ? rc : read_one_hsm(store, s, row, found, err);
}

int store_fault_exists(
    struct store *store, const char *hsm_id, const char *kind, bool *exists, struct error *err)
{
	int64_t number;
	int rc = db_query_number(store->db, err, &number,
	    "SELECT 1 FROM fault WHERE hsm_id = ? AND kind = ?", "tt", hsm_id, kind);

	*exists = number != 0;
	return rc;
}

/* The column has the kind, and its amount if there is one: "throttled=3". */
static int read_fault(
    struct store *store, struct db_rows *s, const void *context, void *item, struct error *err)
{
	struct fault_row *row = item;
	int rc = sql_text(s, 0, row->kind, sizeof(row->kind), err);
	char *equals = rc == 0 ? strchr(row->kind, '=') : NULL;

	(void)store;
	(void)context;
	row->amount = equals ? (uint32_t)strtoul(equals + 1, NULL, 10) : 0;
	if (equals)
		*equals = '\0';
	return rc;
}

static const char list_faults[] = "SELECT kind FROM fault WHERE hsm_id = ? ORDER BY kind";

void store_fault_expect(struct store *store, const char *hsm_id)
{
	db_expect(store->db, list_faults, "t", hsm_id);
}

int store_fault_list(struct store *store, const char *hsm_id, struct fault_row **rows,
    size_t *count, struct error *err)
{
	static const struct sql_reader reader = {sizeof(struct fault_row), read_fault, NULL};
	struct db_rows *s = NULL;
	int rc = db_query(store->db, err, &s, list_faults, "t", hsm_id);

	return rc ? rc : sql_list(store, s, &reader, NULL, rows, count, err);
}

int store_fault_put(
    struct store *store, const char *hsm_id, const char *kind, uint32_t amount, struct error *err)
{
	struct fault_row row;
	int rc = store_fault_remove(store, hsm_id, kind, err);

	if (rc != 0)
		return rc;
	(void)snprintf(row.kind, sizeof(row.kind), "%s=%" PRIu32, kind, amount);
	return db_run(store->db, err, "INSERT INTO fault (hsm_id, kind) VALUES (?, ?)", "tt",
	    hsm_id, amount > 0 ? row.kind : kind);
}

int store_fault_remove(struct store *store, const char *hsm_id, const char *kind, struct error *err)
{
	return db_run(store->db, err,
	    "DELETE FROM fault WHERE hsm_id = ?1 AND (kind = ?2 OR kind LIKE ?2 || '=%')", "tt",
	    hsm_id, kind);
}
