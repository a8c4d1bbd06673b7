/* Tests the report of 'localhsm drill' in each output format, using fabricated results. */
#include "lab/drill.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/guess.h"
#include "json/json.h"
#include "json/writer.h"

#include "unit.h"

#include <stdlib.h>
#include <string.h>

static const char *const argv[] = {"sh", "my script.sh"};
static struct drill_change changes[4];
static struct drill_difference differences[8];
static struct drill_difference lost_key = {
    DIFF_LOST, "the key data", "is lost", RESOURCE_KEY, DAMAGE_LOSS};
static struct drill_difference second_key = {
    DIFF_DUPLICATED, "the key data", "exists twice, not once", RESOURCE_KEY, DAMAGE_DUPLICATE};
static struct drill_trial trials[16];
static struct drill_step steps[16][2];
static struct drill drill;
static struct drill_view view;
static struct bytes out;

static void setup(void)
{
	changes[0] = (struct drill_change){
	    "user-create", 1, false, "alice", "cloudhsm-cli user create --username alice"};
	changes[1] = (struct drill_change){"user-create", 2, false, "<b>|`\033[2Jéééééééé", "java"};
	changes[2] = (struct drill_change){"CreateHsm", 1, true, "", "aws"};
	changes[3] = (struct drill_change){"AnOperationWithAVeryLongName", 1, true, "key", "aws"};
	for (size_t i = 0; i < ARRAY_LENGTH(differences); i++)
		differences[i] = (struct drill_difference){
		    DIFF_INCONSISTENT, "the user <alice>", "is on 2 of 3 HSMs"};
	drill = (struct drill){.argv = argv,
	    .argc = ARRAY_LENGTH(argv),
	    .changes = changes,
	    .n_changes = ARRAY_LENGTH(changes),
	    .trials = trials,
	    .limit_seconds = 20};
	view = (struct drill_view){.drill = &drill,
	    .before_only = "localhsm drill",
	    .after_only = "-- sh 'my script.sh'",
	    .fail_on = DRILL_SILENT,
	    .now = INT64_C(86400000000),
	    .version = "1.2.3"};
	bytes_init(&out);
}

static void teardown(void)
{
	bytes_done(&out);
}

static struct drill_trial *add(
    const char *name, size_t change, enum trial_fault fault, enum drill_verdict verdict)
{
	struct drill_step *step = steps[drill.n_trials];
	struct drill_trial *trial = &trials[drill.n_trials++];
	bool has_failed = verdict == DRILL_RECOVERED || verdict == DRILL_STUCK;

	step[0] = (struct drill_step){changes[change].command, 1, .has_fault = true};
	*trial = (struct drill_trial){.name = name,
	    .steps = step,
	    .n_steps = 1,
	    .change = &changes[change],
	    .fault = fault,
	    .guess = -1,
	    .verdict = verdict,
	    .was_injected = true,
	    .work = {.was_target_applied = true, .has_extra_change = true},
	    .command = changes[change].command,
	    .runs = {{has_failed, false, {"first\n"}},
		{verdict == DRILL_STUCK, false, {"second\n"}}},
	    .n_runs = has_failed ? 2 : 1,
	    .differences = {
		verdict == DRILL_LOST ? &lost_key : differences, verdict >= DRILL_STUCK}};
	return trial;
}

static void add_guess(enum drill_verdict verdict)
{
	struct drill_trial *trial = add("guess:TRUSTED_RSA", 0, TRIAL_NO_FAULT, verdict);

	trial->change = NULL;
	trial->command = NULL;
	trial->n_steps = 0;
	trial->guess = GUESS_TRUSTED_RSA;
}

static void add_each_verdict(void)
{
	add("user-create:1:unreachable", 0, TRIAL_UNREACHABLE, DRILL_STUCK);
	add("user-create:1:lost-write", 0, TRIAL_LOST_WRITE, DRILL_SILENT);
	add("user-create:1:killed", 0, TRIAL_KILLED, DRILL_RECOVERED);
	add("user-create:2:refuses", 1, TRIAL_REFUSES, DRILL_SAME);
	add("user-create:2:lost-write", 1, TRIAL_LOST_WRITE, DRILL_SILENT);
	add("CreateHsm:1:lost-answer", 2, TRIAL_LOST_ANSWER, DRILL_LOST);
	add("AnOperationWithAVeryLongName:1:killed", 3, TRIAL_KILLED, DRILL_SAME);
}

static const char *page(enum page_form form)
{
	bytes_clear(&out);
	drill_write_page(&view, (struct page_medium){form}, &out);
	ck_assert(!bytes_failed(&out));
	return bytes_text(&out);
}

static const char *find(const char *text, const char *part)
{
	const char *found = strstr(text, part);

	ck_assert_msg(found, "'%s' is not in: %.3000s", part, text);
	return found;
}

START_TEST(grid_fits_80_columns_and_needs_no_color)
{
	add_each_verdict();
	find(page(PAGE_TEXT),
	    "\n"
	    "                                                lost-    lost-\n"
	    "  Request                   unreachable refuses write    answer throttled killed\n"
	    "  user-create:1 alice       STUCK#3     -       SILENT#2 -      -         recov.\n"
	    "  user-create:2 <b>|`\\u{... -           same    SILENT#2 -      -         -\n"
	    "  CreateHsm:1               -           -       -        LOST#1 -         -\n"
	    "  AnOperationWithAVeryLongName:1\n"
	    "                            -           -       -        -      -         same\n"
	    "\n"
	    "Each row is a request");
	ck_assert_ptr_null(strchr(page(PAGE_TEXT), '\033'));
	ck_assert_ptr_null(strchr(page(PAGE_MARKDOWN), '\033'));
	drill_write_page(&view, (struct page_medium){PAGE_TEXT, SCREEN_COLUMNS}, &out);
	find(bytes_text(&out), "\033[1;31mSILENT#2\033[m");
}
END_TEST

START_TEST(problems_are_grouped_by_cause_and_sorted_by_severity)
{
	const char *text;

	add_each_verdict();
	text = find(find(page(PAGE_TEXT), "Problem 1 of 3: "), "CreateHsm:1:lost-answer (lost)\n");
	text = find(text,
	    "Problem 2 of 3: The command's change isn't applied to every HSM (2 trials)\n\n"
	    "  Trial         user-create:1:lost-write (silent)\n"
	    "  First run     cloudhsm-cli user create --username alice\n");
	text = find(text, "  Outcome       The command exited with status 0.\n"
			  "  Final state   The user <alice> is on 2 of 3 HSMs.\n"
			  "  Other trials  user-create:2:lost-write\n"
			  "  Reproduce     localhsm drill --only user-create:1:lost-write -- sh "
			  "'my script.sh'\n"
			  "  Fix           ");
	text = find(find(text, "Problem 3 of 3: "), "user-create:1:unreachable (stuck)\n");
	text = find(text, "The second run printed:\n\n  | second");
	find(find(text, "Each trial injects one fault"), "  2 silent      The command reported");
}
END_TEST

START_TEST(every_format_numbers_the_problems_alike_and_links_to_them)
{
	static const char *const last = "Problem 3 of 3: The command can't resume after a failure";
	struct json_writer writer;
	struct json *data;
	const struct json *third;

	add_each_verdict();
	find(page(PAGE_TEXT), last);
	bytes_clear(&out);
	drill_write_page(&view, (struct page_medium){PAGE_TEXT, SCREEN_COLUMNS}, &out);
	screen_wrap(&out, SCREEN_COLUMNS, false);
	find(find(bytes_text(&out), last), "Problem 3: The command can't resume");
	find(find(page(PAGE_MARKDOWN), last),
	    "stuck [#3](#problem-3-of-3-the-command-cant-resume-after-a-failure-1-trial)");
	find(find(page(PAGE_HTML), "<section id=\"problem-3\">\n<h2>Problem 3 of 3"),
	    "stuck</mark> <a href=\"#problem-3\">#3</a>");
	bytes_clear(&out);
	view.fail_on = DRILL_STUCK;
	drill_write_junit(&view, &out);
	find(
	    find(bytes_text(&out), "user-create:1:unreachable"), "Problem 3 of 3: The command can");
	json_writer_init_tree(&writer);
	json_write_object(&writer, NULL);
	drill_write_json(&writer, &view);
	json_write_end(&writer);
	data = json_writer_take(&writer);
	third = json_at(json_member(data, "findings"), 2);
	ck_assert_int_eq((int)json_number(json_member(third, "number")), 3);
	ck_assert_str_eq(json_text(third, "cause"), "second-run");
	json_free(data);
}
END_TEST

START_TEST(faults_that_duplicate_the_same_key_are_one_problem)
{
	add("user-create:1:killed", 0, TRIAL_KILLED, DRILL_SILENT)->differences.items = &second_key;
	add("CreateHsm:1:lost-answer", 2, TRIAL_LOST_ANSWER, DRILL_STUCK)->differences.items =
	    &second_key;
	add("CreateHsm:1:killed", 2, TRIAL_KILLED, DRILL_RECOVERED);
	find(page(PAGE_TEXT), "Other trials  CreateHsm:1:lost-answer\n");
	find(page(PAGE_TEXT), "Problem 1 of 1: Retrying the command creates a duplicate");
	view.fail_on = DRILL_RECOVERED;
	find(find(page(PAGE_TEXT), "Problem 2 of 2: "), "CreateHsm:1:killed (recovered)");
}
END_TEST

START_TEST(guess_is_blamed_only_if_it_makes_a_trial_worse)
{
	const char *text;

	add("user-create:1:killed", 0, TRIAL_KILLED, DRILL_STUCK);
	add("user-create:1:killed+REFUSAL_TEXTS", 0, TRIAL_KILLED, DRILL_STUCK)->guess =
	    GUESS_REFUSAL_TEXTS;
	add("user-create:1:killed+CLI_EXIT_STATUS", 0, TRIAL_KILLED, DRILL_SILENT)->guess =
	    GUESS_CLI_EXIT_STATUS;
	add("CreateHsm:1:killed+CLI_EXIT_STATUS", 2, TRIAL_KILLED, DRILL_LOST)->guess =
	    GUESS_CLI_EXIT_STATUS;
	trials[1].original_severity = trials[2].original_severity = DRILL_STUCK;
	find(page(PAGE_TEXT),
	    "  +REFUSAL_TEXTS         1  STUCK#1\n  +CLI_EXIT_STATUS       2  LOST#2\n");
	find(page(PAGE_TEXT), "These failures occurred only when");
	text = find(page(PAGE_TEXT), "Other trials  user-create:1:killed+REFUSAL_TEXTS\n");
	text = find(find(text, "\nProblems that could occur if"), "Problem 2 of 3: ");
	text = find(text, "CreateHsm:1:killed+CLI_EXIT_STATUS (lost)\n");
	text = find(text, "Likely cause  The command relies on the exit status of cloudhsm-cli.\n");
	find(find(text, "Problem 3 of 3: The command reports success, but its result is wrong"),
	    "(only if the guess CLI_EXIT_STATUS is wrong).\n");
}
END_TEST

START_TEST(stuck_trial_fails_the_drill_only_on_damage_or_a_hang)
{
	struct drill_trial *trial = add("user-create:1:killed", 0, TRIAL_KILLED, DRILL_STUCK);

	trial->differences.count = 0;
	ck_assert(drill_passes(&view));
	find(page(PAGE_TEXT), "Impact        The final state is correct");
	find(find(page(PAGE_TEXT), "The drill didn't check"),
	    "Drill passed: the command produced no wrong results, but it got stuck in 1 of");
	trial->runs[0].timed_out = true;
	ck_assert(!drill_passes(&view));
	find(find(page(PAGE_TEXT), "user-create:1:killed (hang)"), " HANG#1\n");
	trial->runs[0].timed_out = false;
	trial->differences = (struct drill_differences){&second_key, 1};
	ck_assert(!drill_passes(&view));
	find(find(page(PAGE_TEXT), "user-create:1:killed (damage)"), " DAMAGE#1\n");
}
END_TEST

START_TEST(passing_requires_a_fault_injected_into_each_request)
{
	ck_assert(!drill_passes(&view));
	add("user-create:1:killed", 0, TRIAL_KILLED, DRILL_SAME)->was_injected = false;
	find(page(PAGE_TEXT), "Drill failed: no faults could be injected");
	add("user-create:2:refuses", 1, TRIAL_REFUSES, DRILL_SAME)->was_injected = false;
	add("user-create:2:killed", 1, TRIAL_KILLED, DRILL_SAME);
	find(page(PAGE_TEXT), "Drill failed: a fault could not be injected into 1 request");
	trials[0].was_injected = true;
	ck_assert(drill_passes(&view));
	drill.n_trials = 0;
	add_guess(DRILL_SAME);
	ck_assert(!drill_passes(&view));
	view.fail_on = DRILL_VERDICTS;
	ck_assert(drill_passes(&view));
}
END_TEST

START_TEST(details_are_truncated_unless_full_output_is_requested)
{
	struct drill_trial *trial = add("user-create:1:refuses", 0, TRIAL_REFUSES, DRILL_STUCK);

	trial->differences.count = ARRAY_LENGTH(differences);
	trial->runs[1].output.text = "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n";
	find(page(PAGE_TEXT), "remaining differences (3)");
	find(page(PAGE_TEXT), "second run ended with these lines:\n\n  | 3\n");
	view.shows_output = true;
	ck_assert_ptr_null(strstr(page(PAGE_TEXT), "remaining differences"));
	find(page(PAGE_TEXT),
	    "The first run printed:\n\n  | first\n\n  The second run printed:\n\n  | 1\n");
}
END_TEST

START_TEST(problem_names_its_guess_and_the_probe_script)
{
	add("user-create:1:killed", 0, TRIAL_KILLED, DRILL_SAME);
	add_guess(DRILL_STUCK);
	find(page(PAGE_TEXT), "guess:TRUSTED_RSA  STUCK#1\n");
	find(page(PAGE_HTML), guess_alternative(GUESS_TRUSTED_RSA));
	find(page(PAGE_HTML), guess_text(GUESS_TRUSTED_RSA));
	find(page(PAGE_MARKDOWN), "share/localhsm/probe");
	ck_assert(drill_passes(&view));
	find(page(PAGE_MARKDOWN), "--fail-on stuck");
	view.fail_on = DRILL_STUCK;
	ck_assert(!drill_passes(&view));
}
END_TEST

START_TEST(report_mentions_skipped_missed_and_timed_out_trials)
{
	add("user-create:1:refuses", 0, TRIAL_REFUSES, DRILL_SAME)->was_injected = false;
	add("user-create:1:killed", 0, TRIAL_KILLED, DRILL_STUCK)->runs[1].timed_out = true;
	drill.n_skipped = 3;
	find(page(PAGE_TEXT), "a sample of 1 of the command's 4 requests.");
	find(page(PAGE_TEXT), "No fault was injected in 1 trial");
	find(page(PAGE_TEXT), " missed ");
	find(page(PAGE_MARKDOWN),
	    "was killed. The second run was stopped because it took more than 20 seconds");
	drill.n_changes = drill.n_trials = drill.n_skipped = 0;
	find(page(PAGE_TEXT), "Drill failed: there was nothing to test.");
}
END_TEST

START_TEST(output_of_a_stopped_run_is_shown_even_if_the_rerun_works)
{
	struct drill_trial *trial = add("user-create:1:refuses", 0, TRIAL_REFUSES, DRILL_STUCK);

	trial->differences.count = 0;
	trial->runs[0].timed_out = true;
	trial->runs[1].status = 0;
	find(page(PAGE_TEXT), "The first run printed:\n\n  | first\n");
}
END_TEST

START_TEST(user_text_is_escaped_in_every_format)
{
	add_each_verdict();
	trials[0].runs[1].output.text = "```\n</pre><b>\033[2J\n";
	ck_assert_ptr_null(strstr(page(PAGE_HTML), "<b>"));
	ck_assert_ptr_null(strstr(page(PAGE_HTML), "<alice>"));
	find(page(PAGE_HTML), "<td><mark class=\"bad\">silent</mark> ");
	find(page(PAGE_MARKDOWN), "| user-create:2 `` <b>\\|`\\u{1b}[2J");
	find(page(PAGE_MARKDOWN), "The user `<alice>`");
	find(page(PAGE_MARKDOWN), "``````text\n```\n</pre><b>\\u{1b}[2J\n``````");
	find(page(PAGE_TEXT), "  | ```\n  | </pre><b>\\u{1b}[2J");
}
END_TEST

START_TEST(text_has_one_headline_which_is_at_the_end_with_the_problems)
{
	static const char end[] =
	    "\nDrill failed: the command produced a wrong result in 3 of 7 trials.\n"
	    "  Command: sh 'my script.sh'\n"
	    "  Problem 1: The command destroys the only copy of a key.\n"
	    "  Problem 2: The command's change isn't applied to every HSM.\n"
	    "  Problem 3: The command can't resume after a failure.";

	add_each_verdict();
	ck_assert_uint_le(strlen(find(page(PAGE_TEXT), end)), sizeof(end));
	ck_assert_uint_le(strlen(find(page(PAGE_TEXT), "Drill failed")), sizeof(end));
}
END_TEST

START_TEST(pass_has_its_caveats_below_the_banner_and_no_legend_of_faults)
{
	add("user-create:1:killed", 0, TRIAL_KILLED, DRILL_SAME);
	find(find(find(find(page(PAGE_HTML), "Drill passed"), "</div>"),
		 "1970-01-02 00:00 UTC, localhsm 1.2.3"),
	    "The drill never tests connecting");
	ck_assert_ptr_null(strstr(page(PAGE_TEXT), "is killed right after"));
}
END_TEST

START_TEST(json_has_each_trial_with_its_cause)
{
	struct json_writer writer;
	const struct json *list;
	struct json *data;

	add("user-create:1:lost-write", 0, TRIAL_LOST_WRITE, DRILL_SILENT);
	add_guess(DRILL_SAME);
	json_writer_init_tree(&writer);
	json_write_object(&writer, NULL);
	drill_write_json(&writer, &view);
	json_write_end(&writer);
	data = json_writer_take(&writer);
	list = json_member(data, "trials");
	json_print(json_at(list, 0), 0, &out);
	ck_assert_str_eq(bytes_text(&out),
	    "{\"trial\":\"user-create:1:lost-write\",\"verdict\":\"silent\","
	    "\"fault\":\"lost-write\","
	    "\"change\":{\"kind\":\"user-create\",\"ordinal\":1,\"subject\":\"alice\"},"
	    "\"fault-met\":true,\"command\":\"cloudhsm-cli user create --username alice\","
	    "\"runs\":[{\"status\":0,\"timed-out\":false,\"output\":\"first\\n\"}],"
	    "\"steps\":[{\"run\":1,\"command\":\"cloudhsm-cli user create --username alice\","
	    "\"fault\":true}],"
	    "\"differences\":[{\"kind\":\"inconsistent\",\"subject\":\"the user <alice>\","
	    "\"detail\":\"is on 2 of 3 HSMs\"}],"
	    "\"repeat\":\"localhsm drill --only user-create:1:lost-write -- sh 'my script.sh'\"}");
	ck_assert_str_eq(json_text(json_at(list, 1), "guess"), "TRUSTED_RSA");
	ck_assert_ptr_null(json_member(json_at(list, 1), "fault"));
	ck_assert_str_eq(json_text(data, "summary"),
	    "Drill failed: the command produced a wrong result in 1 of 2 trials.");
	ck_assert_int_eq((int)json_number(json_member(json_member(data, "counts"), "silent")), 1);
	json_free(data);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("drill-output");
	TCase *tests = tcase_create("drill-output");

	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_test(tests, grid_fits_80_columns_and_needs_no_color);
	tcase_add_test(tests, problems_are_grouped_by_cause_and_sorted_by_severity);
	tcase_add_test(tests, every_format_numbers_the_problems_alike_and_links_to_them);
	tcase_add_test(tests, faults_that_duplicate_the_same_key_are_one_problem);
	tcase_add_test(tests, guess_is_blamed_only_if_it_makes_a_trial_worse);
	tcase_add_test(tests, stuck_trial_fails_the_drill_only_on_damage_or_a_hang);
	tcase_add_test(tests, passing_requires_a_fault_injected_into_each_request);
	tcase_add_test(tests, details_are_truncated_unless_full_output_is_requested);
	tcase_add_test(tests, problem_names_its_guess_and_the_probe_script);
	tcase_add_test(tests, report_mentions_skipped_missed_and_timed_out_trials);
	tcase_add_test(tests, output_of_a_stopped_run_is_shown_even_if_the_rerun_works);
	tcase_add_test(tests, user_text_is_escaped_in_every_format);
	tcase_add_test(tests, text_has_one_headline_which_is_at_the_end_with_the_problems);
	tcase_add_test(tests, pass_has_its_caveats_below_the_banner_and_no_legend_of_faults);
	tcase_add_test(tests, json_has_each_trial_with_its_cause);
	suite_add_tcase(suite, tests);
	return unit_run(suite);
}
