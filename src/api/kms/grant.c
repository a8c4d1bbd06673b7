/* Grants: they are kept, and nobody needs one. */
#include "api/kms/private.h"

#include "base/error.h"
#include "json/json.h"
#include "localhsm/estate.h"

#include <string.h>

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

static int create_grant(
    struct estate *estate, const struct json *input, struct json_writer *answer, struct error *err)
{
	struct store *store = estate_store(estate);
	struct bytes text = BYTES_INIT, token = BYTES_INIT;
	char id[KMS_GRANT_ID_LEN + 1] = "";
	struct kms_key key = {.number = 0};
	int rc = write_record(input, &text, err);

	if (rc == 0) {
		rc = kms_begin(estate, input, KMS_ALLOW, &key, err);
		if (rc == 0)
			rc = kms_check_dry_run(input, err);
		if (rc == 0)
			rc = kms_grant_create(
			    store, &key, &text, input_text(input, "Name") != NULL, id, err);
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

static struct json *parse(const struct kms_grant *row)
{
	char reason[160];

	return json_parse(row->terms.data, row->terms.len, reason, sizeof(reason));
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

static int put_grant(struct store *store, const struct kms_grant *row, const struct json *grant,
    struct json_writer *answer, struct error *err)
{
	char root[ARN_IAM_SIZE];
	struct kms_key key;
	bool found = false;
	int rc = kms_key_at(store, row->key, &key, &found, err);

	if (rc != 0 || !found)
		return rc;
	json_write_object(answer, NULL);
	kms_put_arn(answer, "KeyId", &key);
	json_write_text(answer, "GrantId", row->id);
	put_kept(answer, grant, "Name");
	kms_put_time(answer, "CreationDate", store, row->created);
	put_kept(answer, grant, "GranteePrincipal");
	put_kept(answer, grant, "RetiringPrincipal");
	arn_format_iam(key.region, key.account, "root", root);
	json_write_text(answer, "IssuingAccount", root);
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
	const struct kms_range range = {
	    estate_chosen_region(estate), owner, page->after, page->limit + 1};
	struct kms_grant *rows = NULL;
	size_t count = 0;
	int rc = kms_grant_list(
	    estate_store(estate), &range, input_text(input, "GrantId"), &rows, &count, err);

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
	kms_grants_free(rows, count);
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

/* If the request names a key, the grant must be one of that key. A dry run is rolled back. */
static int remove_grant(
    struct estate *estate, const struct json *input, const char *id, struct error *err)
{
	struct store *store = estate_store(estate);
	const char *name = input_text(input, "KeyId");
	struct kms_key key = {.number = 0};
	int rc = store_begin(store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	if (name)
		rc = kms_find_key(estate, name, KMS_BY_ID, &key, err);
	if (rc == 0)
		rc = kms_grant_delete(store, estate_chosen_region(estate), key.number, id, err);
	if (rc == 0)
		rc = kms_check_dry_run(input, err);
	return kms_end(estate, rc, &key, err);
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
