/* Whether two keys of lists are the same. */
#include "lab/twin.h"

#include "base/error.h"
#include "unit.h"

#define FLAG(attribute) (UINT64_C(1) << (attribute))

static struct listed_key secret_key(uint64_t reference, enum key_type type)
{
	return (struct listed_key){.view = {.reference = reference,
				       .label = "data",
				       .type = type,
				       .class = KEY_CLASS_SECRET,
				       .key_length_bytes = 32,
				       .has_check_value = type == KEY_AES}};
}

/* In both directions. Only an unknown match has a reason. */
static void expect(
    const struct listed_key *one, const struct listed_key *other, enum key_match match)
{
	struct error err = ERROR_INIT;
	struct key_identity a, b;
	const char *reason = NULL;

	ck_assert_int_eq(twin_identify_listed(one, &a, &err), 0);
	ck_assert_int_eq(twin_identify_listed(other, &b, &err), 0);
	ck_assert_int_eq(twin_pair(&a, &b, &reason), match);
	ck_assert_int_eq(twin_pair(&b, &a, NULL), match);
	ck_assert((reason != NULL) == (match == MATCH_UNKNOWN));
	if (match == MATCH_SAME)
		ck_assert_int_eq(twin_identity_order(&a, &b), 0);
}

START_TEST(a_check_value_proves_only_with_the_label_or_the_reference)
{
	const struct listed_key key = secret_key(1, KEY_AES);
	struct listed_key other = secret_key(2, KEY_AES);

	expect(&key, &other, MATCH_SAME);
	other.view.label[0] = 'D';
	expect(&key, &other, MATCH_UNKNOWN);
	other.view.reference = 1;
	expect(&key, &other, MATCH_SAME);
	other.view.check_value[2] = 1;
	expect(&key, &other, MATCH_DIFFERENT);
}
END_TEST

START_TEST(nothing_proves_generic_secrets_the_same)
{
	const struct listed_key key = secret_key(1, KEY_GENERIC_SECRET);
	struct listed_key other = key;

	expect(&key, &other, MATCH_UNKNOWN);
	other.view.key_length_bytes = 48;
	expect(&key, &other, MATCH_DIFFERENT);
}
END_TEST

START_TEST(a_generated_key_has_another_reference_only_as_a_wrapped_copy)
{
	struct listed_key key = secret_key(1, KEY_GENERIC_SECRET);
	struct listed_key other = secret_key(2, KEY_GENERIC_SECRET);

	key.view.flags = FLAG(ATTR_LOCAL);
	expect(&key, &other, MATCH_UNKNOWN);
	other.view.flags = FLAG(ATTR_LOCAL);
	expect(&key, &other, MATCH_DIFFERENT);
	other.view.flags = 0;
	key.view.flags |= FLAG(ATTR_NEVER_EXTRACTABLE);
	expect(&key, &other, MATCH_DIFFERENT);
	key.absent = FLAG(ATTR_NEVER_EXTRACTABLE);
	expect(&key, &other, MATCH_UNKNOWN);
}
END_TEST

START_TEST(a_modulus_proves_with_or_without_a_leading_zero)
{
	static unsigned char moduli[][3] = {{0xc0, 1}, {0, 0xc0, 1}, {0xc0, 3}};
	const struct listed_key key = {.view = {.reference = 1,
					   .type = KEY_RSA,
					   .class = KEY_CLASS_PRIVATE,
					   .modulus = {moduli[0], 2}}};
	struct listed_key other = key;

	other.view.reference = 2;
	other.view.modulus = (struct bytes){moduli[1], 3};
	expect(&key, &other, MATCH_SAME);
	other.view.class = KEY_CLASS_PUBLIC;
	expect(&key, &other, MATCH_DIFFERENT);
	other = key;
	other.view.modulus.data = moduli[2];
	expect(&key, &other, MATCH_DIFFERENT);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("twin-pair");
	TCase *tests = tcase_create("twin-pair");

	tcase_add_test(tests, a_check_value_proves_only_with_the_label_or_the_reference);
	tcase_add_test(tests, nothing_proves_generic_secrets_the_same);
	tcase_add_test(tests, a_generated_key_has_another_reference_only_as_a_wrapped_copy);
	tcase_add_test(tests, a_modulus_proves_with_or_without_a_leading_zero);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
