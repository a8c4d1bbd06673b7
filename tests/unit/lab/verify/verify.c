/*
 * Tests 'localhsm verify' on a migration by key wrapping. The tests use a real plan and fabricated
 * post-migration inventories.
 */
#include "lab/verify.h"

#include "json/writer.h"
#include "lab/plan.h"
#include "lists-fixture.h"

/*
 * The keys of the source cluster. Each migrated copy has a different key reference, offset by
 * COPIES. SEALED isn't extractable, so it has no copy.
 */
enum key { ORDERS, MAC, SEALED };
#define COPIES 0x100

static struct list_files source, destination;
static struct json *verdict;

static void list_keys(struct list_files *lists, size_t first)
{
	list_key(lists, first + ORDERS, "orders",
	    "'check-value': '0x123456', 'wrap-with-trusted': true");
	list_key(lists, first + MAC, "mac", "'key-type': 'generic-secret', 'check-value': '0x'");
}

static void list_both(void)
{
	source = list_cluster('a', "FIPS", "one");
	list_user(&source, "alice", "");
	list_keys(&source, 0);
	list_key(&source, SEALED, "sealed", "'extractable': false");
	destination = list_cluster('b', "FIPS", "another");
}

static void free_both(void)
{
	list_files_done(&source);
	list_files_done(&destination);
}

/*
 * This results file records that migrate.sh compared the MAC key with its copy. An inventory alone
 * can't show that two MAC keys are equal.
 */
static const char results[] = "old-reference,new-reference,result,proof\n"
			      "0x0000000000040001,0x0000000000040101,moved,witness\n";

/* Writes plan.json and the results file, once for all tests. */
static void prepare(void)
{
	const struct plan_request request = {.source_id = CLUSTER_ID("a"),
	    .destination_id = CLUSTER_ID("b"),
	    .filter = &(const struct key_filter){.count = 0},
	    .excluded_keys = (const char *const[]){"sealed"},
	    .n_excluded_keys = 1};
	struct file_draft *draft = NULL;
	struct plan plan;

	enter_scratch();
	list_both();
	save_lists(&source);
	save_lists(&destination);
	free_both();
	open_estate();
	make_twin();
	succeed(plan_make(estate, &request, &plan, &err));
	succeed(file_draft_begin("plan.json", 0600, NULL, &draft, &err));
	succeed(plan_write_file(&plan, draft, &err));
	succeed(file_draft_end(draft, false, &err));
	plan_done(&plan);
	close_estate();
	succeed(file_write("result-real.csv", results, strlen(results), 0600, NULL, &err));
}

/* Builds the inventories that a successful migration would produce. */
static void setup(void)
{
	list_both();
	list_user(&destination, "alice", "");
	list_keys(&destination, COPIES);
}

static void teardown(void)
{
	json_free(verdict);
	verdict = NULL;
	free_both();
}

static void save_side(const struct list_files *lists, const char *date)
{
	save_lists(lists);
	save_file(lists, "origin.json", json_of("{'collect-origin': {'Date': '%s'}}", date));
}

static bool verify_saved(void)
{
	const struct verify_request request = {
	    .plan = "plan.json", .lists = "lists", .now = machine.now + 7200 * SECOND};
	struct verification *verification = NULL;
	struct json_writer writer;
	bool is_complete;

	succeed(verify_migration(&request, &verification, &err));
	json_writer_init_tree(&writer);
	json_write_object(&writer, NULL);
	verify_write_json(&writer, verification);
	json_write_end(&writer);
	json_free(verdict);
	verdict = json_writer_take(&writer);
	is_complete = verify_is_complete(verification);
	verify_free(verification);
	return is_complete;
}

/* Timestamps one hour before and one hour after the plan was created. */
#define BEFORE "2026-11-20T15:00:00Z"
#define AFTER "2026-11-20T17:00:00Z"

static bool verify(void)
{
	save_side(&source, AFTER);
	save_side(&destination, AFTER);
	return verify_saved();
}

/*
 * Returns the first element of the result's JSON array 'array' whose field 'member' equals 'text'.
 */
static const struct json *find_row(const char *array, const char *member, const char *text)
{
	const struct json *row = json_first(json_member(verdict, array));

	while (row && strcmp(json_string(json_member(row, member)), text) != 0)
		row = json_next(row);
	ck_assert_msg(row != NULL, "%s has no %s", array, text);
	return row;
}

/*
 * Asserts the verification result for a key. 'difference' names the only attribute that differs, or
 * is NULL if none does.
 */
static void expect_key(const char *label, const char *result, const char *difference)
{
	const struct json *row = find_row("keys", "label", label);
	const struct json *differences = json_member(row, "differences");

	ck_assert_str_eq(json_string(json_member(row, "result")), result);
	ck_assert_uint_eq(differences ? json_count(differences) : 0, difference != NULL);
	if (difference)
		ck_assert_str_eq(
		    json_string(json_member(json_first(differences), "name")), difference);
}

static void expect_failure(const char *topic)
{
	ck_assert(json_bool(json_member(find_row("findings", "topic", topic), "fails")));
}

static void change_key(struct list_files *lists, enum key key, const char *attributes)
{
	set_members(
	    json_member_mutable(json_at_mutable(lists->keys, key), "attributes"), attributes);
}

START_TEST(successful_migration_passes)
{
	ck_assert(verify());
	expect_key("orders", "same", NULL);
	expect_key("mac", "unproved", NULL);
	ck_assert_pstr_eq(
	    json_string(json_member(find_row("left", "label", "sealed"), "waiver")), "user");
	ck_assert_uint_eq(json_count(json_member(verdict, "findings")), 0);
}
END_TEST

START_TEST(a_key_without_a_copy_is_missing)
{
	json_remove_at(destination.keys, MAC);
	ck_assert(!verify());
	expect_key("mac", "missing", NULL);
}
END_TEST

START_TEST(a_copy_with_other_material_differs)
{
	change_key(&destination, ORDERS, "'check-value': '0x654321'");
	ck_assert(!verify());
	expect_key("orders", "differs", "check-value");
}
END_TEST

START_TEST(less_protected_copy_differs_even_if_the_original_is_deleted)
{
	change_key(&destination, ORDERS, "'wrap-with-trusted': false");
	json_remove_at(source.keys, ORDERS);
	ck_assert(!verify());
	expect_key("orders", "differs", "wrap-with-trusted");
}
END_TEST

START_TEST(leftover_transport_key_fails_verification)
{
	list_key(&destination, 0x200, RUNBOOK_MARK "-alice", "");
	ck_assert(!verify());
	expect_failure("transport-key");
}
END_TEST

START_TEST(inventory_older_than_the_plan_fails_verification)
{
	save_side(&source, AFTER);
	save_side(&destination, BEFORE);
	ck_assert(!verify_saved());
	expect_failure("lists");
}
END_TEST

START_TEST(file_that_is_not_a_plan_is_rejected)
{
	const struct verify_request request = {
	    .plan = "lists/" CLUSTER_ID("a") "/users.json", .lists = "lists"};
	struct verification *verification = NULL;

	ck_assert_int_eq(verify_migration(&request, &verification, &err), ERR_VERIFY);
	ck_assert_ptr_null(verification);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("verify");
	TCase *tests = tcase_create("verify");

	tcase_add_unchecked_fixture(tests, prepare, remove_scratch);
	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_test(tests, successful_migration_passes);
	tcase_add_test(tests, a_key_without_a_copy_is_missing);
	tcase_add_test(tests, a_copy_with_other_material_differs);
	tcase_add_test(tests, less_protected_copy_differs_even_if_the_original_is_deleted);
	tcase_add_test(tests, leftover_transport_key_fails_verification);
	tcase_add_test(tests, inventory_older_than_the_plan_fails_verification);
	tcase_add_test(tests, file_that_is_not_a_plan_is_rejected);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
