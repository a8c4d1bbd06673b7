/* Tests temporary directories, especially that scratch_sweep() removes only abandoned ones. */
#include "base/scratch.h"

#include "files-fixture.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>

#define MARKER "/.made-by-localhsm-run"
#define OTHER_USER 12345

static const struct scratch_kind kind = {.prefix = "ours-"};

/* Creates a directory, including its parents, and an empty file in it. */
static void put(const char *directory, const char *file)
{
	struct error err = ERROR_INIT;
	char path[PATH_MAX];

	ck_assert_int_eq(directory_make(directory, NULL, &err), 0);
	(void)snprintf(path, sizeof(path), "%s%s", directory, file);
	write_ok(path, "");
}

static void take(const char *directory, const char *file)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s%s", directory, file);
	ck_assert_int_eq(unlink(path), 0);
	ck_assert_int_eq(rmdir(directory), 0);
}

START_TEST(directory_is_private_and_removed_recursively)
{
	struct scratch scratch;
	struct stat status;

	put("outside", "/kept");
	ck_assert(scratch_make(&scratch, &kind, ".", NULL));
	ck_assert_int_eq(stat(scratch.path, &status), 0);
	ck_assert_uint_eq(status.st_mode & 07777, 0700);
	ck_assert_int_eq(chdir(scratch.path), 0);
	put("a/b", "/file");
	ck_assert_int_eq(symlink("../../outside", "a/link"), 0);
	ck_assert_int_eq(chdir(".."), 0);
	ck_assert(scratch_remove(&scratch));
	ck_assert(scratch_remove(&scratch));
	scratch_done(&scratch);
	ck_assert(scratch_remove(&scratch));
	ck_assert_uint_eq(count_files(), 1);
	take("outside", "/kept");
}
END_TEST

START_TEST(failed_creation_sets_errno_and_no_path)
{
	struct scratch scratch;

	ck_assert(!scratch_make(&scratch, &kind, "absent", NULL));
	ck_assert_int_eq(errno, ENOENT);
	ck_assert_ptr_null(scratch.path);
}
END_TEST

START_TEST(creating_a_directory_removes_abandoned_ones)
{
	struct scratch living, left, next;

	ck_assert(scratch_make(&living, &kind, ".", NULL));
	ck_assert(scratch_make(&left, &kind, ".", NULL));
	put(left.path, "/secret");
	scratch_done(&left);
	ck_assert(scratch_make(&next, &kind, ".", NULL));
	ck_assert_uint_eq(count_files(), 2);
	ck_assert(file_exists(living.path) && file_exists(next.path));
	scratch_done(&living);
	scratch_done(&next);
	scratch_sweep(&kind, ".");
	ck_assert_uint_eq(count_files(), 0);
}
END_TEST

START_TEST(sweep_keeps_unrelated_entries_with_similar_names)
{
	static const char *const others[][2] = {{"ours-output", "/file"},
	    {"ours-old-backup", "/file"}, {"ours-abc123.saved", MARKER}, {"them-abc123", MARKER}};

	for (size_t i = 0; i < ARRAY_LENGTH(others); i++)
		put(others[i][0], others[i][1]);
	ck_assert_int_eq(mkdir("ours-hollow", 0700), 0);
	ck_assert_int_eq(symlink("them-abc123", "ours-linked"), 0);
	write_ok("ours-a.file", "");
	scratch_sweep(&kind, ".");
	ck_assert_uint_eq(count_files(), ARRAY_LENGTH(others) + 3);
	for (size_t i = 0; i < ARRAY_LENGTH(others); i++)
		take(others[i][0], others[i][1]);
}
END_TEST

START_TEST(sweep_keeps_directories_of_other_users_by_default)
{
	const struct scratch_kind in_estate = {.prefix = "ours-", .of_any_user = true};
	const struct file_owner owner = {OTHER_USER, OTHER_USER};
	struct scratch scratch;

	if (geteuid() != 0) {
		puts("skipped: only root can create a directory that another user owns");
		return;
	}
	ck_assert(scratch_make(&scratch, &kind, ".", &owner));
	scratch_done(&scratch);
	scratch_sweep(&kind, ".");
	ck_assert_uint_eq(count_files(), 1);
	scratch_sweep(&in_estate, ".");
	ck_assert_uint_eq(count_files(), 0);
}
END_TEST

/*
 * Creates a bind mount in a private mount namespace, so that the mount disappears when the process
 * exits. Returns false if the system doesn't allow this.
 */
static bool bind_privately(const char *source, const char *target)
{
	return unshare(geteuid() == 0 ? CLONE_NEWNS : CLONE_NEWUSER | CLONE_NEWNS) == 0 &&
	       mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
	       mount(source, target, NULL, MS_BIND, NULL) == 0;
}

/*
 * Cleanup must not descend into a bind mount, although the mount has the same device number as its
 * parent directory.
 */
START_TEST(sweep_does_not_descend_into_mounts)
{
	put("outside", "/kept");
	put("ours-abc123", MARKER);
	put("ours-abc123/inner", "/secret");
	ck_assert_int_eq(mkdir("ours-abc123/inner/mounted", 0700), 0);
	if (bind_privately("outside", "ours-abc123/inner/mounted")) {
		scratch_sweep(&kind, ".");
		ck_assert(!file_exists("ours-abc123/inner/secret"));
		ck_assert(file_exists("ours-abc123" MARKER));
		ck_assert_int_eq(umount("ours-abc123/inner/mounted"), 0);
	} else {
		puts("skipped: nothing can be mounted here");
	}
	scratch_sweep(&kind, ".");
	ck_assert(!file_exists("ours-abc123"));
	take("outside", "/kept");
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("scratch");
	TCase *tests = tcase_create("scratch");

	tcase_add_checked_fixture(tests, make_dir, remove_dir);
	tcase_add_test(tests, directory_is_private_and_removed_recursively);
	tcase_add_test(tests, failed_creation_sets_errno_and_no_path);
	tcase_add_test(tests, creating_a_directory_removes_abandoned_ones);
	tcase_add_test(tests, sweep_keeps_unrelated_entries_with_similar_names);
	tcase_add_test(tests, sweep_keeps_directories_of_other_users_by_default);
	tcase_add_test(tests, sweep_does_not_descend_into_mounts);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
