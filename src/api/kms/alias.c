/* Other names for keys. */
#include "api/kms/private.h"

#include "base/error.h"
#include "localhsm/estate.h"
#include "store/rows/kms.h"

#include <stdlib.h>
#include <string.h>

#define ALIAS_START "alias/"
#define ALIAS_PATTERN "^[a-zA-Z0-9:/_-]+$"
#define ALIAS_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:/_-"

static const struct api_shape alias_name = {.type = JSON_STRING, .min = 1, .max = KMS_NAME_MAX};
static const struct api_member alias_members[] = {
    {"AliasName", &alias_name, true},
    {"TargetKeyId", &kms_key_name, true},
};
static const struct api_member delete_members[] = {{"AliasName", &alias_name, true}};

static int check_name(const char *name, struct error *err)
{
	if (strspn(name, ALIAS_CHARACTERS) != strlen(name))
		return error_raisef(err, ERR_API_INVALID_REQUEST,
		    "1 validation error detected: Value '%s' at 'aliasName' failed to satisfy "
		    "constraint: Member must satisfy regular expression pattern: " ALIAS_PATTERN,
		    name);
	if (strncmp(name, ALIAS_START, strlen(ALIAS_START)) != 0 ||
	    name[strlen(ALIAS_START)] == '\0')
		return error_raisef(err, ERR_API_INVALID_REQUEST, "%s",
		    "Alias must start with the prefix \"alias/\". Please see "
		    "https://docs.aws.amazon.com/kms/latest/developerguide/kms-alias.html");
	if (strncmp(name, ALIAS_START "aws/", strlen(ALIAS_START) + 4) == 0)
		return error_raisef(err, ERR_API_INVALID_REQUEST, "%s",
		    "Alias names that begin with alias/aws/ are reserved");
	return 0;
}

/* The ARN stands between the two texts. */
static int refuse_alias(struct estate *estate, const char *name, enum error_code code,
    const char *before, const char *after, struct error *err)
{
	char *arn = kms_alias_arn(estate_chosen_region(estate), name);
	int rc = arn ? error_raisef(err, code, "%s%s%s", before, arn, after)
		     : error_raise(err, ERR_MEMORY);

	free(arn);
	return rc;
}

static int get_alias(
    struct estate *estate, const char *name, struct kms_row *row, bool *found, struct error *err)
{
	return store_kms_get(
	    estate_store(estate), KMS_ALIAS, estate_chosen_region(estate), name, row, found, err);
}

/* When it was made, and when it got its key. */
static int put_alias(struct estate *estate, struct kms_row *row, int64_t created,
    const struct kms_key *key, struct error *err)
{
	int64_t now = 0;
	int rc = store_stamp(estate_store(estate), 0, &now, err);

	if (rc != 0)
		return rc;
	bytes_clear(&row->record);
	bytes_append_u64(&row->record, (uint64_t)(created ? created : now));
	bytes_append_u64(&row->record, (uint64_t)now);
	row->owner = key->number;
	return store_kms_put(estate_store(estate), row, err);
}

static void read_times(const struct kms_row *row, int64_t *created, int64_t *updated)
{
	struct bytes_reader reader;

	bytes_reader_init(&reader, row->record.data, row->record.len);
	*created = (int64_t)bytes_read_u64(&reader);
	*updated = (int64_t)bytes_read_u64(&reader);
}

static int begin(
    struct estate *estate, const struct json *input, struct kms_key *key, struct error *err)
{
	int rc = check_name(input_text(input, "AliasName"), err);

	*key = (struct kms_key){.number = 0};
	if (rc == 0)
		rc = store_begin(estate_store(estate), STORE_FLUSH, err);
	if (rc == 0)
		rc = kms_find_key(estate, input_text(input, "TargetKeyId"), KMS_BY_ID, key, err);
	return rc == 0 ? kms_check_state(key, KMS_CHANGE, err) : rc;
}

static int create_alias(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	const char *name = input_text(input, "AliasName");
	struct kms_row row = {.kind = KMS_ALIAS, .record = BYTES_INIT};
	struct kms_key key;
	bool found = false;
	int rc = begin(estate, input, &key, err);

	if (rc == 0)
		rc = get_alias(estate, name, &row, &found, err);
	if (rc == 0 && found)
		rc = refuse_alias(estate, name, ERR_KMS_EXISTS, "An alias with the name ",
		    " already exists", err);
	if (rc == 0) {
		row = (struct kms_row){.kind = KMS_ALIAS, .record = BYTES_INIT};
		memcpy(row.region, key.region, sizeof(row.region));
		memcpy(row.name, name, strlen(name) + 1);
		rc = put_alias(estate, &row, 0, &key, err);
	}
	kms_row_done(&row);
	return kms_end(estate, rc, &key, err);
}

/* The key that it had must be of the same kind. */
static int check_kind(
    struct estate *estate, const struct kms_row *row, const struct kms_key *key, struct error *err)
{
	struct kms_key before;
	bool found = false;
	int rc = kms_key_at(estate_store(estate), row->owner, &before, &found, err);
	struct bytes after = BYTES_INIT;

	if (rc != 0 || !found)
		return rc;
	if (before.usage != key->usage) {
		bytes_append_format(&after,
		    " cannot be changed from a CMK with key usage %s to a CMK with key usage %s",
		    kms_usage_names[before.usage], kms_usage_names[key->usage]);
		rc = refuse_alias(
		    estate, row->name, ERR_API_INVALID_REQUEST, "Alias ", bytes_text(&after), err);
	}
	bytes_done(&after);
	kms_key_done(&before);
	return rc;
}

static int update_alias(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	const char *name = input_text(input, "AliasName");
	struct kms_row row = {.record = BYTES_INIT};
	int64_t created = 0, updated = 0;
	struct kms_key key;
	bool found = false;
	int rc = begin(estate, input, &key, err);

	if (rc == 0)
		rc = get_alias(estate, name, &row, &found, err);
	if (rc == 0 && !found)
		rc = refuse_alias(estate, name, ERR_API_NOT_FOUND, "Alias ", " is not found.", err);
	if (rc == 0)
		rc = check_kind(estate, &row, &key, err);
	if (rc == 0) {
		read_times(&row, &created, &updated);
		rc = put_alias(estate, &row, created, &key, err);
	}
	kms_row_done(&row);
	return kms_end(estate, rc, &key, err);
}

static int delete_alias(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	const char *name = input_text(input, "AliasName");
	struct kms_row row = {.record = BYTES_INIT};
	bool found = false;
	int rc = check_name(name, err);

	if (rc == 0)
		rc = store_begin(estate_store(estate), STORE_FLUSH, err);
	if (rc != 0)
		return rc;
	rc = get_alias(estate, name, &row, &found, err);
	if (rc == 0 && !found)
		rc = refuse_alias(estate, name, ERR_API_NOT_FOUND, "Alias ", " is not found.", err);
	if (rc == 0)
		rc = store_kms_remove(estate_store(estate), row.number, err);
	kms_row_done(&row);
	return kms_end(estate, rc, NULL, err);
}

/* ListAliases */

static const struct api_shape limit = {.type = JSON_NUMBER, .min = 1, .max = 100};
static const struct api_member list_members[] = {
    {"KeyId", &kms_key_name, false},
    {"Limit", &limit, false},
    {"Marker", &kms_marker, false},
};

static int put_row(
    struct estate *estate, const struct kms_row *row, struct json_writer *answer, struct error *err)
{
	struct store *store = estate_store(estate);
	int64_t created = 0, updated = 0;
	char *arn = kms_alias_arn(row->region, row->name);
	struct kms_key key;
	bool found = false;
	int rc =
	    arn ? kms_key_at(store, row->owner, &key, &found, err) : error_raise(err, ERR_MEMORY);

	if (rc == 0 && found) {
		read_times(row, &created, &updated);
		json_write_object(answer, NULL);
		json_write_text(answer, "AliasName", row->name);
		json_write_text(answer, "AliasArn", arn);
		json_write_text(answer, "TargetKeyId", key.id);
		kms_put_time(answer, "CreationDate", store, created);
		kms_put_time(answer, "LastUpdatedDate", store, updated);
		json_write_end(answer);
		kms_key_done(&key);
	}
	free(arn);
	return rc;
}

static int list_in_transaction(struct estate *estate, const struct json *input,
    const struct kms_page *page, struct json_writer *answer, struct error *err)
{
	struct kms_query query = {.kind = KMS_ALIAS,
	    .region = estate_chosen_region(estate),
	    .after = page->after,
	    .most = page->limit + 1};
	const char *name = input_text(input, "KeyId");
	struct kms_row *rows = NULL;
	struct kms_key key;
	size_t count = 0;
	int rc = name ? kms_find_key(estate, name, KMS_BY_ID, &key, err) : 0;

	if (rc == 0 && name) {
		query.owner = key.number;
		kms_key_done(&key);
	}
	if (rc == 0)
		rc = store_kms_list(estate_store(estate), &query, &rows, &count, err);
	if (rc != 0)
		return rc;
	json_write_array(answer, "Aliases");
	for (size_t i = 0; i < count && i < page->limit && rc == 0; i++)
		rc = put_row(estate, &rows[i], answer, err);
	json_write_end(answer);
	kms_page_end(answer, count > page->limit ? rows[page->limit - 1].number : 0);
	kms_rows_free(rows, count);
	return rc;
}

static int list_aliases(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct kms_page page;
	int rc = kms_page_read(input, 50, &page, err);

	if (rc == 0)
		rc = store_begin_read(estate_store(estate), err);
	if (rc != 0)
		return rc;
	rc = list_in_transaction(estate, input, &page, answer, err);
	store_end_read(estate_store(estate));
	return rc;
}

static const struct api_operation operations[] = {
    {"CreateAlias", false, INPUT(alias_members), create_alias},
    {"UpdateAlias", false, INPUT(alias_members), update_alias},
    {"DeleteAlias", false, INPUT(delete_members), delete_alias},
    {"ListAliases", true, INPUT(list_members), list_aliases},
};
const struct api_group kms_alias_operations = {operations, ARRAY_LENGTH(operations)};
