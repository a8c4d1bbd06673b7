/* What an open store does for everybody: settings, sealing. */
#include "store/store.h"

#include "base/bytes.h"
#include "base/secret.h"
#include "crypto/crypto.h"
#include "store/private.h"

#include <inttypes.h>
#include <stdio.h>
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

int store_setting_get(struct store *store, const char *name, char **value, struct error *err)
{
	struct db_rows *statement = NULL;
	struct bytes data = BYTES_INIT;
	bool row = false;
	int rc = db_query(
	    store->db, err, &statement, "SELECT value, mac FROM setting WHERE name = ?", "t", name);

	*value = NULL;
	if (!rc)
		rc = db_next(statement, &row, err);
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
