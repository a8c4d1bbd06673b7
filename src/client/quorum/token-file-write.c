/* This file writes the token files that users sign for quorum authentication and MFA. */
#include "client/quorum/token-file.h"

#include "base/error.h"
#include "base/files.h"
#include "base/guess.h"
#include "json/json.h"
#include "partition/partition.h"

#include <inttypes.h>
#include <stdio.h>

#define MODE (0600 | FILE_ALLOW_IN_PLACE)
#define INDENT 2

static const char *const services[QUORUM_SERVICES] = {
    [QUORUM_USER] = "user-management",
    [QUORUM_QUORUM] = "quorum-management",
    [QUORUM_CLUSTER] = "cluster-management",
    [QUORUM_KEY_USAGE] = "key-usage",
    [QUORUM_KEY_MANAGEMENT] = "key-management",
};
static const char *const other_services[QUORUM_SERVICES] = {
    [QUORUM_QUORUM] = "quorum",
    [QUORUM_CLUSTER] = "cluster",
    [QUORUM_KEY_MANAGEMENT] = "manage-key",
};

const char *token_file_service(enum quorum_service service)
{
	return other_services[service] && guess_is_other(GUESS_TOKEN_SERVICE_NAMES)
		   ? other_services[service]
		   : services[service];
}

bool token_put_base64(struct json *object, const char *name, const void *data, size_t len)
{
	struct bytes text = BYTES_INIT;
	bool good;

	bytes_append_base64(&text, data, len);
	good = !bytes_failed(&text) && json_set_text(object, name, bytes_text(&text));
	bytes_done(&text);
	return good;
}

/*
 * Writes the JSON tree to a file, and frees the tree. 'good' is false if memory ran out while the
 * tree was built.
 */
static int write_tree(const char *path, struct json *root, bool good, struct error *err)
{
	struct bytes text = BYTES_INIT;
	int rc;

	if (good)
		json_print(root, INDENT, &text);
	bytes_append_char(&text, '\n');
	rc = good && !bytes_failed(&text) ? file_write(path, text.data, text.len, MODE, NULL, err)
					  : error_raise(err, ERR_MEMORY);
	bytes_done(&text);
	json_free(root);
	return rc;
}

static bool put_reference(struct json *root, uint64_t handle)
{
	char reference[24];

	(void)snprintf(reference, sizeof(reference), "0x%016" PRIx64, handle);
	return json_set_text(root, "key_reference", reference);
}

int token_file_write_service(
    const char *path, enum quorum_service service, const struct bytes *records, struct error *err)
{
	unsigned char digest[CRYPTO_SHA256_LEN];
	enum quorum_service recorded;
	uint64_t handle = 0;
	struct json *root;
	bool good;
	int rc = crypto_sha256(records->data, records->len, digest, err);

	if (rc)
		return rc;
	if (service != QUORUM_USER && service != QUORUM_KEY_USAGE)
		guess_record(GUESS_TOKEN_SERVICE_NAMES);
	root = json_new_object();
	good = root && json_set_text(root, "version", TOKEN_FILE_VERSION) &&
	       json_set_text(root, "service", token_file_service(service));
	if (good && partition_record_read(records->data, &recorded, &handle) && handle)
		good = put_reference(root, handle);
	good = good && token_put_base64(root, "approval_data", records->data, records->len) &&
	       token_put_base64(root, "token", digest, sizeof(digest)) &&
	       json_set(root, "signatures", json_new_array());
	return write_tree(path, root, good, err);
}

/*
 * Appends an empty object to the array 'name', and creates the array if necessary. Returns the
 * object, which 'root' owns, or NULL if memory runs out.
 */
static struct json *add_object(struct json *root, const char *name)
{
	struct json *list = json_member_mutable(root, name);

	if (!list && !json_set(root, name, json_new_array()))
		return NULL;
	list = json_member_mutable(root, name);
	return json_append(list, json_new_object()) ? json_at_mutable(list, json_count(list) - 1)
						    : NULL;
}

static bool put_token(struct json *root, const void *data, size_t len, const unsigned char *digest)
{
	struct json *token = add_object(root, "tokens");

	return token && (!len || token_put_base64(token, "approval_data", data, len)) &&
	       token_put_base64(token, "unsigned", digest, CRYPTO_SHA256_LEN) &&
	       json_set_text(token, "signed", "");
}

int token_file_write_registration(const char *path, const void *data, size_t len,
    const char *username, enum user_role role, struct error *err)
{
	unsigned char digest[CRYPTO_SHA256_LEN];
	struct json *root, *signature = NULL;
	bool good;
	int rc = crypto_sha256(data, len, digest, err);

	if (rc)
		return rc;
	root = json_new_object();
	good = root && json_set_text(root, "version", TOKEN_FILE_VERSION) &&
	       put_token(root, data, len, digest);
	/* If no user is logged in, the signer is unknown, so omit the "signatures" array. */
	if (good && role != ROLE_NONE) {
		signature = add_object(root, "signatures");
		good = signature && json_set_text(signature, "username", username) &&
		       json_set_text(signature, "role", user_role_name(role)) &&
		       json_set_text(signature, "signature", "");
	}
	return write_tree(path, root, good, err);
}

int token_file_write_mfa(const char *path, const struct bytes *challenges, struct error *err)
{
	struct json *root = json_new_object();
	bool good = root && json_set_text(root, "version", TOKEN_FILE_VERSION);

	for (size_t at = 0; good && at < challenges->len; at += CRYPTO_SHA256_LEN)
		good = put_token(root, NULL, 0, challenges->data + at);
	return write_tree(path, root, good, err);
}
