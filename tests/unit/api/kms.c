/* What answers of kms say that older clients leave out, and the index of grants. */
#include "json/json.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"
#include "store/rows/kms.h"
#include "estate-fixture.h"

#include <stdarg.h>

/* The answer, for json_free. */
PRINTF_LIKE(2, 3) static struct json *call(const char *operation, const char *format, ...)
{
	static const struct api_caller caller = {"127.0.0.1", "test", .service = &api_kms};
	struct bytes output = BYTES_INIT;
	char input[2000], reason[160];
	struct json *answer;
	va_list values;

	va_start(values, format);
	(void)vsnprintf(input, sizeof(input), format, values);
	va_end(values);
	succeed(api_call(estate, &caller, operation, input, &output, &err));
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

START_TEST(answers_name_the_material_that_made_a_blob)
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

static struct json *grant(const char *key, const char *name)
{
	return call("CreateGrant",
	    "{\"KeyId\": \"%s\", \"Name\": \"%s\", \"GranteePrincipal\": \"p\", "
	    "\"Operations\": [\"Encrypt\"]}",
	    key, name);
}

START_TEST(a_removed_key_leaves_no_index_of_grants)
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

int main(void)
{
	Suite *suite = suite_create("api-kms");
	TCase *cases = tcase_create("api-kms");

	tcase_add_checked_fixture(cases, open_estate, close_estate);
	tcase_add_test(cases, answers_name_the_material_that_made_a_blob);
	tcase_add_test(cases, a_removed_key_leaves_no_index_of_grants);
	suite_add_tcase(suite, cases);
	return unit_run(suite);
}
