/*
 * Tests that an EC point is accepted either raw or wrapped in a DER OCTET STRING. The two encodings
 * can be confused because both start with the byte 0x04. Also tests that a key's own point is
 * uncompressed with every version of OpenSSL.
 */
#include "crypto/crypto.h"

#include "base/error.h"
#include "localhsm/derive.h"
#include "localhsm/key-numbers.h"
#include "unit.h"

#include <dlfcn.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <string.h>

#define TRIES_MAX 20000

/* Imitates OpenSSL before 3.0.8, where an EC key's OSSL_PKEY_PARAM_PUB_KEY is always compressed. */
int EVP_PKEY_get_octet_string_param(const EVP_PKEY *pkey, const char *key_name, unsigned char *buf,
    size_t max_buf_sz, size_t *out_sz)
{
	int (*real)(const EVP_PKEY *, const char *, unsigned char *, size_t, size_t *) = NULL;

	*(void **)&real = dlsym(RTLD_NEXT, "EVP_PKEY_get_octet_string_param");
	if (real(pkey, key_name, buf, max_buf_sz, out_sz) != 1)
		return 0;
	if (strcmp(key_name, OSSL_PKEY_PARAM_PUB_KEY) == 0 && buf && buf[0] == 0x04) {
		buf[0] = (buf[*out_sz - 1] & 1) != 0 ? 0x03 : 0x02;
		*out_sz = (*out_sz + 1) / 2;
	}
	return 1;
}

START_TEST(generated_point_is_uncompressed)
{
	struct secret material = SECRET_INIT;
	struct bytes spki = BYTES_INIT;
	struct crypto_public_info info;

	ck_assert_int_eq(crypto_generate(EC_SPEC(CURVE_SECP256R1), &material, &spki, NULL), 0);
	ck_assert_int_eq(crypto_public_info(spki.data, spki.len, &info, NULL), 0);
	ck_assert_uint_eq(info.length_bytes, 65);
	ck_assert_mem_eq(info.ec_point.data + 2, spki.data + spki.len - 65, 65);
	crypto_public_info_done(&info);
	bytes_done(&spki);
	secret_done(&material);
}
END_TEST

/*
 * Generates a P-256 key whose raw point looks like an OCTET STRING, because the byte after the
 * leading 0x04 equals the remaining length.
 */
static struct crypto_public_info find_ambiguous(struct secret *material)
{
	for (int i = 0; i < TRIES_MAX; i++) {
		struct crypto_public_info info;
		struct bytes spki = BYTES_INIT;
		struct error err = ERROR_INIT;

		ck_assert_int_eq(
		    crypto_generate(EC_SPEC(CURVE_SECP256R1), material, &spki, &err), 0);
		ck_assert_int_eq(crypto_public_info(spki.data, spki.len, &info, &err), 0);
		bytes_done(&spki);
		/*
		 * Index 3 is the raw point's second byte, because a two-byte DER header comes
		 * first.
		 */
		if (info.ec_point.data[3] == 65 - 2)
			return info;
		crypto_public_info_done(&info);
		secret_done(material);
	}
	ck_abort_msg("no such key in %d tries", TRIES_MAX);
}

static void agree(const struct secret *own, const void *point, size_t len, struct secret *shared)
{
	const struct derive_parameters parameters = {
	    .mechanism = DERIVE_ECDH, .point = point, .point_len = len};
	struct error err = ERROR_INIT;

	ck_assert_int_eq(crypto_derive(own, &parameters, 32, shared, &err), 0);
}

START_TEST(ecdh_accepts_raw_and_der_points)
{
	struct secret own = SECRET_INIT, other = SECRET_INIT;
	struct secret of_bare = SECRET_INIT, of_wrapped = SECRET_INIT;
	struct crypto_public_info theirs = find_ambiguous(&other);
	struct bytes spki = BYTES_INIT;
	struct error err = ERROR_INIT;

	ck_assert_int_eq(crypto_generate(EC_SPEC(CURVE_SECP256R1), &own, &spki, &err), 0);
	agree(&own, theirs.ec_point.data, theirs.ec_point.len, &of_wrapped);
	agree(&own, theirs.ec_point.data + 2, theirs.ec_point.len - 2, &of_bare);
	ck_assert(secret_equal(&of_bare, &of_wrapped));
	secret_done(&own);
	secret_done(&other);
	secret_done(&of_bare);
	secret_done(&of_wrapped);
	bytes_done(&spki);
	crypto_public_info_done(&theirs);
}
END_TEST

START_TEST(public_key_import_accepts_raw_and_der_points)
{
	struct secret other = SECRET_INIT, none = SECRET_INIT;
	struct crypto_public_info theirs = find_ambiguous(&other);
	struct key_numbers numbers = {.curve = CURVE_SECP256R1};
	struct bytes of_bare = BYTES_INIT, of_wrapped = BYTES_INIT;
	struct error err = ERROR_INIT;

	numbers.ec_point = (struct key_number){theirs.ec_point.data, theirs.ec_point.len};
	ck_assert_int_eq(
	    crypto_key_of_numbers(KEY_EC, KEY_CLASS_PUBLIC, &numbers, &none, &of_wrapped, &err), 0);
	numbers.ec_point = (struct key_number){theirs.ec_point.data + 2, theirs.ec_point.len - 2};
	ck_assert_int_eq(
	    crypto_key_of_numbers(KEY_EC, KEY_CLASS_PUBLIC, &numbers, &none, &of_bare, &err), 0);
	ck_assert_uint_eq(of_bare.len, of_wrapped.len);
	ck_assert_mem_eq(of_bare.data, of_wrapped.data, of_bare.len);
	bytes_done(&of_bare);
	bytes_done(&of_wrapped);
	secret_done(&other);
	crypto_public_info_done(&theirs);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("crypto-point");
	TCase *tests = tcase_create("crypto-point");

	tcase_add_test(tests, generated_point_is_uncompressed);
	tcase_add_test(tests, ecdh_accepts_raw_and_der_points);
	tcase_add_test(tests, public_key_import_accepts_raw_and_der_points);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
