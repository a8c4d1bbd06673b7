/* What an open store does for everybody: settings, sealing. */
#include "store/store.h"

#include "base/bytes.h"
#include "base/secret.h"
#include "crypto/crypto.h"
#include "store/private.h"

#include <stdlib.h>
#include <string.h>

const struct ports *store_ports(const struct store *store)
{
	return store->ports;
}

void store_set_settling(struct store *store, const struct store_settling *settling)
{
	store->settling = *settling;
}

/* Settings, sealing */

static void setting_fields(struct bytes *data, const char *name, const char *value)
{
	bytes_append_text(data, "setting");
	row_mac_text(data, name);
	row_mac_text(data, value);
}

/* Settings that most commands read. One query reads them all. */
static const char *const common[] = {
    "account-id", "caller", "clock-mark", "clock-offset-us", "journal", "lag", "logs", "strict", "trace"};

static const char select_setting[] = "SELECT value, mac, name FROM setting WHERE name = ?";

static int query_setting(
    struct store *store, const char *name, struct db_rows **rows, struct error *err)
{
	int64_t version = mark_version(store, MARK_SETUP);

	_Static_assert(ARRAY_LENGTH(common) == 9, "the statement has a parameter for each");
	for (size_t i = 0; i < ARRAY_LENGTH(common); i++) {
		if (strcmp(name, common[i]) == 0)
			return db_query_cached(store->db, err, rows, version,
			    "SELECT value, mac, name FROM setting"
" WHERE name IN (?, ?, ?, ?, ?, ?, ?, ?, ?)",
			    "ttttttttt", common[0], common[1], common[2], common[3], common[4],
			    common[5], common[6], common[7], common[8]);
	}
	return db_query_cached(store->db, err, rows, version, select_setting, "t", name);
}

void store_setting_expect(struct store *store, const char *name)
{
	db_expect(store->db, select_setting, "t", name);
}

/* Goes to the row of a setting. */
static int find_setting(
    struct store *store, const char *name, struct db_rows **rows, bool *found, struct error *err)
{
	int rc = query_setting(store, name, rows, err);

	while (!rc && !(rc = db_next(*rows, found, err)) && *found) {
		rc = sql_text_equals(*rows, 2, name, found, err);
		if (*found)
			break;
	}
	return rc;
}

int store_setting_get(struct store *store, const char *name, char **value, struct error *err)
{
	struct db_rows *statement = NULL;
	struct bytes data = BYTES_INIT;
	bool row = false;
	int rc = find_setting(store, name, &statement, &row, err);

	*value = NULL;
	if (!rc && row)
		rc = sql_text_copy(statement, 0, value, err);
	if (!rc && row) {
		setting_fields(&data, name, *value);
		rc = row_mac_check(store, "setting", &data, statement, 1, err);
	}
	db_done(statement);
	if (rc) {
		free(*value);
		*value = NULL;
	}
	return rc;
}

int store_setting_set(struct store *store, const char *name, const char *value, struct error *err)
{
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	int rc;

	setting_fields(&data, name, value);
	rc = row_mac(store, &data, mac, err);
	return rc ? rc
		  : db_run(store->db, err,
			"INSERT INTO setting (name, value, mac) VALUES (?, ?, ?) ON CONFLICT (name)"
			" DO UPDATE SET value = excluded.value, mac = excluded.mac",
			"ttb", name, value, mac, sizeof(mac));
}

int store_setting_remove(struct store *store, const char *name, struct error *err)
{
	return db_run(store->db, err, "DELETE FROM setting WHERE name = ?", "t", name);
}

bool store_logs_only_changes(struct store *store)
{
	struct error ignored = ERROR_INIT;
	int64_t version = mark_version(store, MARK_SETUP);
	char *value = NULL;

	if (version != 0 && version == store->logs_version)
		return store->logs_only_changes;
	store->logs_version = store_setting_get(store, "logs", &value, &ignored) ? 0 : version;
	store->logs_only_changes = value && strcmp(value, "changes") == 0;
	free(value);
	return store->logs_only_changes;
}

int store_seal(struct store *store, const char *purpose, const struct secret *plain,
    struct bytes *sealed, struct error *err)
{
	return crypto_seal(
	    store->seal_key, purpose, strlen(purpose), plain->data, plain->len, sealed, err);
}

int store_unseal(struct store *store, const char *purpose, const void *sealed, size_t sealed_len,
    struct secret *plain, struct error *err)
{
	return crypto_open(
	    store->seal_key, purpose, strlen(purpose), sealed, sealed_len, plain, err);
}

int store_mac(
    struct store *store, const void *data, size_t len, unsigned char mac[32], struct error *err)
{
	return crypto_mac_kept(&store->kept_mac, store->mac_key, data, len, mac, err);
}
