/*
 * Implements 'localhsm parity', which compares the simulator with real CloudHSM. It runs a test
 * script (scripts/probe) on a temporary simulated cluster, and compares the output with that
 * script's recorded output from a real cluster.
 */
#include "lab/parity.h"

#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/sandbox.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/environment.h"
#include "commands/localhsm/output.h"
#include "commands/localhsm/run-estate.h"
#include "json/json.h"
#include "lab/network-guard.h"
#include "lab/verdict.h"
#include "lab/workspace.h"
#include "localhsm/journal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define WAIT_MS 250
#define LOG_MAX (1 << 20)

static const char probe_sh[] = {
#embed "../../scripts/probe" suffix(, )
    '\0'};
static const char parity_sh[] = {
#embed "parity.sh" suffix(, )
    '\0'};

enum option { OPT_FILE, OPT_OUTPUT, OPT_SAVE };

static const struct option_choice formats[] = {FORMATS_PAGE};

static const struct option_spec options[] = {
    [OPT_FILE] = {.type = OPTION_PATH,
	.metavar = "FILE",
	.flags = OPTION_POSITIONAL | OPTION_REQUIRED,
	.help = "The file that localhsm's probe script created when you ran it on a real cluster"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
    [OPT_SAVE] = SAVE_OPTION(".html or .md"),
};

static const struct reply_node text_node = {"", REPLY_STRING};

static const struct reply_node finding_fields[] = {{"topic", REPLY_STRING}, {"text", REPLY_STRING},
    {"steps", REPLY_NUMBER}, {"step", REPLY_STRING}, OPTIONAL_STRING("here"),
    {"there", REPLY_STRING}};
static const struct reply_node finding_node = OBJECT_NODE("", finding_fields);

static const struct reply_node guess_fields[] = {{"name", REPLY_STRING}, {"kind", REPLY_STRING},
    {"text", REPLY_STRING}, LIST_NODE("steps", &text_node), {"result", REPLY_STRING},
    OPTIONAL_STRING("line")};
static const struct reply_node guess_node = OBJECT_NODE("", guess_fields);

static const struct reply_node difference_fields[] = {
    {"path", REPLY_STRING}, OPTIONAL_STRING("here"), OPTIONAL_STRING("there")};
static const struct reply_node difference_node = OBJECT_NODE("", difference_fields);

static const struct reply_node step_fields[] = {{"step", REPLY_STRING}, {"verdict", REPLY_STRING},
    OPTIONAL_STRING("reason"), OPTIONAL_STRING("here"), OPTIONAL_STRING("there"),
    {"differences", REPLY_ARRAY, REPLY_OPTIONAL, &difference_node, 1},
    LIST_NODE("leniencies", &text_node)};
static const struct reply_node step_node = OBJECT_NODE("", step_fields);

static const struct reply_node members[] = {VERDICT_FIELDS, {"self-check", REPLY_BOOL},
    {"date", REPLY_STRING}, {"client", REPLY_STRING}, {"probe", REPLY_STRING},
    {"hsm-type", REPLY_STRING}, {"mode", REPLY_STRING}, {"level", REPLY_NUMBER},
    {"hsms", REPLY_NUMBER}, {"compared", REPLY_NUMBER}, {"same-outcome", REPLY_NUMBER},
    {"same-answer", REPLY_NUMBER}, LIST_NODE("notes", &text_node),
    LIST_NODE("findings", &finding_node), LIST_NODE("guesses", &guess_node),
    LIST_NODE("steps", &step_node)};
static const struct reply_node answer = OBJECT_NODE("", members);

static int check_programs(struct error *err)
{
	static const char *const names[] = {"bash", "jq", "openssl"};
	char found[PATH_MAX];

	for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
		if (!path_search(getenv("PATH"), names[i], found))
			return error_raisef(err, ERR_RUN,
			    "The probe script requires %s, which isn't on your PATH. Install it "
			    "and try again",
			    names[i]);
	}
	return 0;
}

static int write_script(
    const struct scratch *scratch, const char *name, const char *script, struct error *err)
{
	struct bytes text = BYTES_INIT;

	bytes_append_text(&text, script);
	return workspace_write(scratch, name, &text, S_IRUSR, err);
}

static int prepare(struct command_context *context, struct scratch *scratch, struct error *err)
{
	/*
	 * The environment variables to remove before running the test script that compares localhsm
	 * with a real cluster. The user's credentials and settings must not affect the results.
	 */
	static const char *const settings[] = {"CLOUDHSM_*", "DESTINATION_CLOUDHSM_*", "AWS_*",
	    "PROBE_*", "LOCALHSM_TRIAL*", "LOCALHSM_GUESS*", "LOCALHSM_DATABASE", "BASH_ENV",
	    "BASH_FUNC_*", "SHELLOPTS", "BASHOPTS"};
	struct app *app = context->app;
	int rc = environment_remove(settings, ARRAY_LENGTH(settings), err);

	if (rc == 0)
		rc = workspace_make(scratch, getenv, err);
	if (rc == 0)
		rc = run_make_estate(context, scratch, &(struct fresh_contents){.plan = NULL}, err);
	host_reset(&app->host);
	if (rc == 0)
		rc = environment_put_programs_first(scratch, err);
	if (rc == 0)
		rc = write_script(scratch, "probe", probe_sh, err);
	if (rc == 0)
		rc = write_script(scratch, "parity.sh", parity_sh, err);
	return rc == 0 ? network_guard(NETWORK_QUIET, app_warn, context, err) : rc;
}

static int raise_probe_error(const struct scratch *scratch, int status, struct error *err)
{
	struct bytes log = BYTES_INIT;
	const char *last = "";
	char path[PATH_MAX];

	if (file_read_regular(workspace_path(scratch, "log", path), LOG_MAX, &log, err) == 0 &&
	    log.len > 0) {
		log.data[log.len - 1] = '\0';
		last = strrchr(bytes_text(&log), '\n');
		last = last ? last + 1 : bytes_text(&log);
	}
	error_raisef(err, ERR_RUN,
	    "Can't rerun the recorded commands on a temporary localhsm cluster.%s The probe script "
	    "exited with status %d. Its last message was: %s",
	    sandbox_state() == SANDBOX_NONE
		? ""
		: " Run 'localhsm parity' outside 'localhsm run' and 'localhsm drill', "
		  "because it creates its own temporary estate.",
	    status, last);
	bytes_done(&log);
	return ERR_RUN;
}

/*
 * Runs the compatibility test (scripts/probe) on a temporary simulated cluster. 'header' describes
 * the real cluster that the same test was run on earlier. The header comes from an untrusted file,
 * so only validated numbers and keywords are passed to the test.
 */
static int run_probe(
    struct app *app, const struct scratch *scratch, const struct json *header, struct error *err)
{
	const struct json *check = json_member(header, "availability-check");
	char script[PATH_MAX], hsms[sizeof("4294967295")];
	const char *const words[] = {"bash", workspace_path(scratch, "parity.sh", script),
	    scratch->path, json_text(header, "hsm-type"), json_text(header, "mode"), hsms,
	    json_type_of(check) == JSON_NULL || json_bool(check) ? "true" : "false",
	    json_number(json_member(header, "level")) == 1 ? "1" : "2",
	    json_bool(json_member(header, "wait")) ? "true" : "false"};
	struct child child = {.exit_request = 0};
	int rc;

	(void)snprintf(
	    hsms, sizeof(hsms), "%u", (unsigned)json_number(json_member(header, "hsms")));
	child_block_signals();
	rc = ports_check_interrupt(&app->host.ports, err);
	if (rc == 0)
		rc = child_start(&child, words, ARRAY_LENGTH(words), &app->inheritance, err);
	while (rc == 0 && !child_wait(&child, WAIT_MS))
		continue;
	(void)sigprocmask(SIG_SETMASK, &app->inheritance.blocked, NULL);
	/*
	 * If a signal interrupted the child process, raise the same signal here, so that this
	 * process also cleans up and exits.
	 */
	if (child.exit_request != 0)
		(void)raise(child.exit_request);
	return rc == 0 && child.status != 0 ? raise_probe_error(scratch, child.status, err) : rc;
}

static int compare(struct app *app, const struct scratch *scratch, const struct recording *recorded,
    struct json **report, struct error *err)
{
	struct journal_report journal = JOURNAL_REPORT_INIT;
	struct recording local;
	char path[PATH_MAX];
	int rc = recording_read(workspace_path(scratch, "recording.jsonl", path), &local, err);

	if (rc == 0)
		rc = host_open_estate(&app->host, false, err);
	if (rc == 0)
		rc = estate_journal_read(app->host.estate, 0, &journal, err);
	if (rc == 0)
		rc = parity_compare(&local, &journal, recorded, report, err);
	journal_report_done(&journal);
	recording_done(&local);
	return rc;
}

static int replay_and_compare(struct command_context *context, const struct recording *recorded,
    struct json **report, struct error *err)
{
	struct app *app = context->app;
	struct error failure = ERROR_INIT;
	struct scratch scratch = {.path = NULL};
	int rc;

	/* From here on, defer Ctrl-C so that the temporary directory can be removed. */
	interrupt_hold(&app->host.ports);
	rc = prepare(context, &scratch, err);
	if (rc == 0)
		rc = run_probe(app, &scratch, recorded->header, err);
	if (rc == 0)
		rc = compare(app, &scratch, recorded, report, err);
	host_close(&app->host);
	if (workspace_remove(&scratch, &failure) != 0)
		context_warn(context, failure.text);
	return interrupt_signal() != 0 ? error_raise(err, ERR_INTERRUPTED) : rc;
}

static void show(struct command_context *context, const struct json *report,
    const struct args *args, struct reply *reply)
{
	struct output output = output_begin(args, reply);

	do {
		if (output.format == OUTPUT_JSON)
			parity_write_json(reply_members(reply), report);
		else
			parity_write_page(&output.text, report, output.medium);
	} while (output_next(&output, context));
	output_end(&output, reply);
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct recording recorded;
	struct json *report = NULL;
	int rc = recording_read(args_text(args, OPT_FILE), &recorded, err);

	if (rc == 0)
		rc = check_programs(err);
	if (rc == 0)
		rc = replay_and_compare(context, &recorded, &report, err);
	if (rc == 0) {
		context_set_status(context, json_bool(json_member(report, "passed")) ? 0 : 1);
		show(context, report, args, reply);
	}
	json_free(report);
	recording_done(&recorded);
	return rc;
}

const struct command command_parity = {
    .path = "parity",
    .summary = "Show where localhsm differs from a real cluster",
    .description =
	"Shows where localhsm behaves differently from a real CloudHSM cluster. First, run the "
	"probe script (share/localhsm/probe in the installation directory) on one of your client "
	"hosts. The script runs a series of cloudhsm-cli commands, called steps, and records "
	"their output. For details, see localhsm-probe(7).\n\n"
	"'localhsm parity' runs the same steps on a temporary localhsm cluster, and compares the "
	"results. The temporary cluster has the same HSM type, FIPS mode, and number of HSMs as "
	"the real cluster. 'localhsm parity' requires bash, jq, and openssl. It doesn't use the "
	"network or your existing localhsm clusters. For safety, 'localhsm parity' runs its own "
	"copy of the probe script, and never executes anything from the input file.\n\n"
	"The exit status is 1 if any step succeeded on one cluster and failed on the other.",
    .details =
	"The report groups the steps by the type of difference. In JSON output, the 'verdict' "
	"field contains each step's result. The possible values are listed below.\n\n"
	"- same: Both clusters produced equivalent output.\n- wording: The step failed on both "
	"clusters, with different error messages.\n- fields: The step succeeded on both clusters, "
	"with different output fields or values.\n- too strict: The step failed in localhsm, but "
	"succeeded on the real cluster.\n- lenient: The step succeeded in localhsm, but failed on "
	"the real cluster.\n- not compared: The step couldn't be compared, for example because it "
	"timed out.\n\n"
	"The report shows which of localhsm's guesses about undocumented AWS behavior the real "
	"cluster confirmed, which it refuted, and which are still unconfirmed.\n\n"
	"If you run the probe script against localhsm instead of a real cluster, the report is "
	"labeled as a self-check. The results of a self-check don't show how AWS behaves.",
    OPTIONS(options),
    EXAMPLES({
	{"Compare localhsm with responses that were recorded on a real cluster",
	    "parity recording.jsonl"},
	{"Format the differences as Markdown for a bug report",
	    "parity recording.jsonl --output markdown"},
    }),
    .reply = &answer,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .progress = "Running the test commands on a temporary cluster",
    .run = run,
};
