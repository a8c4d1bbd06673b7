/*
 * Tests atomic file replacement through temporary files (drafts), and the cleanup of temporary
 * files that killed processes leave behind.
 */
#include "base/files.h"

#include "base/error.h"
#include "base/files/private.h"
#include "files-fixture.h"

#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static struct file_draft *draft_of(const char *path, const char *text)
{
	struct file_draft *draft = NULL;
	struct error err = ERROR_INIT;
	int rc = file_draft_make(path, text, strlen(text), 0600, NULL, &draft, &err);

	ck_assert_msg(rc == 0, "%s", err.text);
	return draft;
}

static void place(struct file_draft *draft)
{
	struct error err = ERROR_INIT;
	int rc = file_draft_place(draft, &err);

	ck_assert_msg(rc == 0, "%s", err.text);
}

START_TEST(target_is_unchanged_until_the_draft_replaces_it)
{
	struct file_draft *draft;

	write_ok("a", "old");
	draft = draft_of("a", "new");
	assert_contents("a", "old");
	file_draft_drop(draft);
	assert_contents("a", "old");
	draft = draft_of("a", "new");
	place(draft);
	assert_contents("a", "new");
	draft = draft_of("b", "first");
	ck_assert(!file_exists("b"));
	place(draft);
	assert_contents("b", "first");
	ck_assert_uint_eq(count_files(), 2);
	file_draft_drop(NULL);
}
END_TEST

START_TEST(file_created_after_the_draft_is_replaced)
{
	struct file_draft *draft = draft_of("a", "mine");

	write_ok("a", "another's");
	place(draft);
	assert_contents("a", "mine");
	ck_assert_uint_eq(count_files(), 1);
}
END_TEST

START_TEST(unwritable_path_fails_when_the_draft_is_created)
{
	struct file_draft *draft = NULL;
	struct error err = ERROR_INIT;

	ck_assert_int_eq(
	    file_draft_make("none/a", "x", 1, 0600, NULL, &draft, &err), ERR_FILE_WRITE);
	ck_assert_str_eq(err.text, "none/a: No such file or directory");
	ck_assert_int_eq(file_draft_make("", "x", 1, 0600, NULL, &draft, &err), ERR_FILE_WRITE);
	ck_assert_int_eq(file_draft_make(".", "x", 1, 0600, NULL, &draft, &err), ERR_FILE_WRITE);
	ck_assert_str_eq(err.text, ".: Is a directory");
	ck_assert_ptr_null(draft);
}
END_TEST

/*
 * In a sticky directory such as /tmp, only a file's owner can replace the file, even if it is
 * world-writable.
 */
START_TEST(cannot_replace_another_users_file_in_a_sticky_directory)
{
	struct file_draft *draft = NULL;
	struct error err = ERROR_INIT;

	if (geteuid() != 0) {
		puts("skipped: only root makes files of others");
		return;
	}
	write_ok("a", "old");
	ck_assert_int_eq(chmod("a", 0666), 0);
	ck_assert_int_eq(chmod(".", 01777), 0);
	ck_assert_int_eq(seteuid(65534), 0);
	ck_assert_int_eq(file_draft_make("a", "x", 1, 0600, NULL, &draft, &err), ERR_FILE_WRITE);
	ck_assert_str_eq(err.text, "a: Operation not permitted");
	ck_assert_int_eq(seteuid(0), 0);
	assert_contents("a", "old");
}
END_TEST

START_TEST(edited_file_keeps_its_mode_and_group)
{
	const gid_t team = 2000;
	struct error err = ERROR_INIT;
	struct stat status;

	if (setgroups(1, &team) != 0) {
		puts("skipped: only root can join another group");
		return;
	}
	write_ok("a", "old");
	ck_assert_int_eq(chown("a", 0, team), 0);
	ck_assert_int_eq(chmod("a", 0660), 0);
	ck_assert_int_eq(chmod(".", 0777), 0);
	ck_assert_int_eq(seteuid(65534), 0);
	ck_assert_int_eq(file_write("a", "x", 1, 0600 | FILE_KEEP_ACCESS, NULL, &err), 0);
	ck_assert_int_eq(seteuid(0), 0);
	ck_assert_int_eq(stat("a", &status), 0);
	ck_assert_uint_eq(status.st_gid, team);
	ck_assert_uint_eq(status.st_mode & ALLPERMS, 0660);
}
END_TEST

START_TEST(fifo_is_written_only_when_the_draft_is_placed)
{
	struct file_draft *draft;
	char text[8] = "";
	int fd;

	ck_assert_int_eq(mkfifo("fifo", 0600), 0);
	fd = open("fifo", O_RDONLY | O_NONBLOCK);
	draft = draft_of("fifo", "piped");
	ck_assert_int_lt(read(fd, text, sizeof(text) - 1), 0);
	place(draft);
	ck_assert_int_eq(read(fd, text, sizeof(text) - 1), 5);
	ck_assert_str_eq(text, "piped");
	close(fd);
}
END_TEST

static void touch(const char *name)
{
	int fd = open(name, O_WRONLY | O_CREAT, 0600);

	ck_assert_int_ge(fd, 0);
	close(fd);
}

START_TEST(only_abandoned_temporary_files_are_removed)
{
	int living;

	touch(".localhsm-7-0.tmp");
	touch(".localhsm-123456-12.tmp");
	touch(".localhsm-7-0.tmp.old");
	touch(".localhsm-a-0.tmp");
	touch(".localhsm-7.tmp");
	touch("x.localhsm-7-0.tmp");
	ck_assert_int_eq(mkdir(".localhsm-8-0.tmp", 0700), 0);
	ck_assert_int_eq(symlink("a", ".localhsm-9-0.tmp"), 0);
	living = open(".localhsm-7-1.tmp", O_WRONLY | O_CREAT, 0600);
	ck_assert_int_eq(flock(living, LOCK_EX), 0);
	write_ok("a", "text");
	ck_assert(!file_exists(".localhsm-7-0.tmp"));
	ck_assert(!file_exists(".localhsm-123456-12.tmp"));
	ck_assert(file_exists(".localhsm-7-1.tmp"));
	ck_assert_uint_eq(count_files(), 8);
	close(living);
	write_ok("a", "text");
	ck_assert(!file_exists(".localhsm-7-1.tmp"));
}
END_TEST

static pid_t write_for_ever(const char *path)
{
	pid_t pid = fork();
	struct error err = ERROR_INIT;

	while (pid == 0) {
		if (file_write(path, "text", 4, 0600, NULL, &err) != 0)
			_exit(1);
	}
	return pid;
}

START_TEST(next_write_cleans_up_after_a_killed_writer)
{
	write_ok("a", "text");
	for (int i = 0; i < 50; i++) {
		pid_t pid = write_for_ever("a");
		int status = 0;

		(void)nanosleep(&(struct timespec){0, 100000L * (i + 1)}, NULL);
		ck_assert_int_eq(kill(pid, SIGKILL), 0);
		ck_assert_int_eq(waitpid(pid, &status, 0), pid);
		ck_assert(WIFSIGNALED(status));
		assert_contents("a", "text");
	}
	write_ok("a", "text");
	ck_assert_uint_eq(count_files(), 1);
}
END_TEST

/* Concurrent writers must not delete each other's temporary files. */
START_TEST(writers_do_not_disturb_each_other)
{
	static const char *const paths[] = {"a", "a", "b", "c"};
	pid_t pids[ARRAY_LENGTH(paths)];
	int status = 0;

	for (size_t i = 0; i < ARRAY_LENGTH(paths); i++)
		pids[i] = write_for_ever(paths[i]);
	(void)nanosleep(&(struct timespec){0, 500000000L}, NULL);
	for (size_t i = 0; i < ARRAY_LENGTH(paths); i++) {
		kill(pids[i], SIGKILL);
		ck_assert_int_eq(waitpid(pids[i], &status, 0), pids[i]);
		ck_assert_msg(WIFSIGNALED(status), "a writer failed");
	}
	write_ok("a", "text");
	ck_assert_uint_eq(count_files(), 3);
}
END_TEST

static int reuse(const char *text, mode_t mode)
{
	struct error err = ERROR_INIT;

	return file_write("a", text, strlen(text), mode | FILE_ALLOW_IN_PLACE, NULL, &err);
}

static struct stat status_of_a(void)
{
	struct stat status = {0};

	ck_assert_int_eq(stat("a", &status), 0);
	return status;
}

START_TEST(reused_file_gets_the_group_of_a_replacement)
{
	const gid_t team = 2000, outsiders = 2001;
	ino_t inode;

	if (chown(".", 0, team) != 0) {
		puts("skipped: only root can choose any group");
		return;
	}
	write_ok("a", "old");
	inode = status_of_a().st_ino;
	ck_assert_int_eq(chown("a", 0, outsiders), 0);
	ck_assert_int_eq(reuse("public", 0644), 0);
	ck_assert_uint_eq(status_of_a().st_gid, outsiders);
	ck_assert_int_eq(chmod(".", 02770), 0);
	ck_assert_int_eq(reuse("secret", 0600), 0);
	ck_assert_uint_eq(status_of_a().st_gid, team);
	ck_assert_uint_eq(status_of_a().st_mode & ALLPERMS, 0660);
	ck_assert_uint_eq(status_of_a().st_ino, inode);
	ck_assert_uint_eq(count_files(), 1);
}
END_TEST

START_TEST(reused_file_is_unchanged_if_the_result_does_not_fit)
{
	struct rlimit before;
	int rc;

	write_ok("a", "old");
	(void)signal(SIGXFSZ, SIG_IGN);
	ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
	/* Check records each assertion in a file, so the limit must end before the next one. */
	(void)setrlimit(RLIMIT_FSIZE, &(struct rlimit){5, before.rlim_max});
	rc = reuse("too long", 0600);
	(void)setrlimit(RLIMIT_FSIZE, &before);
	ck_assert_int_eq(rc, ERR_FILE_WRITE);
	ck_assert_int_eq(status_of_a().st_size, 3);
}
END_TEST

START_TEST(writers_of_a_reused_file_take_turns)
{
	int fd, status = -1;
	pid_t pid;

	write_ok("a", "old");
	/* Imitate a writer that is between its write and its close. */
	fd = file_in_place_open("a", true);
	file_in_place_lock(fd);
	ck_assert_int_eq(fchmod(fd, 0640), 0);
	ck_assert_int_eq(file_in_place_write(fd, "first", 5), 0);
	pid = fork();
	if (pid == 0) {
		close(fd);
		_exit(reuse("the second", 0600) != 0);
	}
	(void)nanosleep(&(struct timespec){0, 100000000L}, NULL);
	ck_assert_int_eq(status_of_a().st_size, 5);
	ck_assert_uint_eq(status_of_a().st_mode & ALLPERMS, 0640);
	close(fd);
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert_int_eq(status, 0);
	ck_assert_int_eq(status_of_a().st_size, 10);
	ck_assert_uint_eq(status_of_a().st_mode & ALLPERMS, 0600);
}
END_TEST

START_TEST(never_reuse_writes_only_an_empty_file_in_place)
{
	ino_t inode;

	write_ok("a", "");
	inode = status_of_a().st_ino;
	ck_assert_int_eq(reuse("first", 0600 | FILE_NEVER_REUSE), 0);
	ck_assert_uint_eq(status_of_a().st_ino, inode);
	ck_assert_int_eq(reuse("second", 0600 | FILE_NEVER_REUSE), 0);
	ck_assert_uint_ne(status_of_a().st_ino, inode);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("files-draft");
	TCase *tests = tcase_create("files-draft");

	tcase_add_checked_fixture(tests, make_dir, remove_dir);
	tcase_set_timeout(tests, 30);
	tcase_add_test(tests, target_is_unchanged_until_the_draft_replaces_it);
	tcase_add_test(tests, file_created_after_the_draft_is_replaced);
	tcase_add_test(tests, unwritable_path_fails_when_the_draft_is_created);
	tcase_add_test(tests, cannot_replace_another_users_file_in_a_sticky_directory);
	tcase_add_test(tests, edited_file_keeps_its_mode_and_group);
	tcase_add_test(tests, fifo_is_written_only_when_the_draft_is_placed);
	tcase_add_test(tests, only_abandoned_temporary_files_are_removed);
	tcase_add_test(tests, next_write_cleans_up_after_a_killed_writer);
	tcase_add_test(tests, writers_do_not_disturb_each_other);
	tcase_add_test(tests, reused_file_gets_the_group_of_a_replacement);
	tcase_add_test(tests, reused_file_is_unchanged_if_the_result_does_not_fit);
	tcase_add_test(tests, writers_of_a_reused_file_take_turns);
	tcase_add_test(tests, never_reuse_writes_only_an_empty_file_in_place);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
