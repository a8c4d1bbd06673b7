/* The key of an estate: read or made, split into one key a purpose, and told from a wrong one. */
#include "base/bytes.h"
#include "base/quoted.h"
#include "base/secret.h"
#include "crypto/crypto.h"
#include "store/db-server.h"
#include "store/private.h"
#include "store/share.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define KEY_LEN 32

static int key_error(const char *path, const char *reason, struct error *err)
{
	return error_raise(err, ERR_ESTATE_KEY, path, reason);
}

/* The key is good, and stays where it is. */
static int refuse_open_key(const char *path, struct error *err)
{
	struct bytes word = BYTES_INIT;
	int rc;

	quoted_append_inner(&word, path);
	rc = error_raise(err, ERR_ESTATE_KEY_OPEN, path, bytes_text(&word));
	bytes_done(&word);
	return rc;
}

/* is_shared: its directory is, with a group that may read the key. */
static int key_read(const char *path, bool is_shared, struct secret *key, struct error *err)
{
	struct error reason = ERROR_INIT;
	struct stat status;

	if (stat(path, &status) != 0)
		return errno == ENOENT ? key_error(path, "is missing", err)
				       : error_raise(err, ERR_ESTATE_READ, path, strerror(errno));
	if ((status.st_mode & S_IRWXO) || ((status.st_mode & S_IRWXG) && !is_shared))
		return refuse_open_key(path, err);
	/* Want of descriptors or rights is no loss of the key. */
	if (file_read_secret(path, KEY_LEN + 1, key, &reason) != 0)
		return error_raise(err, ERR_ESTATE_READ, path, error_reason(&reason, path).text);
	return key->len == KEY_LEN ? 0 : key_error(path, "is not 32 bytes long", err);
}

static int key_make(struct store *store, const char *path, struct secret *key, struct error *err)
{
	int rc = secret_resize(key, KEY_LEN);

	if (rc)
		return error_raise(err, ERR_MEMORY);
	rc = crypto_random(key->data, KEY_LEN, err);
	if (rc)
		return rc;
	return file_write(
	    path, key->data, KEY_LEN, 0600, store->has_owner ? &store->owner : NULL, err);
}

/* HMAC as the key-derivation function, one label a purpose (SP 800-108, 4.1 with one block). */
static int key_derive(struct store *store, const struct secret *key, struct error *err)
{
	int rc = crypto_mac(key->data, "localhsm seal 1", 15, store->seal_key, err);

	if (!rc)
		rc = crypto_mac(key->data, "localhsm mac 1", 14, store->mac_key, err);
	return rc ? rc : crypto_mac(key->data, "localhsm digest 1", 17, store->digest_key, err);
}

int store_invitation_key(const char *home, struct secret *key, struct error *err)
{
	char *path = path_join(home, "estate.key");
	int rc = path ? key_read(path, directory_is_shared(home), key, err)
		      : error_raise(err, ERR_MEMORY);

	free(path);
	return rc;
}

static int derive_envelope_key(
    const struct secret *host_key, unsigned char sealing[32], struct error *err)
{
	return crypto_mac(host_key->data, "localhsm envelope 1", 19, sealing, err);
}

int estate_key_envelope(const struct secret *host_key, const struct secret *key,
    struct bytes *envelope, struct error *err)
{
	unsigned char sealing[32];
	int rc;

	if (secret_equal(host_key, key))
		return 0;
	rc = derive_envelope_key(host_key, sealing, err);
	if (!rc)
		rc = crypto_seal(sealing, "", 0, key->data, key->len, envelope, err);
	secret_wipe(sealing, sizeof(sealing));
	return rc;
}

static int refuse_foreign_key(const struct store *store, struct error *err)
{
	return key_error(store->home,
	    store->is_shared ? "does not belong to the shared estate, or the database was edited"
			     : "does not belong to estate.db, or the database was edited",
	    err);
}

/* Turns the key of the host into that of the rows. */
static int open_envelope(struct store *store, struct secret *key, struct error *err)
{
	const struct bytes *envelope = store->is_shared ? db_envelope(store->db) : NULL;
	struct secret inner = SECRET_INIT;
	unsigned char sealing[32];
	int rc;

	if (!envelope || envelope->len == 0)
		return 0;
	rc = derive_envelope_key(key, sealing, err);
	if (!rc)
		rc = crypto_open(sealing, "", 0, envelope->data, envelope->len, &inner, err);
	secret_wipe(sealing, sizeof(sealing));
	secret_move(key, &inner);
	return rc == ERR_ESTATE_ALTERED ? refuse_foreign_key(store, err) : rc;
}

int estate_key_read(struct store *store, struct secret *key, struct error *err)
{
	int rc = store_invitation_key(store->home, key, err);

	return rc ? rc : open_envelope(store, key, err);
}

int estate_key_use(struct store *store, const struct secret *host_key, struct error *err)
{
	struct secret key = SECRET_INIT;
	int rc = host_key->len == KEY_LEN ? 0 : key_error(store->home, "is not 32 bytes long", err);

	if (!rc && secret_copy(&key, host_key) != 0)
		rc = error_raise(err, ERR_MEMORY);
	if (!rc)
		rc = open_envelope(store, &key, err);
	if (!rc)
		rc = key_derive(store, &key, err);
	secret_done(&key);
	return rc;
}

int estate_key_belongs(struct store *store, const struct secret *key, struct error *err)
{
	struct store other = {.db = NULL};
	int rc = key_derive(&other, key, err);

	if (!rc && !secret_bytes_equal(other.seal_key, store->seal_key, sizeof(other.seal_key)))
		rc = error_raise(err, ERR_ESTATE_REPLACED, store->home);
	secret_wipe(&other, sizeof(other));
	return rc;
}

/* Only a loss counts: a process may have given up the right to read the key. */
int estate_key_in_place(struct store *store, struct error *err)
{
	struct error reason = ERROR_INIT;
	struct secret key = SECRET_INIT;
	char path[PATH_MAX];
	struct stat file = {.st_ino = 0};
	int rc;

	(void)snprintf(path, sizeof(path), "%s/estate.key", store->home);
	if (store->is_shared || (stat(path, &file) == 0 && file.st_size == KEY_LEN &&
				    memcmp(&file.st_ctim, &store->key_time, sizeof(file.st_ctim)) == 0))
		return 0;
	rc = store_invitation_key(store->home, &key, &reason);
	if (!rc)
		rc = estate_key_belongs(store, &key, &reason);
	if (!rc)
		store->key_time = file.st_ctim;
	secret_done(&key);
	if (rc != ERR_ESTATE_KEY && rc != ERR_ESTATE_REPLACED)
		return 0;
	if (err)
		*err = reason;
	return rc;
}

int estate_key_load(struct store *store, bool create, struct error *err)
{
	struct secret key = SECRET_INIT;
	char *path = path_join(store->home, "estate.key");
	int rc = path ? 0 : error_raise(err, ERR_MEMORY);

	if (!rc && create && !file_exists(path))
		rc = key_make(store, path, &key, err);
	else if (!rc)
		rc = key_read(path, directory_is_shared(store->home), &key, err);
	if (!rc)
		rc = estate_key_use(store, &key, err);
	secret_done(&key);
	free(path);
	return rc;
}

/* A wrong key is told from an altered row by a known value under it. */
int estate_key_confirm(struct store *store, bool create, struct error *err)
{
	unsigned char mac[32];
	struct bytes hex = BYTES_INIT;
	char *stored = NULL;
	int rc = store_mac(store, "key-check", 9, mac, err);

	bytes_append_hex(&hex, mac, sizeof(mac));
	if (!rc && bytes_failed(&hex))
		rc = error_raise(err, ERR_MEMORY);
	if (!rc && create)
		rc = store_setting_set(store, "key-check", bytes_text(&hex), err);
	else if (!rc) {
		/* Under another key the row's own MAC does not hold either. */
		rc = store_setting_get(store, "key-check", &stored, err);
		if (rc == ERR_ESTATE_ALTERED ||
		    (!rc && (!stored || strcmp(stored, bytes_text(&hex)) != 0)))
			rc = refuse_foreign_key(store, err);
	}
	free(stored);
	bytes_done(&hex);
	return rc;
}
