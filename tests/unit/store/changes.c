/*
 * Tests that the store's caches survive other processes' logins and log entries, but are
 * invalidated by any other change.
 */
#include "base/error.h"
#include "base/files.h"
#include "base/revision.h"
#include "store/rows/audit.h"
#include "store/rows/partition.h"
#include "store/store.h"
#include "fixed-ports.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char home[64];
static struct fixed fixed;
static struct ports ports;
static struct store *store, *other;
static struct error err;
static struct store_mark mark;
static int64_t hsm;

static void succeed(int rc)
{
	ck_assert_msg(rc == 0, "%s", err.text);
}

static void begin(struct store *in)
{
	succeed(store_begin(in, STORE_NO_FLUSH, &err));
}

static void commit(struct store *in)
{
	succeed(store_commit(in, &err));
}

static void add_entry(struct store *in)
{
	succeed(store_audit_add(in, &(struct audit_row){.partition = hsm}, &err));
}

static int64_t log_in(struct store *in)
{
	int64_t login = 0;

	begin(in);
	succeed(store_login_add(in, hsm, "alice", ROLE_CRYPTO_USER, &login, &err));
	add_entry(in);
	commit(in);
	return login;
}

static void set(struct store *in, const char *name, const char *value)
{
	begin(in);
	succeed(store_setting_set(in, name, value, &err));
	commit(in);
}

static void expect_setting(const char *name, const char *wanted)
{
	char *value = NULL;

	succeed(store_setting_get(store, name, &value, &err));
	ck_assert_pstr_eq(value, wanted);
	free(value);
}

/* Returns true if the store's cached data is still valid since the previous call. */
static bool is_unchanged(void)
{
	bool unchanged;

	succeed(store_begin_read(store, &err));
	unchanged = store_is_unchanged(store, &mark);
	store_end_read(store);
	return unchanged;
}

static void setup(void)
{
	struct partition_row partition = {.lineage = "lineage"};

	err = (struct error)ERROR_INIT;
	mark = (struct store_mark){.is_filled = false};
	strcpy(home, "/tmp/test-changes-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(home));
	ports = fixed_ports(&fixed);
	succeed(store_open(home, true, NULL, &ports, &store, &err));
	succeed(store_open(home, false, NULL, &ports, &other, &err));
	begin(store);
	succeed(store_partition_add(store, &partition, &err));
	hsm = partition.id;
	succeed(store_audit_stream_put(store, hsm, "cluster", "hsm", &err));
	commit(store);
	ck_assert(!is_unchanged());
}

static void teardown(void)
{
	char command[128];

	store_close(store);
	store_close(other);
	(void)snprintf(command, sizeof(command), "rm -rf %s", home);
	ck_assert_int_eq(system(command), 0);
}

/*
 * This test writes enough to trigger a WAL checkpoint, and closing the store triggers another.
 * Neither checkpoint may invalidate the caches.
 */
START_TEST(logins_and_log_entries_do_not_invalidate_caches)
{
	struct revision before, after;

	store_revision(store, false, &before);
	for (int i = 0; i < 500; i++) {
		int64_t login = log_in(other);

		begin(other);
		succeed(store_login_close(other, login, &err));
		commit(other);
	}
	ck_assert(is_unchanged());
	store_close(other);
	other = NULL;
	ck_assert(is_unchanged());
	store_revision(store, false, &after);
	ck_assert(revision_equal(&before, &after));
}
END_TEST

START_TEST(change_between_two_logins_invalidates_caches)
{
	log_in(other);
	set(other, "lag", "realistic");
	log_in(other);
	ck_assert(!is_unchanged());
	log_in(other);
	ck_assert(is_unchanged());
}
END_TEST

START_TEST(forced_logout_invalidates_caches)
{
	log_in(store);
	ck_assert(is_unchanged());
	begin(other);
	succeed(store_login_remove_all(other, hsm, "alice", &err));
	add_entry(other);
	commit(other);
	ck_assert(!is_unchanged());
}
END_TEST

/*
 * Simulates a process that is killed after it commits a login, but before it records that commit in
 * estate.lock.
 */
START_TEST(login_missing_from_the_lock_file_invalidates_caches)
{
	char *path = path_join(home, "estate.lock");

	log_in(other);
	ck_assert_int_eq(truncate(path, 0), 0);
	free(path);
	ck_assert(!is_unchanged());
}
END_TEST

/*
 * "lag" is read in one query with other common settings, whereas "password-cost" has its own query.
 */
static const char *const settings[] = {"lag", "password-cost"};

START_TEST(cached_settings_reflect_changes_and_rollbacks)
{
	const char *name = settings[_i];

	succeed(store_begin_read(store, &err));
	expect_setting(name, NULL);
	set(other, name, "theirs");
	expect_setting(name, NULL);
	store_end_read(store);
	begin(store);
	expect_setting(name, "theirs");
	succeed(store_setting_set(store, name, "ours", &err));
	expect_setting(name, "ours");
	succeed(store_part_begin(store, &err));
	succeed(store_setting_set(store, name, "undone", &err));
	expect_setting(name, "undone");
	succeed(store_part_undo(store, &err));
	expect_setting(name, "ours");
	store_rollback(store);
	begin(store);
	expect_setting(name, "theirs");
	commit(store);
}
END_TEST

START_TEST(audit_sequence_has_no_gap_after_other_writers_and_rollbacks)
{
	struct audit_row *rows = NULL;
	size_t count = 0;
	bool found = false;

	log_in(store);
	log_in(other);
	log_in(store);
	begin(store);
	add_entry(store);
	store_rollback(store);
	log_in(store);
	succeed(store_audit_list(store, NULL, NULL, &rows, &count, &found, &err));
	ck_assert_uint_eq(count, 4);
	ck_assert_uint_eq(rows[3].sequence, 3);
	free(rows);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("store-changes");
	TCase *tcase = tcase_create("store-changes");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, logins_and_log_entries_do_not_invalidate_caches);
	tcase_add_test(tcase, change_between_two_logins_invalidates_caches);
	tcase_add_test(tcase, forced_logout_invalidates_caches);
	tcase_add_test(tcase, login_missing_from_the_lock_file_invalidates_caches);
	tcase_add_loop_test(
	    tcase, cached_settings_reflect_changes_and_rollbacks, 0, (int)ARRAY_LENGTH(settings));
	tcase_add_test(tcase, audit_sequence_has_no_gap_after_other_writers_and_rollbacks);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
