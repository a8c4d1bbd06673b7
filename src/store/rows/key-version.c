/*
 * Stores key versions. A key version is an immutable, encrypted copy of a key. It is stored once,
 * and is shared by all HSMs and backups that contain the key.
 */
#include "base/bytes.h"
#include "base/secret.h"
#include "crypto/crypto.h"
#include "store/private.h"
#include "store/rows/partition.h"

/*
 * The additional authenticated data for an encrypted key. It binds the ciphertext to the row's
 * digest.
 */
struct version_tag {
	char purpose[24];
	unsigned char digest[32];
};

/*
 * Computes the digest that identifies a key version. Identical keys get the same digest, so they
 * are stored only once. The digest is a MAC, so it reveals nothing about the key.
 */
static int version_tag(
    struct store *store, const void *plain, size_t len, struct version_tag *tag, struct error *err)
{
	*tag = (struct version_tag){.purpose = "localhsm key version 1"};
	return crypto_mac(store->digest_key, plain, len, tag->digest, err);
}

static const char find_version[] = "SELECT id FROM key_version WHERE digest = ?";

int store_version_add(
    struct store *store, const void *plain, size_t len, int64_t *version, struct error *err)
{
	struct version_tag tag;
	int64_t changes = db_own_changes(store->db);
	struct bytes sealed = BYTES_INIT;
	int rc = version_tag(store, plain, len, &tag, err);

	if (!rc)
		rc = db_query_number(
		    store->db, err, version, find_version, "b", tag.digest, sizeof(tag.digest));
	if (rc || *version)
		return rc;
	rc = crypto_seal(store->seal_key, &tag, sizeof(tag), plain, len, &sealed, err);
	if (!rc)
		rc =
		    db_run(store->db, err, "INSERT INTO key_version (digest, sealed) VALUES (?, ?)",
			"bb", tag.digest, sizeof(tag.digest), sealed.data, sealed.len);
	/*
	 * The same key is about to be stored for the cluster's next HSM, so prefetch the query that
	 * will look it up.
	 */
	db_expect(store->db, find_version, "b", tag.digest, sizeof(tag.digest));
	if (!rc)
		rc = db_last_id(store->db, version, err);
	mark_skip(store, MARK_KEYS, changes);
	bytes_done(&sealed);
	return rc;
}

int key_version_decrypt(
    struct store *store, struct db_rows *s, int column, struct secret *plain, struct error *err)
{
	struct version_tag tag = {.purpose = "localhsm key version 1"};
	const void *sealed = NULL;
	size_t len = 0;
	int rc = sql_blob(s, column, tag.digest, sizeof(tag.digest), err);

	if (!rc)
		rc = db_blob(s, column + 1, &sealed, &len, err);
	return rc ? rc : crypto_open(store->seal_key, &tag, sizeof(tag), sealed, len, plain, err);
}

int store_version_get(struct store *store, int64_t version, struct secret *plain, struct error *err)
{
	struct db_rows *s = NULL;
	bool found = false;
	int rc = db_query(store->db, err, &s, "SELECT digest, sealed FROM key_version WHERE id = ?",
	    "i", version);

	if (!rc)
		rc = db_next(s, &found, err);
	if (!rc && !found)
		rc = error_raise(err, ERR_ESTATE_ALTERED, "a key's encrypted data is missing");
	if (!rc)
		rc = key_version_decrypt(store, s, 0, plain, err);
	db_done(s);
	return rc;
}
