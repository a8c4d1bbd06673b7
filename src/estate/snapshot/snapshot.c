/* A whole estate as one file, and its end: the file's form, and what is checked before it is
 * believed. */
#include "localhsm/snapshot.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/ports.h"
#include "base/secret.h"
#include "base/source.h"
#include "crypto/crypto.h"
#include "estate/private.h"
#include "estate/snapshot/private.h"
#include "store/snapshot.h"

#include <string.h>

#define VERSION_PLAIN '1'
#define VERSION_WITH_TIME '3'
#define SIGNING_KEYS_MAX ((size_t)1 << 26)
#define SNAPSHOT_MAX ((size_t)1 << 31)
#define SNAPSHOT_HEAD_MAX 4096 /* all but the pages, with room */

static const char magic[] = "localhsm snapshot ";

/* Builds everything that precedes the database. */
static int make_head(struct secret *head, const struct snapshot_parts *parts, struct error *err)
{
	const struct secret *key = parts->key;
	struct bytes begun = BYTES_INIT, length = BYTES_INIT;
	int rc;

	bytes_append_format(&begun, "%s%c\n", magic, VERSION_WITH_TIME);
	bytes_append_u64(&begun, (uint64_t)parts->saved_at);
	bytes_append_u32(&begun, (uint32_t)key->len);
	bytes_append_u64(&length, parts->image->len);
	rc = bytes_failed(&begun) || bytes_failed(&length) ? ERR_MEMORY : 0;
	if (rc == 0)
		rc = secret_append(head, begun.data, begun.len);
	if (rc == 0)
		rc = secret_append(head, key->data, key->len);
	if (rc == 0)
		rc = secret_append(head, length.data, length.len);
	bytes_done(&begun);
	bytes_done(&length);
	return rc == 0 ? 0 : error_raise(err, ERR_MEMORY);
}

/* A file that is being written, and the digest of all that is in it so far. */
struct writing {
	struct file_draft *draft;
	struct crypto_digest digest;
};

static int put(void *context, const void *data, size_t len, struct error *err)
{
	struct writing *writing = context;
	int rc = crypto_digest_add(&writing->digest, data, len, err);

	return rc == 0 ? file_draft_append(writing->draft, data, len, err) : rc;
}

static int put_all(struct writing *writing, const struct snapshot_parts *parts, struct error *err)
{
	const struct source *image = parts->image;
	const struct secret *signing_keys = parts->signing_keys;
	unsigned char digest[CRYPTO_SHA256_LEN];
	struct secret head = SECRET_INIT;
	int rc = make_head(&head, parts, err);

	if (rc == 0)
		rc = put(writing, head.data, head.len, err);
	if (rc == 0)
		rc = source_pass(image, 0, image->len, put, writing, err);
	if (rc == 0 && signing_keys->len > 0)
		rc = put(writing, signing_keys->data, signing_keys->len, err);
	if (rc == 0)
		rc = crypto_digest_get(&writing->digest, digest, err);
	if (rc == 0)
		rc = file_draft_append(writing->draft, digest, sizeof(digest), err);
	secret_done(&head);
	return rc;
}

int snapshot_write_parts(const char *home, const char *path, bool replace,
    const struct file_owner *owner, const struct snapshot_parts *parts, struct error *err)
{
	/* A snapshot reveals every key, so only the estate's own group may inherit access. */
	const mode_t mode = path_resolves_within(home, path) ? 0600 : 0600 | FILE_NEVER_SHARE;
	struct writing writing = {.draft = NULL};
	int rc;

	if (parts->image->len + parts->signing_keys->len >= SNAPSHOT_MAX - SNAPSHOT_HEAD_MAX)
		return error_raise(err, ERR_LAB,
		    "The estate exceeds the 2 GiB limit for snapshots. Instead, stop all programs "
		    "that use the estate, and copy its directory");
	rc = file_draft_begin(path, mode, owner, &writing.draft, err);
	if (rc != 0)
		return rc;
	rc = put_all(&writing, parts, err);
	crypto_digest_done(&writing.digest);
	if (rc == 0)
		return file_draft_end(writing.draft, replace, err);
	file_draft_drop(writing.draft);
	return rc;
}

int snapshot_save(struct estate *estate, const char *path, bool replace,
    const struct file_owner *owner, struct error *err)
{
	struct secret key = SECRET_INIT, signing_keys = SECRET_INIT;
	struct source image;
	struct snapshot_parts parts = {&key, &image, &signing_keys};
	int rc;

	if (!replace && file_exists(path))
		return error_raisef(err, ERR_LAB,
		    "The file %s already exists. Add --replace to overwrite it", path);
	rc = signing_keys_pack(estate->store, &signing_keys, err);
	parts.saved_at = store_monotonic_now(estate->store);
	if (rc == 0)
		rc = store_image_open(estate->store, &image, err);
	if (rc == 0) {
		rc = store_estate_key(estate->store, &key, err);
		if (rc == 0)
			rc = snapshot_write_parts(
			    store_home(estate->store), path, replace, owner, &parts, err);
		store_image_close(estate->store);
	}
	secret_done(&key);
	secret_done(&signing_keys);
	return rc;
}

/* What a file holds. */
struct snapshot {
	struct source file;
	struct secret key, signing_keys;
	uint64_t image_at, image_len;
	int64_t saved_at;
};

/* Reads from the snapshot's database image, or from the signing keys that follow it. */
static int read_image(void *context, uint64_t at, void *data, size_t len, struct error *err)
{
	const struct snapshot *snapshot = context;

	return snapshot->file.read(snapshot->file.context, snapshot->image_at + at, data, len, err);
}

static int refuse(const char *path, const char *why, struct error *err)
{
	return error_raisef(err, ERR_LAB, "Cannot load %s: %s", path, why);
}

/* The first line; *behind is what follows it. */
static int read_magic(
    const char *path, const struct secret *file, size_t *behind, struct error *err)
{
	const char *text = secret_text(file), *version = text + sizeof(magic) - 1;
	size_t len;

	if (file->len < sizeof(magic) - 1 || memcmp(text, magic, sizeof(magic) - 1) != 0)
		return refuse(path, "it is not a localhsm snapshot", err);
	len = strspn(version, "0123456789");
	if (len == 0 || len > 9 || version[len] != '\n')
		return refuse(
		    path, "it is not a localhsm snapshot, or its first line is damaged", err);
	if (len != 1 || *version < VERSION_PLAIN || *version > VERSION_WITH_TIME)
		return error_raisef(err, ERR_LAB,
		    "Cannot load %s: the snapshot has format version %.*s, but this release of "
		    "localhsm supports only versions 1 to 3",
		    path, (int)len, version);
	*behind = sizeof(magic) + len;
	return 0;
}

/* Nothing but a snapshot is read any further, however long it is. */
static int check_beginning(const char *path, const struct secret *begun, struct error *err)
{
	size_t behind = 0;

	return read_magic(path, begun, &behind, err);
}

static int digest_piece(void *digest, const void *data, size_t len, struct error *err)
{
	return crypto_digest_add(digest, data, len, err);
}

static int check_digest(const char *path, const struct source *file, struct error *err)
{
	unsigned char computed[CRYPTO_SHA256_LEN] = {0}, stored[CRYPTO_SHA256_LEN];
	struct crypto_digest digest = {.context = NULL};
	uint64_t len = file->len - sizeof(stored);
	int rc = source_pass(file, 0, len, digest_piece, &digest, err);

	if (rc == 0)
		rc = crypto_digest_get(&digest, computed, err);
	if (rc == 0)
		rc = file->read(file->context, len, stored, sizeof(stored), err);
	crypto_digest_done(&digest);
	if (rc != 0 || memcmp(computed, stored, sizeof(stored)) == 0)
		return rc;
	return refuse(path,
	    "its checksum doesn't match, so it was changed or damaged after it was saved", err);
}

static int read_head(
    const char *path, const struct secret *head, struct snapshot *snapshot, struct error *err)
{
	struct bytes_reader reader;
	const unsigned char *key;
	size_t behind = 0, key_len;
	uint64_t left;
	int rc = read_magic(path, head, &behind, err);

	if (rc != 0)
		return rc;
	bytes_reader_init(&reader, head->data, head->len);
	reader.at = behind;
	if (head->data[sizeof(magic) - 1] == VERSION_WITH_TIME)
		snapshot->saved_at = (int64_t)bytes_read_u64(&reader);
	key = bytes_read_blob(&reader, &key_len);
	snapshot->image_len = bytes_read_u64(&reader);
	snapshot->image_at = reader.at;
	left = reader.failed ? 0 : snapshot->file.len - reader.at;
	if (reader.failed || left < CRYPTO_SHA256_LEN ||
	    left - CRYPTO_SHA256_LEN < snapshot->image_len)
		return refuse(path, "it is truncated, or its header is damaged", err);
	left -= CRYPTO_SHA256_LEN + snapshot->image_len;
	if (left > (head->data[sizeof(magic) - 1] == VERSION_PLAIN ? 0 : SIGNING_KEYS_MAX))
		return refuse(path, "it has extra data at the end, or its header is damaged", err);
	if (secret_set(&snapshot->key, key, key_len) != 0 ||
	    (left > 0 && secret_resize(&snapshot->signing_keys, (size_t)left) != 0))
		return error_raise(err, ERR_MEMORY);
	return left == 0 ? 0
			 : read_image(snapshot, snapshot->image_len, snapshot->signing_keys.data,
			       (size_t)left, err);
}

static int read_parts(const char *path, struct snapshot *snapshot, struct error *err)
{
	const struct source *file = &snapshot->file;
	struct secret head = SECRET_INIT;
	size_t len = file->len < SNAPSHOT_HEAD_MAX ? (size_t)file->len : SNAPSHOT_HEAD_MAX;
	int rc = secret_resize(&head, len) == 0 ? 0 : error_raise(err, ERR_MEMORY);

	if (rc == 0)
		rc = file->read(file->context, 0, head.data, len, err);
	if (rc == 0)
		rc = read_head(path, &head, snapshot, err);
	secret_done(&head);
	return rc == 0 ? check_digest(path, file, err) : rc;
}

/* What the estate in a file can lack, in words about the file. */
static const struct {
	enum error_code code;
	const char *why;
} causes[] = {
    {ERR_ESTATE_NEWER, "it was saved by a newer version of localhsm. Use that version"},
    {ERR_ESTATE_KEY, "the snapshot's encryption key doesn't match its database"},
    {ERR_ESTATE_MISSING, "the snapshot's database is incomplete or damaged"},
    {ERR_ESTATE_DAMAGED, "the snapshot's database is incomplete or damaged"},
    {ERR_ESTATE_ALTERED,
	"the estate had been altered from outside localhsm before the snapshot was saved"},
};

/* What the machine lacks, such as space, is told as it is. */
static int blame_file(const char *path, struct error *err)
{
	for (size_t i = 0; i < ARRAY_LENGTH(causes); i++) {
		if (err->code == causes[i].code)
			return refuse(path, causes[i].why, err);
	}
	return (int)err->code;
}

static int place(struct store_loading *loading, const char *path, struct snapshot *snapshot,
    const char *home, const struct file_owner *owner, const struct ports *ports,
    struct snapshot_contents *contents, struct error *err)
{
	const struct source image = {snapshot->image_len, read_image, snapshot};
	struct store *store = NULL;
	int rc = store_loading_open(loading, &snapshot->key, &image, &store, err);

	if (rc == 0)
		rc = estate_check(store, contents, err);
	if (rc == 0)
		rc = snapshot_resume_clock(store, snapshot->saved_at, err);
	/* From here on it goes through. */
	if (rc == 0)
		rc = ports_check_interrupt(ports, err);
	/* Save the signing keys first, so that the estate is never in place without them. */
	if (rc == 0)
		rc = signing_keys_unpack(store, &snapshot->signing_keys, home, owner, err);
	if (rc != 0)
		return blame_file(path, err);
	return store_loading_place(loading, err);
}

/* The first line, and more. */
#define SNAPSHOT_BEGINNING 64

int snapshot_load(const char *home, const char *path, bool replace, const struct file_owner *owner,
    const struct ports *ports, struct snapshot_contents *contents, struct error *err)
{
	struct snapshot snapshot = {.key = SECRET_INIT};
	static const struct file_beginning beginning = {SNAPSHOT_BEGINNING, check_beginning};
	struct store_loading *loading = NULL;
	int rc = file_source_open(path, SNAPSHOT_MAX, &beginning, &snapshot.file, err);

	*contents = (struct snapshot_contents){.clusters = 0};
	if (rc == 0)
		rc = read_parts(path, &snapshot, err);
	if (rc == 0)
		rc = ports_check_interrupt(ports, err);
	if (rc == 0)
		rc = store_loading_begin(
		    home, replace, owner, ports, &loading, &contents->replaced, err);
	if (rc == 0)
		rc = place(loading, path, &snapshot, home, owner, ports, contents, err);
	store_loading_free(loading);
	secret_done(&snapshot.key);
	secret_done(&snapshot.signing_keys);
	file_source_close(&snapshot.file);
	return rc;
}

static int find_cluster(struct estate *estate, const char *cluster_id, bool *known,
    enum cluster_state *state, struct error *err)
{
	struct cluster_row row;
	int rc = store_begin_read(estate->store, err);

	if (rc != 0)
		return rc;
	rc = store_cluster_get(estate->store, cluster_id, &row, known, err);
	if (rc == 0 && *known) {
		*state = row.state;
		cluster_row_done(&row);
	}
	store_end_read(estate->store);
	return rc;
}

int estate_knows_cluster(
    struct estate *estate, const char *cluster_id, bool *known, struct error *err)
{
	enum cluster_state state;

	return find_cluster(estate, cluster_id, known, &state, err);
}

int estate_has_cluster(
    struct estate *estate, const char *cluster_id, bool *there, struct error *err)
{
	enum cluster_state state = CLUSTER_DELETED;
	int rc = find_cluster(estate, cluster_id, there, &state, err);

	*there = *there && state != CLUSTER_DELETED;
	return rc;
}

int estate_destroy(
    const char *home, const struct file_owner *owner, const struct ports *ports, struct error *err)
{
	snapshot_remove_abandoned(home);
	return store_remove(home, owner, ports, err);
}
