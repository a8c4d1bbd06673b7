/*
 * Tests the library behind 'localhsm apply', which creates the clusters, users, and keys that a
 * JSON document declares.
 */
#include "base/error.h"
#include "fixed-ports.h"
#include "lab/apply.h"
#include "localhsm/config.h"
#include "localhsm/estate.h"
#include "unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char home[64], client_dir[64];
static struct estate *estate;
static struct config *config;
static struct fixed machine;
static struct ports ports;
static struct error err;
static struct lab_report report;

#define succeed(call) ck_assert_msg((call) == 0, "%s", err.text)

static void make_dir(char *path, const char *template)
{
	memcpy(path, template, strlen(template) + 1);
	ck_assert_ptr_nonnull(mkdtemp(path));
}

static void setup(void)
{
	make_dir(home, "/tmp/test-lab-estate-XXXXXX");
	make_dir(client_dir, "/tmp/test-lab-client-XXXXXX");
	ports = fixed_ports(&machine);
	error_clear(&err);
	succeed(estate_open(home, true, NULL, &ports, &estate, &err));
	succeed(estate_set(estate, "password-cost", "fast", &err));
	succeed(config_edit_for(CONFIG_CLI, client_dir, NULL, &config, &err));
}

static void teardown(void)
{
	char command[160];

	lab_report_done(&report);
	config_free(config);
	estate_close(estate);
	(void)snprintf(command, sizeof(command), "rm -rf %s %s", home, client_dir);
	ck_assert_int_eq(system(command), 0);
}

/* Stands in for getenv() when a document refers to an environment variable. */
static char *variable(const char *name)
{
	static char password[] = "Passw0rd!";

	return strcmp(name, "PASSWORD") == 0 ? password : NULL;
}

static int take(const char *text, struct lab_plan **plan)
{
	FILE *file = tmpfile();
	char path[64];
	int rc;

	ck_assert_ptr_nonnull(file);
	ck_assert(fputs(text, file) >= 0 && fflush(file) == 0);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
	rc = lab_plan_read(path, variable, plan, &err);
	(void)fclose(file);
	return rc;
}

static int apply(const char *text)
{
	const struct lab lab = {.estate = estate, .config = config, .ports = &ports, .home = home};
	struct lab_plan *plan = NULL;
	int rc;

	lab_report_done(&report);
	succeed(take(text, &plan));
	rc = lab_apply(&lab, plan, &report, &err);
	lab_plan_free(plan);
	return rc;
}

static void expect_totals(size_t created, size_t changed, size_t unchanged)
{
	ck_assert_uint_eq(report.created, created);
	ck_assert_uint_eq(report.changed, changed);
	ck_assert_uint_eq(report.unchanged, unchanged);
}

#define ALICE "{\"username\": \"alice\", \"role\": \"crypto-user\", \"password-env\": \"PASSWORD\"}"
#define KEY(length)                                                                                \
	"{\"key-type\": \"aes\", \"label\": \"data\", \"owner\": \"alice\", "                      \
	"\"key-length-bytes\": " length "}"
#define CLUSTER(contents)                                                                          \
	"{\"clusters\": [{\"name\": \"blue\", \"admin-password\": \"Passw0rd!\"" contents "}]}"

START_TEST(apply_is_idempotent)
{
	static const char whole[] = CLUSTER(", \"users\": [" ALICE "], \"keys\": [" KEY("32") "]");

	succeed(apply(whole));
	expect_totals(3, 0, 0);
	succeed(apply(whole));
	expect_totals(0, 0, 3);
}
END_TEST

START_TEST(missing_resources_are_added)
{
	succeed(apply(CLUSTER("")));
	expect_totals(1, 0, 0);
	succeed(apply(CLUSTER(", \"hsms\": 3, \"users\": [" ALICE "]")));
	expect_totals(1, 1, 0);
}
END_TEST

/* Simulates the user pressing Ctrl-C after two items have been created. */
static bool is_interrupted(void *context)
{
	(void)context;
	return report.created >= 2;
}

START_TEST(after_an_interrupt_the_report_says_what_was_done)
{
	static const char whole[] = CLUSTER(", \"users\": [" ALICE "], \"keys\": [" KEY("32") "]");

	ports.is_interrupted = is_interrupted;
	ck_assert_int_eq(apply(whole), ERR_INTERRUPTED);
	expect_totals(2, 0, 0);
	ck_assert_uint_eq(report.n_clusters, 1);
	ports.is_interrupted = NULL;
	succeed(apply(whole));
	expect_totals(1, 0, 2);
}
END_TEST

START_TEST(change_to_an_immutable_attribute_is_rejected)
{
	succeed(apply(CLUSTER(", \"users\": [" ALICE "], \"keys\": [" KEY("32") "]")));
	ck_assert_int_eq(
	    apply(CLUSTER(", \"hsms\": 3, \"users\": [" ALICE "], \"keys\": [" KEY("16") "]")),
	    ERR_LAB);
	ck_assert_str_eq(err.text,
	    "line 1, clusters[0].keys[0].key-length-bytes: the size of the existing key is 32 "
	    "bytes, and a key's size cannot be changed");
	expect_totals(0, 0, 0);
}
END_TEST

START_TEST(invalid_document_yields_no_plan)
{
	struct lab_plan *plan = NULL;

	ck_assert_int_eq(take(CLUSTER(",\n\"hsms\": 29"), &plan), ERR_LAB);
	ck_assert_pstr_eq(strstr(err.text, "line"),
	    "line 2, clusters[0].hsms: the value must be a whole number from 1 to 28");
	ck_assert_ptr_null(plan);
}
END_TEST

START_TEST(unset_environment_variable_is_rejected)
{
	struct lab_plan *plan = NULL;

	ck_assert_int_eq(
	    take(
		"{\"clusters\": [{\"name\": \"blue\", \"admin-password-env\": \"OTHER\"}]}", &plan),
	    ERR_LAB);
	ck_assert_ptr_nonnull(strstr(err.text, "OTHER"));
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("apply");
	TCase *plans = tcase_create("plans"), *estates = tcase_create("estates");

	tcase_add_test(plans, invalid_document_yields_no_plan);
	tcase_add_test(plans, unset_environment_variable_is_rejected);
	suite_add_tcase(suite, plans);
	tcase_add_checked_fixture(estates, setup, teardown);
	tcase_add_test(estates, apply_is_idempotent);
	tcase_add_test(estates, missing_resources_are_added);
	tcase_add_test(estates, after_an_interrupt_the_report_says_what_was_done);
	tcase_add_test(estates, change_to_an_immutable_attribute_is_rejected);
	suite_add_tcase(suite, estates);
	return unit_run(suite);
}
