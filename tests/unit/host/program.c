/*
 * Tests finding a program's installation prefix. A prefix is valid only if it contains the running
 * executable.
 */
#include <limits.h>

/* Replace the build-time CLIENT_PREFIX setting with a variable, so that each test can set it. */
static char client_prefix[PATH_MAX];
#define CLIENT_PREFIX client_prefix
#include "host/program.c" /* NOLINT(bugprone-suspicious-include) */

#include "unit.h"

#include <stdio.h>
#include <sys/stat.h>

static char lab[32];
static char bin[64], program[128];

static void make_lab(void)
{
	(void)snprintf(lab, sizeof(lab), "/tmp/localhsm-prefix-XXXXXX");
	ck_assert_ptr_nonnull(mkdtemp(lab));
	(void)snprintf(bin, sizeof(bin), "%s/bin", lab);
	(void)snprintf(program, sizeof(program), "%s/cloudhsm-cli", bin);
	ck_assert_int_eq(mkdir(bin, 0700), 0);
	(void)snprintf(client_prefix, sizeof(client_prefix), "%s", lab);
}

static void remove_lab(void)
{
	unlink(program);
	rmdir(bin);
	rmdir(lab);
}

START_TEST(prefix_with_a_link_to_this_executable_is_accepted)
{
	char running[PATH_MAX];
	ssize_t len = readlink("/proc/self/exe", running, sizeof(running) - 1);
	char *prefix;

	ck_assert_int_gt(len, 0);
	running[len] = '\0';
	ck_assert_int_eq(symlink(running, program), 0);
	prefix = host_program_prefix();
	ck_assert_ptr_nonnull(prefix);
	ck_assert_str_eq(prefix, lab);
	free(prefix);
}
END_TEST

START_TEST(prefix_with_a_different_executable_is_rejected)
{
	FILE *file = fopen(program, "w");

	ck_assert_ptr_nonnull(file);
	/* cppcheck-suppress deallocuse ; false positive caused by the assertion macro */
	ck_assert_int_eq(fclose(file), 0);
	ck_assert_ptr_null(host_program_prefix());
}
END_TEST

START_TEST(prefix_without_an_executable_is_rejected)
{
	ck_assert_ptr_null(host_program_prefix());
}
END_TEST

/* No prefix is found, because the test executable isn't in a directory named "bin". */
START_TEST(default_prefix_requires_an_executable_in_a_bin_directory)
{
	client_prefix[0] = '\0';
	ck_assert_ptr_null(host_program_prefix());
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("program");
	TCase *tests = tcase_create("program");

	tcase_add_checked_fixture(tests, make_lab, remove_lab);
	tcase_add_test(tests, prefix_with_a_link_to_this_executable_is_accepted);
	tcase_add_test(tests, prefix_with_a_different_executable_is_rejected);
	tcase_add_test(tests, prefix_without_an_executable_is_rejected);
	tcase_add_test(tests, default_prefix_requires_an_executable_in_a_bin_directory);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
