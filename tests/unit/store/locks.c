/*
 * Tests database locking against other stores, and against plain SQLite connections that use the
 * default VFS.
 */
#include "base/locks.h"
#include "store/store.h"
#include "files-fixture.h"
#include "fixed-ports.h"

#include <fcntl.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/wait.h>

static struct fixed fixed;
static struct ports ports;
static struct store *store;
static struct error err;

static void open_store(void)
{
	ck_assert_msg(store_open(dir, true, NULL, &ports, &store, &err) == 0, "%s", err.text);
}

static void setup(void)
{
	make_dir();
	ports = fixed_ports(&fixed);
	open_store();
}

static void teardown(void)
{
	store_close(store);
	remove_dir();
}

static sqlite3 *open_plain(void)
{
	sqlite3 *plain = NULL;

	ck_assert_int_eq(sqlite3_open("estate.db", &plain), SQLITE_OK);
	return plain;
}

static int run(sqlite3 *plain, const char *sql)
{
	return sqlite3_exec(plain, sql, NULL, NULL, NULL);
}

static void begin_with_store(void)
{
	open_store();
	ck_assert_int_eq(store_begin(store, STORE_FLUSH, &err), 0);
}

static void begin_with_sqlite(void)
{
	ck_assert_int_eq(run(open_plain(), "BEGIN IMMEDIATE"), SQLITE_OK);
}

static pid_t stop_after(void (*begin)(void))
{
	pid_t child = fork();

	if (child == 0) {
		prctl(PR_SET_NAME, "wri\nter)");
		begin();
		(void)raise(SIGSTOP);
		_exit(0);
	}
	ck_assert_int_eq(waitpid(child, NULL, WUNTRACED), child);
	return child;
}

START_TEST(busy_error_names_the_lock_holder_after_the_timeout)
{
	pid_t holder = stop_after(_i == 0 ? begin_with_store : begin_with_sqlite);
	struct deadline stated = deadline_after(999);
	char text[256];

	(void)snprintf(text, sizeof(text),
	    "The estate is busy: process %d (wri\\nter), stopped) has held its lock for 1 s. Try "
	    "again, or stop that process",
	    holder);
	ck_assert_int_eq(store_begin_within(store, STORE_FLUSH, 1000, &err), ERR_ESTATE_BUSY);
	ck_assert_str_eq(err.text, text);
	ck_assert(deadline_has_passed(&stated));
	store_stop_waiting(store);
	stated = deadline_after(29000);
	ck_assert_int_eq(store_begin(store, STORE_FLUSH, &err), ERR_ESTATE_BUSY);
	ck_assert(!deadline_has_passed(&stated));
	kill(holder, SIGKILL);
	waitpid(holder, NULL, 0);
	ck_assert_int_eq(store_begin(store, STORE_FLUSH, &err), 0);
}
END_TEST

static off_t log_size_after_a_writer(int lock_operation)
{
	int lock = open("estate.lock", O_RDONLY);
	struct stat status;

	ck_assert_int_eq(store_begin(store, STORE_FLUSH, &err), 0);
	ck_assert_int_eq(store_commit(store, &err), 0);
	ck_assert(lock >= 0 && flock(lock, lock_operation) == 0);
	store_close(store);
	close(lock);
	ck_assert_int_eq(stat("estate.db-wal", &status), 0);
	open_store();
	return status.st_size;
}

START_TEST(checkpoint_requires_the_write_lock)
{
	ck_assert_int_gt(log_size_after_a_writer(LOCK_EX), 0);
	ck_assert_int_eq(log_size_after_a_writer(LOCK_UN), 0);
}
END_TEST

/*
 * Test both journal modes, because copying a database (with VACUUM INTO, for example) can switch it
 * from WAL to a rollback journal.
 */
START_TEST(writers_exclude_each_other_in_both_journal_modes)
{
	sqlite3 *plain = open_plain();

	ck_assert_int_eq(run(plain, "PRAGMA journal_mode = DELETE"), SQLITE_BUSY);
	store_close(store);
	if (_i == 1)
		ck_assert_int_eq(run(plain, "PRAGMA journal_mode = DELETE"), SQLITE_OK);
	begin_with_store();
	ck_assert_int_eq(store_setting_set(store, "name", "value", &err), 0);
	ck_assert_int_eq(run(plain, "BEGIN IMMEDIATE"), SQLITE_BUSY);
	ck_assert_int_eq(store_commit(store, &err), 0);
	ck_assert_int_eq(run(plain, "BEGIN EXCLUSIVE"), SQLITE_OK);
	ck_assert_int_eq(store_begin_within(store, STORE_FLUSH, 0, &err), ERR_ESTATE_BUSY);
	sqlite3_close(plain);
}
END_TEST

START_TEST(wal_and_shm_files_get_the_mode_of_the_database)
{
	const char *name = _i == 0 ? "estate.db-wal" : "estate.db-shm";
	struct stat status;

	ck_assert_int_eq(log_size_after_a_writer(LOCK_UN), 0);
	store_close(store);
	ck_assert(unlink(name) == 0 && chmod("estate.db", 0660) == 0);
	open_store();
	ck_assert_int_eq(stat(name, &status), 0);
	ck_assert_uint_eq(status.st_mode & ACCESSPERMS, 0660);
}
END_TEST

START_TEST(custom_vfs_is_not_left_registered_with_sqlite)
{
	for (const sqlite3_vfs *vfs = sqlite3_vfs_find(NULL); vfs; vfs = vfs->pNext)
		ck_assert_ptr_null(strstr(vfs->zName, "localhsm"));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("store-locks");
	TCase *tcase = tcase_create("store-locks");

	tcase_set_timeout(tcase, 20);
	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_loop_test(tcase, busy_error_names_the_lock_holder_after_the_timeout, 0, 2);
	tcase_add_test(tcase, checkpoint_requires_the_write_lock);
	tcase_add_loop_test(tcase, writers_exclude_each_other_in_both_journal_modes, 0, 2);
	tcase_add_loop_test(tcase, wal_and_shm_files_get_the_mode_of_the_database, 0, 2);
	tcase_add_test(tcase, custom_vfs_is_not_left_registered_with_sqlite);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
