/*
 * Tests that the curves, key types, and attributes in key-table.h agree with OpenSSL and can be
 * looked up, and that keys can be generated from them.
 */
#include "localhsm/key-table.h"

#include "base/error.h"
#include "crypto/crypto.h"
#include "unit.h"

#include <openssl/objects.h>

START_TEST(a_curve_agrees_with_openssl)
{
	const enum key_curve curve = (enum key_curve)_i;
	const struct key_curve_row *row = &key_curve_rows[curve];
	struct secret material = SECRET_INIT;
	struct bytes spki = BYTES_INIT;
	struct error err = ERROR_INIT;
	struct crypto_public_info info;
	unsigned char oid[32], *end = oid;

	ck_assert_int_eq(crypto_generate(EC_SPEC(curve), &material, &spki, &err), 0);
	ck_assert_int_eq(crypto_public_info(spki.data, spki.len, &info, &err), 0);
	ck_assert_int_eq(info.curve, curve);
	ck_assert_uint_eq(
	    info.length_bytes, curve == CURVE_ED25519 ? row->bytes : 1 + 2 * row->bytes);
	ck_assert_int_gt(i2d_ASN1_OBJECT(OBJ_nid2obj((int)row->nid), &end), 0);
	ck_assert_int_eq(key_curve_from_oid(oid, (size_t)(end - oid)), curve);
	ck_assert_int_eq(key_curve_from_nid(row->nid), curve);
	crypto_public_info_done(&info);
	secret_done(&material);
	bytes_done(&spki);
}
END_TEST

START_TEST(pkcs11_numbers_are_unique)
{
	enum key_type type = KEY_AES;

	for (enum key_attribute i = 0; i < ATTR_COUNT; i++)
		ck_assert_int_eq(key_attribute_from_pkcs11(key_attribute_rows[i].pkcs11), i);
	for (enum key_type i = 0; i < KEY_TYPES; i++)
		ck_assert(key_type_from_pkcs11(key_type_rows[i].pkcs11, &type) && type == i);
	ck_assert_int_eq(key_attribute_from_pkcs11(UINT64_C(1) << 32), ATTR_COUNT);
	ck_assert(!key_type_from_pkcs11(UINT64_C(1) << 32, &type));
}
END_TEST

START_TEST(a_generated_des3_key_has_odd_parity)
{
	struct secret material = SECRET_INIT;
	struct error err = ERROR_INIT;

	ck_assert_int_eq(
	    crypto_generate(SECRET_SPEC(KEY_DES3, DES3_BYTES), &material, NULL, &err), 0);
	ck_assert_uint_eq(material.len, DES3_BYTES);
	for (size_t i = 0; i < material.len; i++)
		ck_assert_int_eq(__builtin_parity(material.data[i]), 1);
	secret_done(&material);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("key-table");
	TCase *tests = tcase_create("key-table");

	tcase_add_loop_test(tests, a_curve_agrees_with_openssl, CURVE_NONE + 1, KEY_CURVES);
	tcase_add_test(tests, pkcs11_numbers_are_unique);
	tcase_add_test(tests, a_generated_des3_key_has_odd_parity);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
