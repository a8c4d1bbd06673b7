/*
 * This file reads and writes invitations, which are the JSON files that let a machine connect to a
 * shared database.
 */
#include "estate/share/private.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/utf8.h"
#include "json/json-object.h"

#include <stddef.h>
#include <string.h>

#define INVITATION_MAX 65536
#define INVITATION_VERSION 1
#define VERSION_MEMBER "localhsm-invitation"
#define KEY_LEN 32

struct values {
	const char *database, *name, *key;
};

static const struct json_field fields[] = {
    {"database", JSON_STRING, JSON_REQUIRED, offsetof(struct values, database)},
    {"name", JSON_STRING, JSON_REQUIRED, offsetof(struct values, name)},
    {"key", JSON_STRING, JSON_REQUIRED, offsetof(struct values, key)},
};

struct reading {
	const char *path;
	struct error *err;
};

void invitation_done(struct invitation *invitation)
{
	store_address_done(&invitation->address);
	secret_done(&invitation->key);
}

static int refuse(const struct reading *reading, const char *why)
{
	return error_raisef(reading->err, ERR_JOIN,
	    "Cannot use %s: %s. To create an invitation file, run 'localhsm share --invitation "
	    "FILE' on a host that already uses the shared estate",
	    reading->path, why);
}

static int refuse_field(const struct reading *reading, const char *name)
{
	return error_raisef(reading->err, ERR_JOIN,
	    "Cannot use %s: the \"%s\" field is missing or invalid. Copy the invitation file again",
	    reading->path, name);
}

static int refuse_fault(void *reading, const struct json_fault *fault)
{
	return refuse_field(reading, fault->name);
}

static int check_version(const struct reading *reading, const struct json *root)
{
	const struct json *member =
	    json_type_of(root) == JSON_OBJECT ? json_member(root, VERSION_MEMBER) : NULL;
	uint64_t version = 0;

	if (!member)
		return refuse(reading, "it is not a localhsm invitation file");
	if (!json_uint(member, &version) || version == 0)
		return refuse_field(reading, VERSION_MEMBER);
	if (version == INVITATION_VERSION)
		return 0;
	return error_raisef(reading->err, ERR_JOIN,
	    "Cannot use %s: a newer version of localhsm wrote it. Install that version",
	    reading->path);
}

static int decode_values(
    const struct reading *reading, const struct values *values, struct invitation *invitation)
{
	struct error ignored = ERROR_INIT;
	struct bytes key = BYTES_INIT;
	int rc = 0;

	if (values->database[0] == '\0')
		rc = refuse_field(reading, "database");
	else if (store_address_set_name(&invitation->address, values->name, &ignored) != 0)
		rc = refuse_field(reading, "name");
	else if (!bytes_from_base64(&key, values->key, strlen(values->key)) || key.len != KEY_LEN)
		rc = refuse_field(reading, "key");
	else if (secret_set(&invitation->key, key.data, key.len) != 0 ||
		 secret_set_text(&invitation->address.database, values->database) != 0)
		rc = error_raise(reading->err, ERR_MEMORY);
	bytes_wipe(&key);
	return rc;
}

static int parse(struct reading *reading, const struct secret *text, struct invitation *invitation)
{
	const struct json_reader reader = {refuse_fault, reading, 0};
	struct values values = {"", "", ""};
	char ignored[ERROR_TEXT_MAX];
	struct json *root;
	int rc;

	if (text->len == 0)
		return refuse(reading, "it is empty");
	root = json_parse(text->data, text->len, ignored, sizeof(ignored));
	if (!root)
		return refuse(reading, "it is truncated or is not valid JSON");
	rc = check_version(reading, root);
	if (rc == 0)
		rc = json_read_object(&reader, root, fields, ARRAY_LENGTH(fields), &values);
	if (rc == 0)
		rc = decode_values(reading, &values, invitation);
	json_free(root);
	return rc;
}

int invitation_read(const char *path, struct invitation *invitation, struct error *err)
{
	const bool is_stdin = strcmp(path, "-") == 0;
	struct reading reading = {is_stdin ? STANDARD_INPUT : path, err};
	struct secret text = SECRET_INIT;
	int rc = is_stdin ? file_read_secret_stdin(INVITATION_MAX, &text, err)
			  : file_read_secret_any(path, INVITATION_MAX, &text, err);

	if (rc == 0)
		rc = parse(&reading, &text, invitation);
	secret_done(&text);
	return rc;
}

bool invitation_is_at(const struct invitation *invitation, const char *path)
{
	struct error ignored = ERROR_INIT;
	struct reading reading = {path, &ignored};
	struct invitation found = {.key = SECRET_INIT};
	struct secret text = SECRET_INIT;
	bool is_same = file_read_secret(path, INVITATION_MAX, &text, &ignored) == 0 &&
		       parse(&reading, &text, &found) == 0 &&
		       secret_equal(&found.key, &invitation->key) &&
		       secret_equal(&found.address.database, &invitation->address.database) &&
		       strcmp(found.address.name, invitation->address.name) == 0;

	invitation_done(&found);
	secret_done(&text);
	return is_same;
}

int invitation_print(const struct invitation *invitation, struct bytes *text, struct error *err)
{
	const char *database = secret_text(&invitation->address.database);

	if (!utf8_is_text(database))
		return error_raise(err, ERR_DATABASE_ADDRESS, "it is not UTF-8");
	bytes_append_format(
	    text, "{\n  \"" VERSION_MEMBER "\": %d,\n  \"name\": ", INVITATION_VERSION);
	json_print_string(invitation->address.name, text);
	bytes_append_text(text, ",\n  \"database\": ");
	json_print_string(database, text);
	bytes_append_text(text, ",\n  \"key\": \"");
	bytes_append_base64(text, invitation->key.data, invitation->key.len);
	bytes_append_text(text, "\"\n}\n");
	if (bytes_failed(text))
		return error_raise(err, ERR_MEMORY);
	if (text->len > INVITATION_MAX)
		return error_raise(err, ERR_DATABASE_ADDRESS,
		    "it is too long, because an invitation file is limited to 65536 bytes");
	return 0;
}
