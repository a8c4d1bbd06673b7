/* Tests KMS operations: key material IDs in responses, grants, key import, and ciphertexts. */
#include "json/json.h"
#include "kms/kms.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"
#include "store/rows/kms.h"
#include "estate-fixture.h"

#include <stdarg.h>

static const struct api_caller caller = {"127.0.0.1", "test", .service = &api_kms};

/* Calls a KMS operation that must succeed. The caller frees the response with json_free(). */
PRINTF_LIKE(2, 3) static struct json *call(const char *operation, const char *format, ...)
{
	struct bytes body = BYTES_INIT, output = BYTES_INIT;
	char input[2000], reason[160];
	struct json *answer;
	va_list values;

	va_start(values, format);
	(void)vsnprintf(input, sizeof(input), format, values);
	va_end(values);
	bytes_append_text(&body, input);
	succeed(api_call(estate, &caller, operation, &body, &output, &err));
	bytes_done(&body);
	answer = json_parse(output.data, output.len, reason, sizeof(reason));
	ck_assert_ptr_nonnull(answer);
	bytes_done(&output);
	return answer;
}

static const char *text_of(const struct json *answer, const char *member)
{
	const struct json *value = json_member(answer, member);

	ck_assert_msg(value && json_string(value), "no text %s", member);
	return json_string(value);
}

static void assert_material(const struct json *answer, const char *member, const char *wanted)
{
	ck_assert_str_eq(text_of(answer, member), wanted);
}

START_TEST(responses_identify_the_key_material_of_a_ciphertext)
{
	struct json *made = call("CreateKey", "{}"), *before, *after, *answer;
	const struct json *key = json_member(made, "KeyMetadata");
	const char *id = text_of(key, "KeyId"), *first = text_of(key, "CurrentKeyMaterialId");
	const char *second;

	before = call("Encrypt", "{\"KeyId\": \"%s\", \"Plaintext\": \"dGV4dA==\"}", id);
	json_free(call("RotateKeyOnDemand", "{\"KeyId\": \"%s\"}", id));
	answer = call("DescribeKey", "{\"KeyId\": \"%s\"}", id);
	second = text_of(json_member(answer, "KeyMetadata"), "CurrentKeyMaterialId");
	ck_assert_str_ne(first, second);

	after = call("Decrypt", "{\"CiphertextBlob\": \"%s\"}", text_of(before, "CiphertextBlob"));
	assert_material(after, "KeyMaterialId", first);
	json_free(after);
	after = call("Decrypt", "{\"KeyId\": \"%s\", \"CiphertextBlob\": \"%s\"}", id,
	    text_of(before, "CiphertextBlob"));
	assert_material(after, "KeyMaterialId", first);
	json_free(after);
	after = call("ReEncrypt", "{\"DestinationKeyId\": \"%s\", \"CiphertextBlob\": \"%s\"}", id,
	    text_of(before, "CiphertextBlob"));
	assert_material(after, "SourceKeyMaterialId", first);
	assert_material(after, "DestinationKeyMaterialId", second);
	json_free(after);
	json_free(before);
	json_free(answer);
	json_free(made);
}
END_TEST

/* Version 0.13.2 stored this state after a rotation in strict mode. */
static void keep_only_rotation_start(const char *id)
{
	struct store *store = estate_store(estate);
	struct kms_key key;
	bool found = false;

	succeed(store_begin(store, STORE_FLUSH, &err));
	succeed(kms_key_get(store, "us-east-1", id, &key, &found, &err));
	ck_assert(found);
	succeed(store_stamp(store, 0, &key.on_demand_start, &err));
	succeed(kms_key_put(store, &key, &err));
	succeed(store_commit(store, &err));
	kms_key_done(&key);
}

static void assert_rotations(const char *id, size_t completed, bool is_in_progress)
{
	struct json *listed = call("ListKeyRotations", "{\"KeyId\": \"%s\"}", id);
	struct json *status = call("GetKeyRotationStatus", "{\"KeyId\": \"%s\"}", id);
	struct json *sealed = call("Encrypt", "{\"KeyId\": \"%s\", \"Plaintext\": \"dA==\"}", id);
	struct json *opened =
	    call("Decrypt", "{\"CiphertextBlob\": \"%s\"}", text_of(sealed, "CiphertextBlob"));
	const struct json *rotations = json_member(listed, "Rotations");

	ck_assert_uint_eq(json_count(rotations), completed);
	ck_assert((json_member(status, "OnDemandRotationStartDate") != NULL) == is_in_progress);
	assert_material(
	    opened, "KeyMaterialId", text_of(json_at(rotations, completed - 1), "KeyMaterialId"));
	json_free(opened);
	json_free(sealed);
	json_free(status);
	json_free(listed);
}

START_TEST(stored_key_with_only_a_rotation_start_is_rotated)
{
	struct json *made = call("CreateKey", "{}");
	const char *id = text_of(json_member(made, "KeyMetadata"), "KeyId");
	struct json *old = call("Encrypt", "{\"KeyId\": \"%s\", \"Plaintext\": \"dA==\"}", id);

	json_free(call("RotateKeyOnDemand", "{\"KeyId\": \"%s\"}", id));
	keep_only_rotation_start(id);
	assert_rotations(id, 1, false);

	succeed(estate_set(estate, "lag", "short", &err));
	json_free(call("RotateKeyOnDemand", "{\"KeyId\": \"%s\"}", id));
	assert_rotations(id, 1, true);
	succeed(estate_clock_advance(estate, 11 * USEC_PER_SEC, &err));
	assert_rotations(id, 2, false);
	json_free(call("Decrypt", "{\"CiphertextBlob\": \"%s\"}", text_of(old, "CiphertextBlob")));
	json_free(old);
	json_free(made);
}
END_TEST

/* Earlier releases accepted these two names, which the API now rejects for a new resource. */
START_TEST(stored_names_that_are_no_longer_valid_stay_usable)
{
	struct json *made = call("CreateKey", "{}");
	const char *id = text_of(json_member(made, "KeyMetadata"), "KeyId");
	struct key_store row = {.region = "us-east-1", .id = "cks-1", .name = "caf\xc3\xa9"};
	struct store *store = estate_store(estate);
	struct kms_key key;

	succeed(store_begin(store, STORE_FLUSH, &err));
	succeed(kms_key_find(store, row.region, id, KMS_BY_ID, &key, &err));
	succeed(kms_alias_create(store, "alias/AWS/old", &key, &err));
	succeed(store_end(store, key_store_put(store, &row, &err), &err));
	kms_key_done(&key);

	json_free(call("DescribeKey", "{\"KeyId\": \"alias/AWS/old\"}"));
	json_free(
	    call("UpdateAlias", "{\"AliasName\": \"alias/AWS/old\", \"TargetKeyId\": \"%s\"}", id));
	json_free(call("DeleteAlias", "{\"AliasName\": \"alias/AWS/old\"}"));
	json_free(call("DescribeCustomKeyStores", "{\"CustomKeyStoreName\": \"%s\"}", row.name));
	json_free(made);
}
END_TEST

static struct json *grant(const char *key, const char *name)
{
	return call("CreateGrant",
	    "{\"KeyId\": \"%s\", \"Name\": \"%s\", \"GranteePrincipal\": \"111122223333\", "
	    "\"Operations\": [\"Encrypt\"]}",
	    key, name);
}

START_TEST(removing_a_key_removes_its_grant_rows)
{
	struct json *made = call("CreateKey", "{}");
	const char *id = text_of(json_member(made, "KeyMetadata"), "KeyId");
	struct store *rows = estate_store(estate);
	struct kms_row row;
	bool found = false;

	json_free(grant(id, "first"));
	json_free(grant(id, "second"));
	succeed(store_begin(rows, STORE_FLUSH, &err));
	succeed(store_kms_get(rows, KMS_KEY, estate_chosen_region(estate), id, &row, &found, &err));
	ck_assert(found);
	succeed(store_kms_remove(rows, row.number, &err));
	kms_row_done(&row);
	succeed(store_kms_next(rows, 0, &row, &found, &err));
	ck_assert(!found);
	store_rollback(rows);
	json_free(made);
}
END_TEST

/* Stores a grant as earlier releases did: with a random ID, and indexed without a Region. */
static void make_grant_old(const char *key, const char *id, const char *old_id)
{
	struct store *rows = estate_store(estate);
	struct kms_row row, entry = {.kind = KMS_GRANT};
	struct bytes data = BYTES_INIT;
	unsigned char mac[32];
	bool found = false;

	succeed(store_begin(rows, STORE_FLUSH, &err));
	succeed(store_kms_get(rows, KMS_GRANT, "us-east-1", id, &row, &found, &err));
	ck_assert(found);
	succeed(store_kms_remove(rows, row.number, &err));
	row.number = 0;
	(void)snprintf(row.name, sizeof(row.name), "%s", old_id);
	succeed(store_kms_put(rows, &row, &err));
	bytes_append_format(&data, "kms grant %s ", key);
	bytes_append(&data, row.record.data + 8, row.record.len - 8);
	succeed(store_mac(rows, data.data, data.len, mac, &err));
	bytes_clear(&data);
	bytes_append_hex(&data, mac, sizeof(mac));
	(void)snprintf(entry.name, sizeof(entry.name), "%s", bytes_text(&data));
	entry.owner = row.number;
	succeed(store_kms_put(rows, &entry, &err));
	succeed(store_commit(rows, &err));
	bytes_done(&data);
	kms_row_done(&row);
}

static size_t count_index_rows(void)
{
	const struct kms_query query = {.kind = KMS_GRANT, .region = ""};
	struct store *store = estate_store(estate);
	struct kms_row *rows = NULL;
	size_t count = 0;

	succeed(store_begin_read(store, &err));
	succeed(store_kms_list(store, &query, &rows, &count, &err));
	store_end_read(store);
	kms_rows_free(rows, count);
	return count;
}

START_TEST(index_row_of_an_old_grant_is_unlisted_and_removed_with_the_grant)
{
	const char *old_id = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
	struct json *made = call("CreateKey", "{\"MultiRegion\": true}");
	const char *key = text_of(json_member(made, "KeyMetadata"), "KeyId");
	struct json *answer = grant(key, "first");

	make_grant_old(key, text_of(answer, "GrantId"), old_id);
	json_free(answer);
	answer = call("ListGrants", "{\"KeyId\": \"%s\"}", key);
	ck_assert_uint_eq(json_count(json_member(answer, "Grants")), 1);
	ck_assert_str_eq(text_of(json_first(json_member(answer, "Grants")), "GrantId"), old_id);
	ck_assert_uint_eq(count_index_rows(), 1);
	json_free(answer);
	answer = call("RevokeGrant", "{\"KeyId\": \"%s\", \"GrantId\": \"%s\"}", key, old_id);
	ck_assert_uint_eq(count_index_rows(), 0);
	json_free(answer);
	json_free(made);
}
END_TEST

/* Calls a KMS operation, frees 'input', and returns the error code, or 0 on success. */
static int attempt(const char *operation, struct bytes *input)
{
	struct bytes output = BYTES_INIT;
	int rc = api_call(estate, &caller, operation, input, &output, &err);

	bytes_done(&output);
	bytes_done(input);
	return rc;
}

static int prepare_import(const char *spec, const char *algorithm)
{
	struct json *made = call("CreateKey",
	    "{\"Origin\": \"EXTERNAL\", \"KeySpec\": \"%s\", \"KeyUsage\": \"SIGN_VERIFY\"}", spec);
	struct bytes input = BYTES_INIT;

	bytes_append_format(&input,
	    "{\"KeyId\": \"%s\", \"WrappingAlgorithm\": \"%s\", \"WrappingKeySpec\": \"RSA_2048\"}",
	    text_of(json_member(made, "KeyMetadata"), "KeyId"), algorithm);
	json_free(made);
	return attempt("GetParametersForImport", &input);
}

START_TEST(p521_import_with_rsa_2048_oaep_is_rejected)
{
	ck_assert_int_eq(prepare_import("ECC_NIST_P521", "RSAES_OAEP_SHA_1"), ERR_KMS_UNSUPPORTED);
	ck_assert_int_eq(
	    prepare_import("ECC_NIST_P521", "RSAES_OAEP_SHA_256"), ERR_KMS_UNSUPPORTED);
	succeed(prepare_import("ECC_NIST_P521", "RSA_AES_KEY_WRAP_SHA_256"));
	succeed(prepare_import("ECC_NIST_P384", "RSAES_OAEP_SHA_256"));
}
END_TEST

/* Creates a KMS key with the alias "alias/data". */
static void make_aliased_key(void)
{
	struct json *made = call("CreateKey", "{}");

	json_free(call("CreateAlias", "{\"AliasName\": \"alias/data\", \"TargetKeyId\": \"%s\"}",
	    text_of(json_member(made, "KeyMetadata"), "KeyId")));
	json_free(made);
}

START_TEST(ciphertexts_decrypt_across_der_length_boundaries)
{
	static const unsigned char zeros[232];

	make_aliased_key();
	for (size_t len = 1; len <= sizeof(zeros); len++) {
		struct bytes text = BYTES_INIT;
		struct json *sealed, *opened;

		bytes_append_base64(&text, zeros, len);
		sealed = call("Encrypt", "{\"KeyId\": \"alias/data\", \"Plaintext\": \"%s\"}",
		    bytes_text(&text));
		opened = call(
		    "Decrypt", "{\"CiphertextBlob\": \"%s\"}", text_of(sealed, "CiphertextBlob"));
		ck_assert_str_eq(text_of(opened, "Plaintext"), bytes_text(&text));
		json_free(opened);
		json_free(sealed);
		bytes_done(&text);
	}
}
END_TEST

START_TEST(corrupting_any_ciphertext_byte_fails_decryption)
{
	/*
	 * These offsets delimit the key material ID. If the ID is corrupted, KMS can't find the key
	 * and denies access.
	 */
	const size_t id_start = 5, id_end = 37;
	struct bytes blob = BYTES_INIT;
	struct json *sealed;
	const char *text;

	make_aliased_key();
	sealed = call("Encrypt", "{\"KeyId\": \"alias/data\", \"Plaintext\": \"dA==\"}");
	text = text_of(sealed, "CiphertextBlob");
	ck_assert(bytes_from_base64(&blob, text, strlen(text)));
	ck_assert_uint_gt(blob.len, id_end);
	for (size_t at = 0; at < blob.len; at++) {
		struct bytes input = BYTES_INIT;

		blob.data[at] ^= 2;
		bytes_append_text(&input, "{\"CiphertextBlob\": \"");
		bytes_append_base64(&input, blob.data, blob.len);
		bytes_append_text(&input, "\"}");
		blob.data[at] ^= 2;
		ck_assert_int_eq(attempt("Decrypt", &input),
		    at >= id_start && at < id_end ? ERR_API_ACCESS_DENIED : ERR_KMS_CIPHERTEXT);
	}
	bytes_done(&blob);
	json_free(sealed);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("api-kms");
	TCase *cases = tcase_create("api-kms");

	tcase_add_checked_fixture(cases, open_estate, close_estate);
	tcase_add_test(cases, responses_identify_the_key_material_of_a_ciphertext);
	tcase_add_test(cases, removing_a_key_removes_its_grant_rows);
	tcase_add_test(cases, index_row_of_an_old_grant_is_unlisted_and_removed_with_the_grant);
	tcase_add_test(cases, stored_key_with_only_a_rotation_start_is_rotated);
	tcase_add_test(cases, stored_names_that_are_no_longer_valid_stay_usable);
	tcase_add_test(cases, p521_import_with_rsa_2048_oaep_is_rejected);
	tcase_add_test(cases, ciphertexts_decrypt_across_der_length_boundaries);
	tcase_add_test(cases, corrupting_any_ciphertext_byte_fails_decryption);
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
