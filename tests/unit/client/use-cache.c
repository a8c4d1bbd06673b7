/* Tests that a cached key is reused only for a request that has the same signature parameters. */
#include "localhsm/use-cache.h"
#include "client-fixture.h"

static const char message[32] = "message";
static uint64_t private_key, public_key;

static void setup_key_pair(void)
{
	struct attribute_value sign = {.attribute = ATTR_SIGN, .text = "true", .flag = true};
	struct attribute_value verify = {.attribute = ATTR_VERIFY, .text = "true", .flag = true};
	const struct attribute_list signs = {&sign, 1}, verifies = {&verify, 1};
	const struct key_template private_template = {.label = "private", .attributes = &signs};
	const struct key_template public_template = {.label = "public", .attributes = &verifies};
	struct key_view private_view, public_view;

	setup();
	make_alice();
	succeed(key_generate(connection, RSA_SPEC(2048, 65537), &private_template, &private_view,
	    &public_template, &public_view, &err));
	private_key = private_view.reference;
	public_key = public_view.reference;
	key_view_done(&private_view);
	key_view_done(&public_view);
}

/* Signs the message through the cache, and verifies the signature without the cache. */
static void sign_and_verify(struct use_cache *cache, const struct sign_parameters *parameters)
{
	const struct key_wanted wanted = {private_key, KEY_TO_SIGN, CIPHER_MECHANISMS, *parameters};
	struct bytes signature = BYTES_INIT;
	struct key_use *use = NULL;

	succeed(use_cache_open(cache, connection, &wanted, &use, &err));
	succeed(key_use_sign(use, message, sizeof(message), &signature, &err));
	succeed(key_verify(connection, parameters, KEY_HANDLE(public_key), message, sizeof(message),
	    signature.data, signature.len, &err));
	key_use_free(use);
	bytes_done(&signature);
}

/* Each row after the first differs from the first row in one field. */
static const struct sign_parameters requests[] = {
    {SIGN_RSA_PKCS_PSS, SIGN_DATA_RAW, HASH_SHA256, HASH_SHA256, 32, 0},
    {SIGN_RSA_PKCS, SIGN_DATA_RAW, HASH_SHA256, HASH_SHA256, 32, 0},
    {SIGN_RSA_PKCS_PSS, SIGN_DATA_DIGEST, HASH_SHA256, HASH_SHA256, 32, 0},
    {SIGN_RSA_PKCS_PSS, SIGN_DATA_RAW, HASH_SHA384, HASH_SHA256, 32, 0},
    {SIGN_RSA_PKCS_PSS, SIGN_DATA_RAW, HASH_SHA256, HASH_SHA384, 32, 0},
    {SIGN_RSA_PKCS_PSS, SIGN_DATA_RAW, HASH_SHA256, HASH_SHA256, 20, 0},
};

START_TEST(each_request_is_signed_with_its_own_parameters)
{
	struct use_cache cache = {.next = 0};

	for (size_t i = 0; i < ARRAY_LENGTH(requests); i++)
		sign_and_verify(&cache, &requests[i]);
	use_cache_clear(&cache);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("client-use-cache");
	TCase *tests = tcase_create("tests");

	add_fixtures(tests, prepare, setup_key_pair);
	tcase_add_test(tests, each_request_is_signed_with_its_own_parameters);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
