/* Tests the index of a login's session keys. A search must visit only the keys that could match. */
#include "partition/key/session-keys.h"
#include "unit.h"

#include <stdio.h>
#include <string.h>

#define KEYS 2000

static struct session_keys keys;

/* Returns test key 'number'. Every fourth key is a public key, and the rest are secret keys. */
static struct key_object key_of(unsigned number)
{
	struct key_object key = {.view = {.reference = number,
				     .class = number % 4 == 0 ? KEY_CLASS_PUBLIC : KEY_CLASS_SECRET,
				     .id_len = sizeof(number)}};

	(void)snprintf(key.view.label, sizeof(key.view.label), "key-%u", number);
	memcpy(key.view.id, &number, sizeof(number));
	return key;
}

static void setup(void)
{
	int rc = 0;

	for (unsigned number = 1; rc == 0 && number <= KEYS; number++) {
		const struct key_object key = key_of(number);

		rc = session_keys_add(&keys, &key, NULL);
	}
	ck_assert_int_eq(rc, 0);
}

static void teardown(void)
{
	session_keys_done(&keys);
}

static size_t candidates(struct key_query query)
{
	const struct key_object *key = NULL;
	size_t count = 0;

	while ((key = session_keys_next(&keys, &query, key)) != NULL)
		count++;
	return count;
}

START_TEST(search_by_handle_label_or_id_visits_only_the_matching_key)
{
	const struct key_object key = key_of(7);

	ck_assert_uint_eq(candidates((struct key_query){.by_handle = true, .handle = 7}), 1);
	ck_assert_uint_eq(candidates((struct key_query){.label = "key-7"}), 1);
	ck_assert_uint_eq(
	    candidates((struct key_query){.id = key.view.id, .id_len = key.view.id_len}), 1);
	ck_assert_uint_eq(candidates((struct key_query){.label = "key-7", .id = key.view.id}), 1);
	ck_assert_uint_eq(candidates((struct key_query){.label = "none"}), 0);
	ck_assert_uint_eq(candidates((struct key_query){.by_class = true}), KEYS);
}
END_TEST

START_TEST(a_removal_moves_no_other_key_and_can_be_undone)
{
	const struct key_object *other = session_keys_get(&keys, KEYS);
	struct key_object key = key_of(4);

	session_keys_remove(&keys, 4);
	session_keys_remove(&keys, 4);
	ck_assert_ptr_null(session_keys_get(&keys, 4));
	ck_assert_ptr_eq(session_keys_get(&keys, KEYS), other);
	ck_assert_uint_eq(keys.counts.total, KEYS - 1);
	ck_assert_uint_eq(keys.counts.asymmetric, KEYS / 4 - 1);
	session_keys_replace(&keys, &key);
	ck_assert_str_eq(session_keys_get(&keys, 4)->view.label, "key-4");
	ck_assert_uint_eq(keys.counts.total, KEYS);
	ck_assert_uint_eq(keys.counts.asymmetric, KEYS / 4);
}
END_TEST

START_TEST(a_changed_key_is_found_by_its_new_label)
{
	struct key_object key = key_of(5);

	memcpy(key.view.label, "key-6", sizeof("key-6"));
	session_keys_replace(&keys, &key);
	ck_assert_uint_eq(candidates((struct key_query){.label = "key-5"}), 0);
	ck_assert_uint_eq(candidates((struct key_query){.label = "key-6"}), 2);
	ck_assert_uint_eq(keys.counts.total, KEYS);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("session-keys");
	TCase *tests = tcase_create("session-keys");

	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_test(tests, search_by_handle_label_or_id_visits_only_the_matching_key);
	tcase_add_test(tests, a_removal_moves_no_other_key_and_can_be_undone);
	tcase_add_test(tests, a_changed_key_is_found_by_its_new_label);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
