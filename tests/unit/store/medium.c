/*
 * Tests opening the database on read-only media, and on file systems that don't support shared
 * memory mappings.
 */
#include "base/error.h"
#include "base/files.h"
#include "store/store.h"
#include "fixed-ports.h"
#include "unit.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

static char home[64];
static struct fixed fixed;
static struct ports ports;
static struct store *store;
static struct error err;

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

static void setup(void)
{
	err = (struct error)ERROR_INIT;
	strcpy(home, "/tmp/test 100%?#-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(home));
	ports = fixed_ports(&fixed);
	succeed(store_open(home, true, NULL, &ports, &store, &err));
	set("first");
}

static void run_on_home(const char *program)
{
	char command[128];

	(void)snprintf(command, sizeof(command), "%s '%s'", program, home);
	ck_assert_int_eq(system(command), 0);
}

static void teardown(void)
{
	store_close(store);
	store = NULL;
	(void)umount(home);
	(void)chmod(home, 0700);
	run_on_home("rm -rf");
}

static void drop(const char *name)
{
	char *path = path_join(home, name);

	ck_assert_ptr_nonnull(path);
	(void)unlink(path);
	free(path);
}

/*
 * Makes the directory read-only. Root ignores file permissions, so for root this uses a private
 * read-only bind mount. Returns false if mounting isn't allowed.
 */
static bool make_read_only(void)
{
	if (geteuid() != 0) {
		run_on_home("chmod -R a-w");
		return true;
	}
	return unshare(CLONE_NEWNS) == 0 &&
	       mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
	       mount(home, home, NULL, MS_BIND, NULL) == 0 &&
	       mount("none", home, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY, NULL) == 0;
}

enum files { DATABASE_ALONE, WITH_LOG, WITH_ALL };

/*
 * A read-only copy may have the database alone, the database and its write-ahead log, or all files.
 * Changes that exist only in the write-ahead log must be visible too.
 */
START_TEST(database_is_readable_on_read_only_media)
{
	static const char *const lost[] = {"estate.db-shm", "estate.db-wal", "estate.lock"};
	char *value = NULL;

	if (_i == WITH_LOG) {
		/*
		 * Leave a change in the write-ahead log without a checkpoint, as a killed process
		 * would.
		 */
		succeed(store_begin(store, STORE_NO_FLUSH, &err));
		succeed(store_setting_set(store, "second", "set", &err));
		succeed(store_commit(store, &err));
	}
	store_close(store);
	store = NULL;
	if (_i == DATABASE_ALONE)
		drop(lost[1]);
	if (_i != WITH_ALL)
		drop(lost[0]);
	if (!make_read_only()) {
		puts("skipped: nothing can be mounted here");
		return;
	}
	succeed(store_open(home, false, NULL, &ports, &store, &err));
	succeed(store_begin_read(store, &err));
	succeed(store_setting_get(store, _i == WITH_LOG ? "second" : "first", &value, &err));
	ck_assert_ptr_nonnull(value);
	free(value);
	store_end_read(store);
	ck_assert_int_eq(store_begin(store, STORE_FLUSH, &err), ERR_ESTATE_WRITE);
	ck_assert_ptr_nonnull(strstr(err.text, "Nothing was changed"));
}
END_TEST

static void overwrite_many_pages(char filler)
{
	char name[16], value[2000] = "";

	memset(value, filler, sizeof(value) - 1);
	for (int i = 0; i < 200; i++) {
		(void)snprintf(name, sizeof(name), "large-%d", i);
		succeed(store_setting_set(store, name, value, &err));
	}
}

static size_t count_open_files(void)
{
	size_t count = 0;

	for (int fd = 0; fd < 1024; fd++)
		count += fcntl(fd, F_GETFD) != -1;
	return count;
}

/* By default, SQLite moves a savepoint's journal to a temporary directory above 64 KiB. */
START_TEST(large_savepoint_needs_no_temporary_file)
{
	size_t before;

	succeed(store_begin(store, STORE_NO_FLUSH, &err));
	overwrite_many_pages('a');
	before = count_open_files();
	succeed(store_part_begin(store, &err));
	overwrite_many_pages('b');
	ck_assert_uint_eq(count_open_files(), before);
	succeed(store_part_undo(store, &err));
	succeed(store_commit(store, &err));
}
END_TEST

static bool mmap_fails;

/*
 * Overrides the C library's mmap() so that a test can make it fail. With 64-bit file offsets, the
 * real function is named mmap64.
 */
void *mmap(void *addr, size_t len, int prot, int flags, int fd, off_t offset)
{
	void *(*next)(void *, size_t, int, int, int, off_t);
	void *found = dlsym(RTLD_NEXT, "mmap64");

	memcpy((void *)&next, (const void *)&found, sizeof(next));
	if (!mmap_fails)
		return next(addr, len, prot, flags, fd, offset);
	errno = ENODEV;
	return MAP_FAILED; /* NOLINT(performance-no-int-to-ptr): MAP_FAILED is an integer cast */
}

START_TEST(file_system_without_shared_mmap_is_reported)
{
	store_close(store);
	store = NULL;
	mmap_fails = true;
	ck_assert_int_eq(store_open(home, false, NULL, &ports, &store, &err), ERR_ESTATE_UNSHARED);
	ck_assert_ptr_nonnull(strstr(err.text, home));
	ck_assert_ptr_nonnull(strstr(err.text, "network file system"));
	mmap_fails = false;
	succeed(store_open(home, false, NULL, &ports, &store, &err));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("medium");
	TCase *tcase = tcase_create("medium");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_loop_test(
	    tcase, database_is_readable_on_read_only_media, DATABASE_ALONE, WITH_ALL + 1);
	tcase_add_test(tcase, file_system_without_shared_mmap_is_reported);
	tcase_add_test(tcase, large_savepoint_needs_no_temporary_file);
	suite_add_tcase(suite, tcase);
	return unit_run(suite);
}
