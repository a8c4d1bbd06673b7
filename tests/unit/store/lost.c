/*
 * Tests what happens when database files are removed, replaced, or truncated while a store has them
 * open.
 */
#include "base/files.h"
#include "base/revision.h"
#include "store/private.h"
#include "files-fixture.h"
#include "fixed-ports.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>

static struct fixed fixed;
static struct ports ports;
static struct store *holder, *other;
static struct error err;

static int reopen(struct store **store)
{
	store_close(*store);
	*store = NULL;
	return store_open(dir, false, NULL, &ports, store, &err);
}

static int set(struct store *store, const char *name, enum store_durability durability)
{
	int rc = store_begin(store, durability, &err);

	return rc ? rc : store_end(store, store_setting_set(store, name, "set", &err), &err);
}

static bool has(struct store *store, const char *name)
{
	char *value = NULL;
	bool is_set;

	ck_assert_msg(store_begin_read(store, &err) == 0, "%s", err.text);
	ck_assert_msg(store_setting_get(store, name, &value, &err) == 0, "%s", err.text);
	store_end_read(store);
	is_set = value != NULL;
	free(value);
	return is_set;
}

/* Creates a database that contains the setting "old" and has an empty write-ahead log. */
static void setup(void)
{
	make_dir();
	ports = fixed_ports(&fixed);
	other = NULL;
	ck_assert_int_eq(store_open(dir, true, NULL, &ports, &holder, &err), 0);
	ck_assert_int_eq(set(holder, "old", STORE_FLUSH), 0);
	ck_assert_int_eq(reopen(&holder), 0);
}

static void teardown(void)
{
	store_close(holder);
	store_close(other);
	remove_dir();
}

enum harm { REMOVE, RENAME, PUT_EMPTY, PUT_COPY, TRUNCATE, SHORTEN, N_HARMS };

static void harm(const char *name, int kind)
{
	struct bytes content = BYTES_INIT;

	ck_assert_int_eq(file_read(name, 1 << 20, &content, &err), 0);
	if (kind == REMOVE)
		ck_assert_int_eq(unlink(name), 0);
	else if (kind == RENAME)
		ck_assert_int_eq(rename(name, "away"), 0);
	else if (kind == PUT_EMPTY || kind == PUT_COPY)
		ck_assert_int_eq(file_write(name, content.data, kind == PUT_COPY ? content.len : 0,
				     0600, NULL, &err),
		    0);
	else
		ck_assert_int_eq(truncate(name, kind == SHORTEN ? (off_t)content.len / 4 : 0), 0);
	bytes_done(&content);
}

/*
 * Writes a setting. If the database files were replaced, reopens the store and retries, as the
 * client libraries do.
 */
static void set_by_holder(const char *name)
{
	int rc = set(holder, name, STORE_FLUSH);

	if (rc == ERR_ESTATE_REPLACED && reopen(&holder) == 0)
		rc = set(holder, name, STORE_FLUSH);
	ck_assert_msg(rc == 0, "%s", err.text);
}

static void expect_both_to_go_on(bool keeps_first)
{
	ck_assert_msg(reopen(&other) == 0, "%s", err.text);
	ck_assert_int_eq(set(other, "second", STORE_FLUSH), 0);
	set_by_holder("third");
	ck_assert_int_eq(reopen(&holder), 0);
	ck_assert_int_eq(reopen(&other), 0);
	ck_assert(has(other, "old") && has(other, "second") && has(other, "third"));
	ck_assert(has(other, "first") == keeps_first);
}

START_TEST(damaging_the_shm_or_lock_file_loses_no_data)
{
	set_by_holder("first");
	harm(_i < N_HARMS ? "estate.db-shm" : "estate.lock", _i % N_HARMS);
	expect_both_to_go_on(true);
}
END_TEST

START_TEST(close_checkpoints_even_if_the_wal_or_shm_file_was_removed)
{
	set_by_holder("first");
	harm(_i == 0 ? "estate.db-shm" : "estate.db-wal", REMOVE);
	store_close(holder);
	holder = NULL;
	harm("estate.db-wal", REMOVE);
	ck_assert_int_eq(reopen(&holder), 0);
	ck_assert(has(holder, "first"));
}
END_TEST

static void remove_database(int number)
{
	(void)number;
	(void)unlink("estate.db");
}

/*
 * Simulates deleting the directory while a process is exiting, as 'kill; rm -r' does. A timer
 * signal removes the database, because a separate process could be delayed by system load.
 */
START_TEST(no_file_is_restored_while_the_estate_is_being_removed)
{
	const char *name = _i == 0 ? "estate.db-shm" : "estate.db-wal";
	const struct itimerval soon = {.it_value = {.tv_usec = 50000}};

	set_by_holder("first");
	harm(name, REMOVE);
	ck_assert(signal(SIGALRM, remove_database) != SIG_ERR);
	ck_assert_int_eq(setitimer(ITIMER_REAL, &soon, NULL), 0);
	store_close(holder);
	holder = NULL;
	ck_assert(!file_exists("estate.db") && !file_exists(name));
}
END_TEST

START_TEST(checkpoint_writes_nothing_while_an_older_read_is_open)
{
	struct bytes before = BYTES_INIT, after = BYTES_INIT;

	set_by_holder("first");
	ck_assert_int_eq(reopen(&other), 0);
	ck_assert_int_eq(store_begin_read(other, &err), 0);
	/* Make a second change, in database pages that the first change didn't touch. */
	ck_assert_int_eq(store_begin(holder, STORE_FLUSH, &err), 0);
	ck_assert_int_eq(db_run(holder->db, &err, "PRAGMA application_id = 1", ""), 0);
	ck_assert_int_eq(store_commit(holder, &err), 0);
	ck_assert_int_eq(file_read("estate.db", 1 << 20, &before, &err), 0);
	store_close(holder);
	holder = NULL;
	ck_assert_int_eq(file_read("estate.db", 1 << 20, &after, &err), 0);
	ck_assert(before.len == after.len && memcmp(before.data, after.data, after.len) == 0);
	bytes_done(&before);
	bytes_done(&after);
}
END_TEST

START_TEST(truncated_shm_file_is_detected_without_a_crash)
{
	struct revision revision;

	set_by_holder("first");
	harm("estate.db-shm", _i);
	store_revision(holder, false, &revision);
	ck_assert(!revision.is_known);
	ck_assert_int_eq(store_begin_read(holder, &err), ERR_ESTATE_REPLACED);
	ck_assert_int_eq(store_begin(holder, STORE_FLUSH, &err), ERR_ESTATE_REPLACED);
}
END_TEST

START_TEST(other_stores_cannot_open_until_a_removed_wal_is_restored)
{
	const int kind = _i / 2;

	set_by_holder("first");
	harm("estate.db-wal", kind);
	if (kind == RENAME)
		harm("estate.db-shm", REMOVE);
	ck_assert_int_eq(reopen(&other), ERR_ESTATE_READ);
	ck_assert_ptr_nonnull(strstr(err.text, "estate.db-wal, was removed or replaced while "));
	if (_i % 2 == 0)
		ck_assert_int_eq(store_begin_read(holder, &err), ERR_ESTATE_REPLACED);
	else
		ck_assert_int_eq(reopen(&holder), 0);
	expect_both_to_go_on(true);
}
END_TEST

START_TEST(database_stays_usable_after_the_wal_is_replaced_or_truncated)
{
	set_by_holder("first");
	harm("estate.db-wal", _i);
	expect_both_to_go_on(_i == PUT_COPY);
}
END_TEST

START_TEST(removed_wal_is_not_restored_after_another_store_writes)
{
	ck_assert_int_eq(set(holder, "first", STORE_NO_FLUSH), 0);
	harm("estate.db-wal", REMOVE);
	if (_i == 1)
		harm("estate.db-shm", REMOVE);
	expect_both_to_go_on(false);
}
END_TEST

START_TEST(commit_is_in_doubt_if_the_wal_or_shm_file_is_removed)
{
	ck_assert_int_eq(store_begin(holder, STORE_FLUSH, &err), 0);
	ck_assert_int_eq(store_setting_set(holder, "first", "set", &err), 0);
	harm(_i == 0 ? "estate.db-shm" : "estate.db-wal", REMOVE);
	ck_assert_int_eq(store_commit(holder, &err), ERR_ESTATE_DOUBT);
	expect_both_to_go_on(true);
}
END_TEST

START_TEST(cached_pages_are_dropped_after_the_shm_file_is_rebuilt)
{
	ck_assert(!has(holder, "first"));
	ck_assert_int_eq(reopen(&other), 0);
	ck_assert_int_eq(set(other, "first", STORE_FLUSH), 0);
	ck_assert_int_eq(reopen(&other), 0);
	harm("estate.db-shm", TRUNCATE);
	ck_assert_int_eq(reopen(&other), 0);
	set_by_holder("another");
	expect_both_to_go_on(true);
}
END_TEST

START_TEST(writes_fail_if_the_key_file_is_missing_or_damaged)
{
	set_by_holder("first");
	harm("estate.key", _i);
	ck_assert_int_eq(set(holder, "second", STORE_FLUSH), _i == PUT_COPY ? 0 : ERR_ESTATE_KEY);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("store-lost");
	TCase *tcase = tcase_create("store-lost");

	tcase_set_timeout(tcase, 20);
	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_loop_test(tcase, damaging_the_shm_or_lock_file_loses_no_data, 0, 2 * N_HARMS);
	tcase_add_loop_test(tcase, close_checkpoints_even_if_the_wal_or_shm_file_was_removed, 0, 2);
	tcase_add_loop_test(tcase, no_file_is_restored_while_the_estate_is_being_removed, 0, 2);
	tcase_add_test(tcase, checkpoint_writes_nothing_while_an_older_read_is_open);
	tcase_add_loop_test(
	    tcase, truncated_shm_file_is_detected_without_a_crash, TRUNCATE, N_HARMS);
	tcase_add_loop_test(
	    tcase, other_stores_cannot_open_until_a_removed_wal_is_restored, 0, 2 * PUT_COPY);
	tcase_add_loop_test(
	    tcase, database_stays_usable_after_the_wal_is_replaced_or_truncated, PUT_COPY, N_HARMS);
	tcase_add_loop_test(tcase, removed_wal_is_not_restored_after_another_store_writes, 0, 2);
	tcase_add_loop_test(tcase, commit_is_in_doubt_if_the_wal_or_shm_file_is_removed, 0, 2);
	tcase_add_test(tcase, cached_pages_are_dropped_after_the_shm_file_is_rebuilt);
	tcase_add_loop_test(tcase, writes_fail_if_the_key_file_is_missing_or_damaged, 0, N_HARMS);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
