/*
 * Tests bundles, which combine several transactions into one atomic commit, and tests commits that
 * fail to flush to disk.
 */
#include "base/attributes.h"
#include "base/error.h"
#include "store/store.h"
#include "fixed-ports.h"
#include "unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static char home[64];
static struct fixed fixed;
static struct ports ports;
static struct store *store;
static struct error err;
static bool disk_fails; /* If true, fsync() fails with EIO. */

/* Overrides the C library's fsync(), including for SQLite, so that a test can make it fail. */
EXPORTED int fsync(int fd)
{
	if (disk_fails) {
		errno = EIO;
		return -1;
	}
	return (int)syscall(SYS_fsync, fd);
}

EXPORTED int fdatasync(int fildes)
{
	return fsync(fildes);
}

static void open_store(bool create)
{
	err = (struct error)ERROR_INIT;
	ck_assert_msg(store_open(home, create, NULL, &ports, &store, &err) == 0, "%s", err.text);
}

static void setup(void)
{
	strcpy(home, "/tmp/test-transaction-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(home));
	ports = fixed_ports(&fixed);
	disk_fails = false;
	open_store(true);
}

static void teardown(void)
{
	char command[128];

	disk_fails = false;
	store_close(store);
	store = NULL;
	(void)snprintf(command, sizeof(command), "rm -rf %s", home);
	ck_assert_int_eq(system(command), 0);
}

/* Closes and reopens the store, to see what a new process would find. */
static void reopen(void)
{
	disk_fails = false;
	store_close(store);
	open_store(false);
}

static void succeed(int rc)
{
	ck_assert_msg(rc == 0, "%s", err.text);
}

static void set(const char *name)
{
	succeed(store_begin(store, STORE_FLUSH, &err));
	succeed(store_setting_set(store, name, "set", &err));
	succeed(store_commit(store, &err));
}

static bool is_set(const char *name)
{
	char *value = NULL;
	bool there;

	succeed(store_setting_get(store, name, &value, &err));
	there = value != NULL;
	free(value);
	return there;
}

START_TEST(bundle_commits_atomically)
{
	struct store *other = NULL;
	char *value = NULL;

	succeed(store_bundle_begin(store, &err));
	ck_assert(store_is_bundling(store));
	set("first");
	succeed(store_begin_read(store, &err));
	ck_assert(is_set("first"));
	store_end_read(store);
	/* Other connections can't see the change until the bundle is committed. */
	succeed(store_open(home, false, NULL, &ports, &other, &err));
	succeed(store_setting_get(other, "first", &value, &err));
	ck_assert_ptr_null(value);
	ck_assert_int_eq(store_begin_within(other, STORE_FLUSH, 0, &err), ERR_ESTATE_BUSY);
	/* Rolling back one transaction must not undo the rest of the bundle. */
	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	succeed(store_setting_set(store, "refused", "set", &err));
	store_rollback(store);
	set("second");
	succeed(store_bundle_commit(store, &err));
	ck_assert(!store_is_bundling(store));
	succeed(store_begin(other, STORE_FLUSH, &err));
	store_close(other);
	reopen();
	ck_assert(is_set("first") && is_set("second") && !is_set("refused"));
}
END_TEST

START_TEST(bundle_rolls_back_atomically)
{
	set("before");
	succeed(store_bundle_begin(store, &err));
	ck_assert_int_eq(store_bundle_begin(store, &err), ERR_INTERNAL);
	set("first");
	set("second");
	store_bundle_undo(store);
	store_bundle_undo(store);
	set("behind");
	reopen();
	ck_assert(is_set("before") && is_set("behind") && !is_set("first") && !is_set("second"));
}
END_TEST

START_TEST(closing_the_store_rolls_back_an_open_bundle)
{
	succeed(store_bundle_begin(store, &err));
	set("first");
	reopen();
	ck_assert(!is_set("first"));
	set("second");
}
END_TEST

/*
 * When fsync() fails, SQLite has already written the commit to the write-ahead log. The failed
 * change must not reappear when the database is reopened.
 */
START_TEST(commit_is_discarded_if_fsync_fails)
{
	set("before");
	succeed(store_begin(store, STORE_FLUSH, &err));
	succeed(store_setting_set(store, "lost", "set", &err));
	disk_fails = true;
	ck_assert_int_eq(store_commit(store, &err), ERR_ESTATE_WRITE);
	ck_assert_ptr_nonnull(strstr(err.text, "Nothing was changed"));
	reopen();
	ck_assert(is_set("before") && !is_set("lost"));
	set("behind");
	reopen();
	ck_assert(is_set("before") && is_set("behind") && !is_set("lost"));
}
END_TEST

START_TEST(bundle_is_discarded_if_fsync_fails)
{
	succeed(store_bundle_begin(store, &err));
	set("lost");
	disk_fails = true;
	ck_assert_int_eq(store_bundle_commit(store, &err), ERR_ESTATE_WRITE);
	ck_assert(!store_is_bundling(store));
	reopen();
	ck_assert(!is_set("lost"));
	set("behind");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("transaction");
	TCase *tcase = tcase_create("transaction");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, bundle_commits_atomically);
	tcase_add_test(tcase, bundle_rolls_back_atomically);
	tcase_add_test(tcase, closing_the_store_rolls_back_an_open_bundle);
	tcase_add_test(tcase, commit_is_discarded_if_fsync_fails);
	tcase_add_test(tcase, bundle_is_discarded_if_fsync_fails);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
