/* Grants: they are kept, and nobody needs one. */
#include "api/kms/private.h"

#include "base/error.h"
#include "base/ports.h"
#include "json/json.h"
#include "localhsm/estate.h"
#include "localhsm/resource.h"
#include "store/rows/kms.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ID_BYTES 32
#define TOKEN_START "grant "

static const struct api_shape principal = {.type = JSON_STRING, .min = 1, .max = 256};
static const struct api_shape grant_id = {.type = JSON_STRING, .min = 1, .max = 128};
static const struct api_shape grant_token = {.type = JSON_STRING, .min = 1, .max = 8192};
static const struct api_shape operation_name = {.type = JSON_STRING,
    .words = (const char *const[]){"Decrypt", "Encrypt", "GenerateDataKey",
	"GenerateDataKeyWithoutPlaintext", "ReEncryptFrom", "ReEncryptTo", "Sign", "Verify",
	"GetPublicKey", "CreateGrant", "RetireGrant", "DescribeKey", "GenerateDataKeyPair",
	"GenerateDataKeyPairWithoutPlaintext", "GenerateMac", "VerifyMac", "DeriveSharedSecret",
	NULL}};
static const struct api_shape operation_names = {
    .type = JSON_ARRAY, .max = 32, .elements = &operation_name};
static const struct api_member constraint_members[] = {
    {"EncryptionContextSubset", &kms_context, false},
    {"EncryptionContextEquals", &kms_context, false},
};
static const struct api_shape constraints = INPUT(constraint_members);

/* What a grant consists of, as it was asked for. */
static const char *const kept[] = {
    "Name", "GranteePrincipal", "RetiringPrincipal", "Operations", "Constraints"};

/* CreateGrant */

static const struct api_member create_members[] = {
    {"KeyId", &kms_key_name, true},
    {"GranteePrincipal", &principal, true},
    {"RetiringPrincipal", &principal, false},
    {"Operations", &operation_names, true},
    {"Constraints", &constraints, false},
    {"Name", &principal, false},
    KMS_USE_MEMBERS,
};

static int write_record(const struct json *input, struct bytes *record, struct error *err)
{
	struct json *grant = json_new_object();
	bool whole = grant != NULL;

	for (size_t i = 0; i < ARRAY_LENGTH(kept) && whole; i++) {
		const struct json *value = input_value(input, kept[i]);

		if (value)
			whole = json_set(grant, kept[i], json_copy(value));
	}
	if (whole)
		json_print(grant, 0, record);
	json_free(grant);
	return whole && !bytes_failed(record) ? 0 : error_raise(err, ERR_MEMORY);
}

static int64_t created(const struct kms_row *row)
{
	struct bytes_reader reader;

	bytes_reader_init(&reader, row->record.data, row->record.len);
	return (int64_t)bytes_read_u64(&reader);
}

/* One with a name that is just the same is that one. */
static int find_same(struct store *store, const struct kms_key *key, const struct bytes *text,
    char id[KMS_NAME_MAX + 1], struct error *err)
{
	struct kms_row row;
	bool found = false;
	int rc = kms_grant_find(store, key, text, &row, &found, err);

	if (rc == 0 && found) {
		memcpy(id, row.name, sizeof(row.name));
		kms_row_done(&row);
	}
	return rc;
}

static int add(struct store *store, const struct kms_key *key, const struct bytes *text,
    char id[KMS_NAME_MAX + 1], struct error *err)
{
	struct kms_row row = {.kind = KMS_GRANT, .owner = key->number, .record = BYTES_INIT};
	struct bytes hex = BYTES_INIT;
	unsigned char chance[ID_BYTES];
	int64_t now = 0;
	int rc = ports_random(store_ports(store), chance, sizeof(chance), err);

	if (rc == 0)
		rc = store_stamp(store, 0, &now, err);
	if (rc != 0)
		return rc;
	bytes_append_hex(&hex, chance, sizeof(chance));
	memcpy(row.region, key->region, sizeof(row.region));
	(void)snprintf(row.name, sizeof(row.name), "%s", bytes_text(&hex));
	bytes_append_u64(&row.record, (uint64_t)now);
	bytes_append(&row.record, text->data, text->len);
	rc = bytes_failed(&hex) ? error_raise(err, ERR_MEMORY) : store_kms_put(store, &row, err);
	memcpy(id, row.name, sizeof(row.name));
	bytes_done(&hex);
	kms_row_done(&row);
	return rc;
}

static int create_grant(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct store *store = estate_store(estate);
	struct bytes text = BYTES_INIT, token = BYTES_INIT;
	char id[KMS_NAME_MAX + 1] = "";
	struct kms_key key = {.number = 0};
	int rc = write_record(input, &text, err);

	if (rc == 0) {
		rc = kms_begin(estate, input, KMS_ALLOW, &key, err);
		if (rc == 0)
			rc = kms_check_dry_run(input, err);
		if (rc == 0 && input_text(input, "Name"))
			rc = find_same(store, &key, &text, id, err);
		if (rc == 0 && id[0] == '\0')
			rc = add(store, &key, &text, id, err);
		rc = kms_end(estate, rc, &key, err);
	}
	if (rc == 0) {
		bytes_append_format(&token, TOKEN_START "%s", id);
		kms_put_blob(answer, "GrantToken", token.data, token.len);
		json_write_text(answer, "GrantId", id);
	}
	bytes_done(&token);
	bytes_done(&text);
	return rc;
}

/* ListGrants, ListRetirableGrants */

static const struct api_shape limit = {.type = JSON_NUMBER, .min = 1, .max = 100};
static const struct api_member list_members[] = {
    {"Limit", &limit, false},
    {"Marker", &kms_marker, false},
    {"KeyId", &kms_key_name, true},
    {"GrantId", &grant_id, false},
    {"GranteePrincipal", &principal, false},
};
static const struct api_member retirable_members[] = {
    {"Limit", &limit, false},
    {"Marker", &kms_marker, false},
    {"RetiringPrincipal", &principal, true},
};

static struct json *parse(const struct kms_row *row)
{
	char reason[160];

	return json_parse(row->record.data + KMS_GRANT_TERMS_AT,
	    row->record.len - KMS_GRANT_TERMS_AT, reason, sizeof(reason));
}

static bool has(const struct json *grant, const struct json *input, const char *member)
{
	const char *wanted = input_text(input, member), *value = input_text(grant, member);

	return !wanted || (value && strcmp(value, wanted) == 0);
}

static bool is_wanted(const struct json *grant, const struct json *input)
{
	return has(grant, input, "GranteePrincipal") && has(grant, input, "RetiringPrincipal");
}

static void put_kept(struct json_writer *answer, const struct json *grant, const char *name)
{
	const struct json *value = json_member(grant, name);

	if (value)
		json_write_value(answer, name, value);
}

static int put_grant(struct store *store, const struct kms_row *row, const struct json *grant,
    struct json_writer *answer, struct error *err)
{
	struct kms_key key;
	bool found = false;
	int rc = kms_key_at(store, row->owner, &key, &found, err);

	if (rc != 0 || !found)
		return rc;
	json_write_object(answer, NULL);
	kms_put_arn(answer, "KeyId", &key);
	json_write_text(answer, "GrantId", row->name);
	put_kept(answer, grant, "Name");
	kms_put_time(answer, "CreationDate", store, created(row));
	put_kept(answer, grant, "GranteePrincipal");
	put_kept(answer, grant, "RetiringPrincipal");
	json_write_text(answer, "IssuingAccount", "arn:aws:iam::" ESTATE_ACCOUNT ":root");
	put_kept(answer, grant, "Operations");
	put_kept(answer, grant, "Constraints");
	json_write_end(answer);
	kms_key_done(&key);
	return 0;
}

/* The rows of a page, and of those the ones that are asked for. */
static int put_page(struct estate *estate, const struct json *input, const struct kms_page *page,
    int64_t owner, struct json_writer *answer, struct error *err)
{
	const struct kms_query query = {.kind = KMS_GRANT,
	    .region = estate_chosen_region(estate),
	    .name = input_text(input, "GrantId"),
	    .owner = owner,
	    .after = page->after,
	    .most = page->limit + 1};
	struct kms_row *rows = NULL;
	size_t count = 0;
	int rc = store_kms_list(estate_store(estate), &query, &rows, &count, err);

	if (rc != 0)
		return rc;
	json_write_array(answer, "Grants");
	for (size_t i = 0; i < count && i < page->limit && rc == 0; i++) {
		struct json *grant = parse(&rows[i]);

		if (!grant)
			rc = error_raise(err, ERR_MEMORY);
		else if (is_wanted(grant, input))
			rc = put_grant(estate_store(estate), &rows[i], grant, answer, err);
		json_free(grant);
	}
	json_write_end(answer);
	kms_page_end(answer, count > page->limit ? rows[page->limit - 1].number : 0);
	kms_rows_free(rows, count);
	return rc;
}

static int list(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	const char *name = input_text(input, "KeyId");
	struct kms_key key = {.number = 0};
	struct kms_page page;
	int rc = kms_page_read(input, 50, &page, err);

	if (rc == 0)
		rc = store_begin_read(estate_store(estate), err);
	if (rc != 0)
		return rc;
	if (name)
		rc = kms_find_key(estate, name, KMS_BY_ID, &key, err);
	if (rc == 0)
		rc = put_page(estate, input, &page, key.number, answer, err);
	store_end_read(estate_store(estate));
	kms_key_done(&key);
	return rc;
}

/* RevokeGrant, RetireGrant */

static const struct api_member revoke_members[] = {
    {"KeyId", &kms_key_name, true},
    {"GrantId", &grant_id, true},
    {"DryRun", &kms_flag, false},
};
static const struct api_member retire_members[] = {
    {"GrantToken", &grant_token, false},
    {"KeyId", &kms_key_name, false},
    {"GrantId", &grant_id, false},
    {"DryRun", &kms_flag, false},
};

/* If the request names a key, the grant must be one of that key. The caller frees the row. */
static int find_grant(struct estate *estate, const struct json *input, const char *id,
    struct kms_row *row, struct error *err)
{
	const char *name = input_text(input, "KeyId");
	struct kms_key key = {.number = 0};
	bool found = false;
	int rc = name ? kms_find_key(estate, name, KMS_BY_ID, &key, err) : 0;

	if (rc == 0)
		rc = store_kms_get(estate_store(estate), KMS_GRANT, estate_chosen_region(estate),
		    id, row, &found, err);
	if (rc == 0 && (!found || (name && row->owner != key.number)))
		rc = error_raisef(err, ERR_API_NOT_FOUND, "Grant ID %s not found", id);
	kms_key_done(&key);
	return rc;
}

static int remove_grant(
    struct estate *estate, const struct json *input, const char *id, struct error *err)
{
	struct store *store = estate_store(estate);
	struct kms_row row = {.number = 0};
	int rc = store_begin(store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	rc = find_grant(estate, input, id, &row, err);
	if (rc == 0)
		rc = kms_check_dry_run(input, err);
	if (rc == 0)
		rc = store_kms_remove(store, row.number, err);
	kms_row_done(&row);
	return kms_end(estate, rc, NULL, err);
}

static int revoke(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	return remove_grant(estate, input, input_text(input, "GrantId"), err);
}

static bool is_token(const struct bytes *text)
{
	size_t start = strlen(TOKEN_START);

	return strncmp(bytes_text(text), TOKEN_START, start) == 0 &&
	       strspn(bytes_text(text) + start, "0123456789abcdef") == text->len - start;
}

static int retire(struct estate *estate, const struct json *input,
    struct json_writer *answer UNUSED, struct error *err)
{
	const char *token = input_text(input, "GrantToken"), *id = input_text(input, "GrantId");
	struct bytes text = BYTES_INIT;
	int rc;

	if (token && bytes_from_base64(&text, token, strlen(token)) && is_token(&text))
		id = bytes_text(&text) + strlen(TOKEN_START);
	rc = id ? remove_grant(estate, input, id, err)
		: error_raisef(err, ERR_API_INVALID_REQUEST, "%s",
		      "Specify a GrantToken, or KeyId and GrantId.");
	bytes_done(&text);
	return rc;
}

static const struct api_operation operations[] = {
    {"CreateGrant", false, INPUT(create_members), create_grant},
    {"ListGrants", true, INPUT(list_members), list},
    {"ListRetirableGrants", true, INPUT(retirable_members), list},
    {"RevokeGrant", false, INPUT(revoke_members), revoke},
    {"RetireGrant", false, INPUT(retire_members), retire},
};
const struct api_group kms_grant_operations = {operations, ARRAY_LENGTH(operations)};
