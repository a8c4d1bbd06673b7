/*
 * Tests the rule that decides whether two keys have the same key material, and the key index and
 * pairing that depend on that rule.
 */
#include "lab/key.h"

#include "base/pool.h"
#include "lab/inventory-reader.h"
#include "unit.h"

#define FLAG(attribute) (UINT64_C(1) << (attribute))

static struct listed_key secret_key(uint64_t reference, enum key_type type)
{
	return (struct listed_key){.view = {.reference = reference,
				       .label = "data",
				       .type = type,
				       .class = KEY_CLASS_SECRET,
				       .key_length_bytes = 32,
				       .has_check_value = type == KEY_AES,
				       .check_value = {7}}};
}

/*
 * Asserts that the keys compare as 'match' in both directions, and that only MATCH_UNKNOWN comes
 * with a reason.
 */
static void expect(
    const struct listed_key *one, const struct listed_key *other, enum key_match match)
{
	struct pool pool = {0};
	struct key_record a, b;
	const char *reason = NULL;

	listed_key_record(&pool, one, &a);
	listed_key_record(&pool, other, &b);
	ck_assert_int_eq(key_same_material(&a, &b, &reason), match);
	ck_assert_int_eq(key_same_material(&b, &a, NULL), match);
	ck_assert((reason != NULL) == (match == MATCH_UNKNOWN));
	pool_done(&pool);
}

START_TEST(equal_kcvs_match_only_with_the_same_label_or_reference)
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

START_TEST(generic_secrets_cannot_be_confirmed_as_identical)
{
	const struct listed_key key = secret_key(1, KEY_GENERIC_SECRET);
	struct listed_key other = key;

	expect(&key, &other, MATCH_UNKNOWN);
	other.view.key_length_bytes = 48;
	expect(&key, &other, MATCH_DIFFERENT);
}
END_TEST

START_TEST(generated_key_may_match_another_reference_only_if_wrapped)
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

START_TEST(rsa_keys_match_by_modulus_ignoring_a_leading_zero)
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

START_TEST(all_zero_kcv_is_treated_as_unknown)
{
	const struct listed_key other = secret_key(1, KEY_AES);
	struct listed_key key = other;

	key.view.check_value[0] = 0;
	expect(&key, &key, MATCH_UNKNOWN);
	expect(&key, &other, MATCH_UNKNOWN);
}
END_TEST

static unsigned draw(unsigned *state, unsigned limit)
{
	*state = *state * 1103515245U + 12345U;
	return (*state >> 16) % limit;
}

/* Generates a random key record. Each field has few possible values, so that keys often match. */
static void draw_key(unsigned *state, struct pool *pool, struct key_record *record)
{
	static const enum key_type types[] = {KEY_AES, KEY_AES, KEY_DES3, KEY_GENERIC_SECRET};
	const uint64_t reference = 1 + draw(state, 4);
	struct listed_key key = secret_key(reference, types[draw(state, 4)]);

	key.view.label[0] = (char)('a' + draw(state, 2));
	key.view.has_check_value = key.view.type != KEY_GENERIC_SECRET && draw(state, 4) > 0;
	key.view.check_value[0] = (unsigned char)draw(state, 4);
	key.view.flags = draw(state, 2) ? FLAG(ATTR_LOCAL) : 0;
	key.absent = draw(state, 20) == 0 ? FLAG(ATTR_KEY_TYPE) : 0;
	listed_key_record(pool, &key, record);
	record->provenance = draw(state, 4) == 0 ? PROVENANCE_OWN : PROVENANCE_LISTED;
	record->fingerprint[0] = (unsigned char)draw(state, 6);
}

#define DRAWN 6

START_TEST(index_lookup_agrees_with_a_linear_search)
{
	unsigned state = 1, hits[MATCH_SAME + 1] = {0};

	for (unsigned trial = 0; trial < 5000; trial++) {
		const enum key_match match = trial % 2 ? MATCH_SAME : MATCH_UNKNOWN;
		struct key_record keys[DRAWN], wanted;
		struct key_index index = {{0}};
		struct pool pool = {0};
		bool is_there = false;

		draw_key(&state, &pool, &wanted);
		for (size_t i = 0; i < DRAWN; i++) {
			draw_key(&state, &pool, &keys[i]);
			key_index_add(&pool, &index, &keys[i]);
			is_there |= key_same_material(&wanted, &keys[i], NULL) == match;
		}
		key_index_sort(&index);
		ck_assert_msg((key_index_find(&index, &wanted, match, NULL) != NULL) == is_there,
		    "trial %u", trial);
		hits[match] += is_there;
		pool_done(&pool);
	}
	ck_assert(hits[MATCH_SAME] > 100 && hits[MATCH_UNKNOWN] > 100);
}
END_TEST

static bool count_question(
    void *context, const struct key_round *round UNUSED, size_t original UNUSED, size_t copy UNUSED)
{
	++*(size_t *)context;
	return true;
}

START_TEST(similar_keys_are_paired_in_order_with_one_callback_each)
{
	enum { COUNT = 500 };
	struct pool pool = {0};
	struct key_record *keys = pool_array(&pool, COUNT, sizeof(*keys));
	size_t questions = 0;
	struct key_pairing pairing;

	for (size_t i = 0; i < COUNT; i++) {
		const struct listed_key key = secret_key(i + 1, KEY_GENERIC_SECRET);

		listed_key_record(&pool, &key, &keys[i]);
	}
	pairing = (struct key_pairing){key_slots(&pool, keys, COUNT), key_slots(&pool, keys, COUNT),
	    COUNT, COUNT - 1, NULL, count_question, &questions};
	key_pair_rounds(&pool, &pairing, &(struct key_round){BY_NAME, SAME_MATERIAL}, 1);
	ck_assert_ptr_null(pairing.originals[0].partner);
	key_pair_rounds(&pool, &pairing, &(struct key_round){BY_NAME, POSSIBLE_MATERIAL}, 1);
	for (size_t i = 0; i < COUNT; i++)
		ck_assert_ptr_eq(
		    pairing.originals[i].partner, i < COUNT - 1 ? &pairing.copies[i] : NULL);
	ck_assert_uint_eq(questions, COUNT - 1);
	pool_done(&pool);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("key-material");
	TCase *tests = tcase_create("key-material");

	tcase_add_test(tests, equal_kcvs_match_only_with_the_same_label_or_reference);
	tcase_add_test(tests, generic_secrets_cannot_be_confirmed_as_identical);
	tcase_add_test(tests, generated_key_may_match_another_reference_only_if_wrapped);
	tcase_add_test(tests, rsa_keys_match_by_modulus_ignoring_a_leading_zero);
	tcase_add_test(tests, all_zero_kcv_is_treated_as_unknown);
	tcase_add_test(tests, index_lookup_agrees_with_a_linear_search);
	tcase_add_test(tests, similar_keys_are_paired_in_order_with_one_callback_each);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
