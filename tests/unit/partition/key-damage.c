/* Tests that an HSM rejects stored data that is damaged or was edited. */
#include "partition/key/conditions.h"
#include "partition/key/trace.h"
#include "partition/private.h"
#include "store/rows/held-token.h"
#include "partition-fixture.h"

#include <sqlite3.h>

enum { KEY = 100 };

static void run_sql(const char *sql)
{
	char path[128];
	sqlite3 *db = NULL;

	succeed(store_commit(store, &err));
	(void)snprintf(path, sizeof(path), "%s/estate.db", home);
	ck_assert_int_eq(sqlite3_open(path, &db), SQLITE_OK);
	ck_assert_int_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
	ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
	succeed(store_begin(store, STORE_NO_FLUSH, &err));
}

static const char *const key_edits[] = {
    "UPDATE key SET handle = 101",
    "UPDATE key SET type = type + 1",
    "UPDATE key SET class = (class + 1) % 3",
    "UPDATE key SET label = 'other'",
    "UPDATE key SET key_id = x'01'",
    "UPDATE key SET owner = 'bob'",
    "UPDATE key SET sharees = '|bob|'",
};

START_TEST(an_edited_key_row_is_detected)
{
	make_aes(&alice, KEY, false);
	succeed(partition_check_keys(store, &err));
	run_sql(key_edits[_i]);
	refuse(partition_check_keys(store, &err), ERR_ESTATE_ALTERED);
}
END_TEST

START_TEST(a_key_row_must_have_a_list_of_shared_users)
{
	struct key_object key = load(&alice, make_aes(&alice, KEY, false));
	struct key_row row;
	bool is_found = false;
	char none[] = "";

	succeed(store_key_get(store, hsm.row.id, KEY, &row, &is_found, &err));
	row.sharees = NULL;
	refuse(partition_key_check_row(&row, lineage, &key, &err), ERR_ESTATE_ALTERED);
	row.sharees = none;
	succeed(partition_key_check_row(&row, lineage, &key, &err));
	key_object_done(&key);
}
END_TEST

START_TEST(an_edited_quorum_token_is_detected)
{
	const struct held_token_row row = {.token = {.id = 1, .username = "alice"}};

	succeed(store_held_token_put(store, hsm.row.id, &row, &err));
	succeed(partition_check(store, hsm.row.id, &err));
	run_sql("UPDATE held_token SET username = 'bob'");
	refuse(partition_check(store, hsm.row.id, &err), ERR_ESTATE_ALTERED);
}
END_TEST

/* Serializes a wrap template whose label has 'length' bytes, and then reads it back. */
static int read_template(size_t length)
{
	char label[KEY_LABEL_SIZE + 1] = "";
	struct key_condition condition = {.attribute = ATTR_LABEL, .text = label};
	const struct key_filter filter = {&condition, 1};
	const struct key_view view = {.label = "k"};
	struct bytes stored = BYTES_INIT;
	bool matches = false;
	int rc;

	memset(label, 'x', length);
	succeed(key_conditions_write(&filter, &stored, &err));
	rc = key_conditions_match(&stored, &view, &matches, &err);
	bytes_done(&stored);
	return rc;
}

START_TEST(a_label_in_a_wrap_template_must_fit_its_buffer)
{
	succeed(read_template(KEY_LABEL_SIZE - 1));
	refuse(read_template(KEY_LABEL_SIZE), ERR_ESTATE_ALTERED);
}
END_TEST

/* Reads a wrap template with one condition, without its last 'missing' bytes. */
static int read_condition(uint32_t attribute, size_t missing)
{
	const struct key_view view = {.label = "k"};
	struct bytes stored = BYTES_INIT;
	bool matches = false;
	int rc;

	bytes_append_u32(&stored, attribute);
	bytes_append_u64(&stored, 0);
	bytes_append_blob(&stored, "", 0);
	stored.len -= missing;
	rc = key_conditions_match(&stored, &view, &matches, &err);
	bytes_done(&stored);
	return rc;
}

START_TEST(a_wrap_template_must_be_complete_and_have_known_attributes)
{
	succeed(read_condition(ATTR_LABEL, 0));
	refuse(read_condition(ATTR_LABEL, 1), ERR_ESTATE_ALTERED);
	refuse(read_condition(ATTR_COUNT, 0), ERR_ESTATE_ALTERED);
}
END_TEST

/* Returns a serialized key record, in the format that the journal stores. */
static struct bytes write_trace(enum key_type type, enum key_class class)
{
	char text[] = "text";
	const struct key_trace written = {.type = type,
	    .class = class,
	    .place = text,
	    .label = text,
	    .owner = text,
	    .sharees = text};
	struct bytes stored = BYTES_INIT;

	key_trace_write(&written, &stored);
	return stored;
}

/* Parses a serialized key record, and frees 'stored'. */
static int read_trace(struct bytes stored)
{
	struct bytes_reader reader;
	struct key_trace trace;
	int rc;

	bytes_reader_init(&reader, stored.data, stored.len);
	rc = key_trace_read(&reader, &trace, &err);
	key_trace_done(&trace);
	bytes_done(&stored);
	return rc;
}

START_TEST(a_key_in_the_journal_must_have_a_known_type_and_class)
{
	succeed(read_trace(write_trace(KEY_TYPES - 1, KEY_CLASSES - 1)));
	/* The type and the class are out of range on purpose. */
	/* NOLINTBEGIN(clang-analyzer-optin.core.EnumCastOutOfRange) */
	refuse(read_trace(write_trace(KEY_TYPES, KEY_CLASS_SECRET)), ERR_ESTATE_ALTERED);
	refuse(read_trace(write_trace(KEY_AES, KEY_CLASSES)), ERR_ESTATE_ALTERED);
	/* NOLINTEND(clang-analyzer-optin.core.EnumCastOutOfRange) */
}
END_TEST

START_TEST(a_key_in_the_journal_must_be_complete)
{
	struct bytes stored = write_trace(KEY_AES, KEY_CLASS_SECRET);

	stored.len--;
	refuse(read_trace(stored), ERR_ESTATE_ALTERED);
	succeed(read_trace(write_trace(KEY_AES, KEY_CLASS_SECRET)));
}
END_TEST

/* Reads a key's record in the journal, after replacing its fingerprint with 'length' bytes. */
static int read_fingerprint(size_t length)
{
	static const unsigned char fingerprint[FINGERPRINT_LEN];
	/* The record begins with the event, the length of the fingerprint, and the fingerprint. */
	const size_t rest = 2 * sizeof(uint32_t) + FINGERPRINT_LEN;
	struct bytes stored = write_trace(KEY_AES, KEY_CLASS_SECRET), edited = BYTES_INIT;

	bytes_append(&edited, stored.data, sizeof(uint32_t));
	bytes_append_blob(&edited, fingerprint, length);
	bytes_append(&edited, stored.data + rest, stored.len - rest);
	bytes_done(&stored);
	return read_trace(edited);
}

START_TEST(a_key_in_the_journal_must_have_a_whole_fingerprint)
{
	succeed(read_fingerprint(FINGERPRINT_LEN));
	refuse(read_fingerprint(FINGERPRINT_LEN - 1), ERR_ESTATE_ALTERED);
}
END_TEST

START_TEST(a_key_row_must_match_the_id_lineage_and_shared_users_of_its_key)
{
	struct key_object key = load(&alice, make_aes(&alice, KEY, false));
	struct key_row row;
	bool is_found = false;
	char with_bob[] = "|bob|", with_eve[] = "|eve|";

	succeed(store_key_get(store, hsm.row.id, KEY, &row, &is_found, &err));
	succeed(key_object_add_sharee(&key, "bob", &err));
	row.sharees = with_bob;
	row.id_len = key.view.id_len = 1;
	row.id[0] = key.view.id[0] = 1;
	succeed(partition_key_check_row(&row, lineage, &key, &err));

	row.id[0] = 2;
	refuse(partition_key_check_row(&row, lineage, &key, &err), ERR_ESTATE_ALTERED);
	row.id[0] = 1;
	row.sharees = with_eve;
	refuse(partition_key_check_row(&row, lineage, &key, &err), ERR_ESTATE_ALTERED);
	row.sharees = with_bob;
	key.lineage[0]++;
	refuse(partition_key_check_row(&row, lineage, &key, &err), ERR_ESTATE_ALTERED);
	key_object_done(&key);
}
END_TEST

/* Serializes a key that has no templates, sets its format number, and then reads it back. */
static int read_key(const struct key_object *key, unsigned char format)
{
	struct secret plain = SECRET_INIT;
	struct key_object copy;
	int rc;

	succeed(key_object_write(key, &plain, &err));
	plain.data[sizeof(uint32_t) - 1] = format;
	rc = key_object_read(&plain, &copy, &err);
	if (rc == 0)
		key_object_done(&copy);
	secret_done(&plain);
	return rc;
}

START_TEST(a_stored_key_must_have_a_known_format)
{
	const struct key_object key = {.view.type = KEY_AES};

	succeed(read_key(&key, 1));
	refuse(read_key(&key, 3), ERR_ESTATE_ALTERED);
}
END_TEST

static const struct {
	struct key_object valid, invalid;
} last_values[] = {
    {{.view.class = KEY_CLASSES - 1}, {.view.class = KEY_CLASSES}},
    {{.view = {.type = KEY_EC, .curve = KEY_CURVES - 1}},
	{.view = {.type = KEY_EC, .curve = KEY_CURVES}}},
    {{.view = {.type = KEY_ML_DSA, .mldsa_algorithm = MLDSA_ALGORITHMS - 1}},
	{.view = {.type = KEY_ML_DSA, .mldsa_algorithm = MLDSA_ALGORITHMS}}},
};

START_TEST(a_stored_key_must_have_a_known_class_curve_and_algorithm)
{
	succeed(read_key(&last_values[_i].valid, 1));
	refuse(read_key(&last_values[_i].invalid, 1), ERR_ESTATE_ALTERED);
}
END_TEST

START_TEST(a_stored_key_can_have_at_most_1024_shared_users)
{
	struct key_object key;
	char name[16];

	key_object_init(&key);
	for (int i = 0; i < 1024; i++) {
		ck_assert_int_gt(snprintf(name, sizeof(name), "user%d", i), 0);
		succeed(key_object_add_sharee(&key, name, &err));
	}
	succeed(read_key(&key, 1));
	succeed(key_object_add_sharee(&key, "bob", &err));
	refuse(read_key(&key, 1), ERR_ESTATE_ALTERED);
	key_object_done(&key);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("partition-key-damage");
	TCase *tests = tcase_create("tests");

	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_loop_test(tests, an_edited_key_row_is_detected, 0, ARRAY_LENGTH(key_edits));
	tcase_add_test(tests, a_key_row_must_have_a_list_of_shared_users);
	tcase_add_test(tests, an_edited_quorum_token_is_detected);
	tcase_add_test(tests, a_label_in_a_wrap_template_must_fit_its_buffer);
	tcase_add_test(tests, a_wrap_template_must_be_complete_and_have_known_attributes);
	tcase_add_test(tests, a_key_in_the_journal_must_have_a_known_type_and_class);
	tcase_add_test(tests, a_key_in_the_journal_must_be_complete);
	tcase_add_test(tests, a_key_in_the_journal_must_have_a_whole_fingerprint);
	tcase_add_test(tests, a_key_row_must_match_the_id_lineage_and_shared_users_of_its_key);
	tcase_add_test(tests, a_stored_key_must_have_a_known_format);
	tcase_add_loop_test(tests, a_stored_key_must_have_a_known_class_curve_and_algorithm, 0,
	    ARRAY_LENGTH(last_values));
	tcase_add_test(tests, a_stored_key_can_have_at_most_1024_shared_users);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
