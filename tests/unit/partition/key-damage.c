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

/* Serializes a key's record in the journal, and then reads it back. */
static int read_trace(enum key_type type, enum key_class class)
{
	char text[] = "text";
	const struct key_trace written = {.type = type,
	    .class = class,
	    .place = text,
	    .label = text,
	    .owner = text,
	    .sharees = text};
	struct bytes stored = BYTES_INIT;
	struct bytes_reader reader;
	struct key_trace trace;
	int rc;

	key_trace_write(&written, &stored);
	bytes_reader_init(&reader, stored.data, stored.len);
	rc = key_trace_read(&reader, &trace, &err);
	key_trace_done(&trace);
	bytes_done(&stored);
	return rc;
}

START_TEST(a_key_in_the_journal_must_have_a_known_type_and_class)
{
	succeed(read_trace(KEY_TYPES - 1, KEY_CLASSES - 1));
	refuse(read_trace(KEY_TYPES, KEY_CLASS_SECRET), ERR_ESTATE_ALTERED);
	refuse(read_trace(KEY_AES, KEY_CLASSES), ERR_ESTATE_ALTERED);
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
	tcase_add_test(tests, a_key_in_the_journal_must_have_a_known_type_and_class);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
