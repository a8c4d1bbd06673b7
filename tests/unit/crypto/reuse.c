/* Tests that a reused OpenSSL context gives the same result as a new one. */
#include "crypto/use.h"

#include "base/bytes.h"
#include "base/error.h"
#include "unit.h"

#include <dlfcn.h>

/* Imitates OpenSSL before 3.0.3, where a call without a key succeeds but resets nothing. */
int EVP_MAC_init(
    EVP_MAC_CTX *ctx, const unsigned char *key, size_t keylen, const OSSL_PARAM params[])
{
	int (*real)(EVP_MAC_CTX *, const unsigned char *, size_t, const OSSL_PARAM *) = NULL;

	*(void **)&real = dlsym(RTLD_NEXT, "EVP_MAC_init");
	return key ? real(ctx, key, keylen, params) : 1;
}

static const enum cipher_mechanism mechanisms[] = {CIPHER_HMAC, CIPHER_AES_CMAC, CIPHER_AES_ECB,
    CIPHER_AES_CBC, CIPHER_AES_CBC_PAD, CIPHER_AES_CTR, CIPHER_DES3_ECB, CIPHER_DES3_CBC,
    CIPHER_DES3_CBC_PAD};
static const struct cipher_parameters parameters = {
    .iv = {1, 2, 3}, .counter_bits = 128, .hash = HASH_SHA256};
static const unsigned char message[32] = {4, 5, 6};

static struct cipher *begin(struct key_use *use)
{
	struct cipher *cipher = NULL;

	ck_assert_int_eq(cipher_begin(use, &parameters, &cipher, NULL), 0);
	return cipher;
}

static void expect_result(struct cipher *cipher, const struct bytes *expected)
{
	struct bytes actual = BYTES_INIT;

	ck_assert_int_eq(cipher_whole(cipher, message, sizeof(message), &actual, NULL), 0);
	ck_assert_uint_eq(actual.len, expected->len);
	ck_assert_mem_eq(actual.data, expected->data, expected->len);
	bytes_done(&actual);
}

START_TEST(later_messages_get_the_result_of_the_first)
{
	struct key_use use = {
	    .reference_count = 1, .purpose = KEY_TO_ENCRYPT, .cipher = mechanisms[_i]};
	struct bytes first = BYTES_INIT, ignored = BYTES_INIT;
	struct cipher *cipher;

	ck_assert_int_eq(secret_set_text(&use.material, "a key that has 24 bytes."), 0);
	cipher = begin(&use);
	ck_assert_int_eq(cipher_whole(cipher, message, sizeof(message), &first, NULL), 0);
	expect_result(cipher, &first);
	cipher_free(cipher);

	/* Abandon a message in the middle of a block. The key keeps that message's context. */
	cipher = begin(&use);
	ck_assert_int_eq(cipher_add(cipher, message, 19, &ignored, NULL), 0);
	cipher_free(cipher);
	cipher = begin(&use);
	expect_result(cipher, &first);
	cipher_free(cipher);

	EVP_CIPHER_CTX_free(use.spare_context);
	secret_done(&use.material);
	bytes_done(&first);
	bytes_done(&ignored);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("crypto-reuse");
	TCase *tests = tcase_create("contexts");

	tcase_add_loop_test(
	    tests, later_messages_get_the_result_of_the_first, 0, ARRAY_LENGTH(mechanisms));
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
