/* drill: which faults and which guesses break a command. */
#include "lab/drill.h"

#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/files.h"
#include "base/quoted.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "cli/reply.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/lab-time.h"
#include "commands/localhsm/output.h"
#include "commands/localhsm/run-estate.h"
#include "lab/apply.h"
#include "lab/movement.h"
#include "lab/network-guard.h"
#include "lab/workspace.h"
#include "localhsm/config.h"
#include "localhsm/host-places.h"
#include "localhsm/journal.h"
#include "localhsm/snapshot.h"

#include <errno.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define JOBS_MAX 256
#define COPY_MEGABYTES 100

enum option {
	OPT_COMMAND,
	OPT_SNAPSHOT,
	OPT_APPLY,
	OPT_JOBS,
	OPT_ALL,
	OPT_ONLY,
	OPT_FAIL_ON,
	OPT_FAIL_FAST,
	OPT_TIMEOUT,
	OPT_MAX_COPY,
	OPT_OUTPUT,
};

/* From DRILL_RECOVERED to DRILL_VERDICTS. */
static const struct option_choice verdicts[] = {
    {"recovered", "Also if a run failed, and the second run repaired it"},
    {"stuck", "Also if the command failed twice without harm"},
    {"silent", "If the status was 0 and the end differs, or after harm or a run without end"},
    {"lost", "Only if key material is lost"},
    {"never", "Only report"},
};

static const struct option_choice formats[] = {FORMATS_PAGE, FORMAT_JUNIT};

static const struct option_spec options[] = {
    [OPT_COMMAND] = {.type = OPTION_LIST,
	.metavar = "COMMAND",
	.flags = OPTION_POSITIONAL | OPTION_REST | OPTION_REQUIRED,
	.help = "The program to drill, and its arguments"},
    [OPT_SNAPSHOT] = {.name = "snapshot",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.help = "Begin with the estate of this snapshot, and not with a copy of yours"},
    [OPT_APPLY] = {.name = "apply",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.help = "Begin with what this JSON file declares, in an empty estate or after --snapshot"},
    [OPT_JOBS] = {.name = "jobs",
	.type = OPTION_U64,
	.metavar = "N",
	.min = 1,
	.max = JOBS_MAX,
	.default_text = "the number of processors",
	.help = "How many trials run at the same time"},
    [OPT_ALL] = {.name = "all",
	.type = OPTION_FLAG,
	.help =
	    "Try each change and read, and not only the first, a middle and the last of each kind"},
    [OPT_ONLY] = {.name = "only",
	.type = OPTION_STRING,
	.metavar = "TRIAL",
	.flags = OPTION_NOT_EMPTY,
	.help = "Run only the trial of this name, and show the command's output. Separate several "
		"names by commas"},
    [OPT_FAIL_ON] = {.name = "fail-on",
	CHOICES(verdicts),
	.metavar = "VERDICT",
	.default_text = "silent",
	.help = "The mildest verdict that makes the exit status 1"},
    [OPT_FAIL_FAST] = {.name = "fail-fast",
	.type = OPTION_FLAG,
	.help = "Stop at the first trial that makes the exit status 1"},
    [OPT_TIMEOUT] = {.name = "timeout",
	.type = OPTION_STRING,
	.metavar = "SPAN",
	.default_text =
	    "10m for a clean run; for a trial, 10s more than ten times the clean run's, "
	    "plus its longest sleep of up to a minute",
	.help = "End a run after this time, like 90s or 10m. A bare number counts seconds"},
    [OPT_MAX_COPY] = {.name = "max-copy",
	.type = OPTION_U64,
	.metavar = "MB",
	.min = 1,
	.max = 1000000,
	.default_text = "100",
	.help = "Refuse a current directory that is larger. Each trial gets a copy of it"},
    [OPT_OUTPUT] = OUTPUT_OPTION(formats),
};

static const struct example examples[] = {
    {"Drill one call on a copy of your estate, and fail only if key material is lost",
	"drill --fail-on lost -- localhsm kms create-key"},
    {"Repeat one trial, and show the command's output",
	"drill --only CreateKey:1:throttled --output text -- localhsm kms create-key"},
};

/* *seconds stays as it is without the option. */
static int read_timeout(const struct args *args, unsigned *seconds, struct error *err)
{
	const char *text = args_text(args, OPT_TIMEOUT);

	return text ? lab_timeout_read(text, seconds, err) : 0;
}

static int check(const struct args *args, struct error *err)
{
	unsigned seconds;

	return read_timeout(args, &seconds, err);
}

/* The client host that cloudhsm-cli finds, with the CA file that it borrows from the prefix. */
static int copy_own_client(struct host *host, const struct scratch *scratch, struct error *err)
{
	const struct home *home = &host->home;
	char path[PATH_MAX];
	char *shared = home->prefix ? path_join(home->prefix, CONFIG_CA_FILE) : NULL;
	struct bytes text = BYTES_INIT;
	int rc =
	    drill_copy_client(home->client, home_is_own(home), scratch->path, &host->ports, err);

	(void)workspace_path(scratch, TRIAL_ESTATE "/client/" CONFIG_CA_FILE, path);
	if (rc == 0 && shared && home_is_own(home) && file_exists_in(home->client, "etc") &&
	    !file_exists(path) && file_read_regular(shared, CONFIG_CA_FILE_MAX, &text, NULL) == 0)
		rc = file_write(path, text.data, text.len, 0600, NULL, err);
	bytes_done(&text);
	free(shared);
	return rc;
}

/* start stays as it is if the user has no estate. */
static int save_own_estate(struct app *app, const struct scratch *scratch, char buffer[PATH_MAX],
    struct fresh_contents *start, struct error *err)
{
	int rc = host_open_estate(&app->host, false, err);

	if (rc == 0) {
		start->snapshot = workspace_path(scratch, "snapshot", buffer);
		start->has_users_client = true;
		rc = snapshot_save(app->host.estate, start->snapshot, false, NULL, err);
	}
	if (rc == 0)
		rc = copy_own_client(&app->host, scratch, err);
	host_close(&app->host);
	if (rc != ERR_ESTATE_MISSING)
		return rc;
	error_clear(err);
	return 0;
}

static void begin_no_change(struct trial_change *change)
{
	change->fault = TRIAL_NO_FAULT;
}

static void end_no_change(const struct trial_change *change UNUSED, bool is_made UNUSED)
{
}

/* The estate from which every run begins: strict, and with a new journal. */
static int make_start(struct command_context *context, const struct scratch *scratch,
    struct fresh_contents *contents, struct error *err)
{
	/* With this port, declared keys are listed in the same order in each drill. */
	static const struct trial_port no_faults = {begin_no_change, end_no_change};
	struct app *app = context->app;
	struct fresh_contents start = *contents;
	char path[PATH_MAX];
	int rc = 0;

	if (!start.snapshot && !start.plan)
		rc = save_own_estate(app, scratch, path, &start, err);
	app->host.ports.trial = &no_faults;
	if (rc == 0)
		rc = run_make_estate(context, scratch, &start, err);
	if (rc == 0)
		rc = estate_journal_stop(app->host.estate, err);
	if (rc == 0)
		rc = estate_journal_start(app->host.estate, movement_begin, err);
	host_close(&app->host);
	return rc;
}

static unsigned count_processors(void)
{
	cpu_set_t set;
	const int count = sched_getaffinity(0, sizeof(set), &set) == 0 ? CPU_COUNT(&set) : 1;

	return count > JOBS_MAX ? JOBS_MAX : (unsigned)count;
}

static void say_lines(struct command_context *context, const struct bytes *lines)
{
	char *rest = (char *)lines->data;

	for (const char *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (line[0] != '\0')
			context_say(context, "drill", line);
	}
}

static enum drill_verdict read_fail_on(const struct args *args)
{
	const int choice = args_choice(args, OPT_FAIL_ON);

	return choice < 0 ? DRILL_SILENT : (enum drill_verdict)(DRILL_RECOVERED + choice);
}

/* A worker sets a variable, and that may free the array that environ points to now. */
static char **copy_environment(void)
{
	size_t count = 0;
	char **copy;

	while (environ && environ[count])
		count++;
	copy = calloc(count + 1, sizeof(*copy));
	for (size_t i = 0; copy && i < count; i++)
		copy[i] = environ[i];
	return copy;
}

static int run_trials(struct command_context *context, const struct args *args,
    const struct scratch *scratch, const struct bytes *places, struct drill *drill,
    struct error *err)
{
	struct app *app = context->app;
	struct bytes explanation = BYTES_INIT;
	char program[PATH_MAX], **variables = copy_environment();
	struct drill_request request = {
	    .program = realpath("/proc/self/exe", program),
	    .workspace = scratch->path,
	    .places = places,
	    .ports = &app->host.ports,
	    .jobs = (unsigned)args_number(args, OPT_JOBS, count_processors()),
	    .tries_all = args_has(args, OPT_ALL),
	    .fails_fast = args_has(args, OPT_FAIL_FAST),
	    .fail_on = read_fail_on(args),
	    .environment = variables,
	    .only = args_text(args, OPT_ONLY),
	    .copy_megabytes = args_number(args, OPT_MAX_COPY, COPY_MEGABYTES),
	};
	int rc;

	request.words = args_list(args, OPT_COMMAND, &request.n_words);
	if (!request.program)
		rc = error_raisef(err, ERR_RUN, "Cannot find localhsm: %s", strerror(errno));
	else if (!variables)
		rc = error_raise(err, ERR_MEMORY);
	else
		rc = read_timeout(args, &request.limit_seconds, err);
	if (rc == 0)
		rc = drill_run(&request, drill, &explanation, err);
	say_lines(context, &explanation);
	bytes_done(&explanation);
	free((void *)variables);
	return rc;
}

/* The options that decide how a trial ends. */
static void quote_command(const struct args *args, struct bytes *before, struct bytes *after)
{
	static const enum option repeated[] = {OPT_SNAPSHOT, OPT_APPLY, OPT_TIMEOUT, OPT_MAX_COPY};
	size_t count;
	const char *const *words = args_list(args, OPT_COMMAND, &count);

	quoted_append_words(before, "localhsm", "drill");
	for (size_t i = 0; i < ARRAY_LENGTH(repeated); i++) {
		if (!args_has(args, repeated[i]))
			continue;
		bytes_append_format(before, " --%s", options[repeated[i]].name);
		quoted_append_words(before, args_text(args, repeated[i]));
	}
	bytes_append_text(after, "--");
	for (size_t i = 0; i < count; i++)
		quoted_append_words(after, words[i]);
}

static int show(struct command_context *context, const struct args *args, const struct drill *drill,
    struct reply *reply, struct error *err)
{
	struct output output = output_begin(args, reply);
	struct bytes before = BYTES_INIT, after = BYTES_INIT;
	struct drill_view view = {
	    .drill = drill,
	    .shows_output = args_has(args, OPT_ONLY),
	    .fail_on = read_fail_on(args),
	};
	int rc = 0;

	quote_command(args, &before, &after);
	view.before_only = bytes_text(&before);
	view.after_only = bytes_text(&after);
	if (bytes_failed(&before) || bytes_failed(&after))
		rc = error_raise(err, ERR_MEMORY);
	else if (output.format == OUTPUT_JSON)
		drill_write_json(reply_members(reply), &view);
	else if (output.format == OUTPUT_JUNIT)
		drill_write_junit(&view, &output.text);
	else
		drill_write_page(&view, output.medium, &output.text);
	output_end(&output, reply);
	if (rc == 0 && !drill_passes(&view))
		context_set_status(context, 1);
	bytes_done(&before);
	bytes_done(&after);
	return rc;
}

static int run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err)
{
	struct app *app = context->app;
	struct fresh_contents contents = {.snapshot = args_text(args, OPT_SNAPSHOT),
	    .plan_path = args_text(args, OPT_APPLY),
	    .is_strict = true};
	struct error failure = ERROR_INIT;
	struct scratch scratch = {NULL};
	struct bytes places = BYTES_INIT;
	struct drill drill = {.n_trials = 0};
	int rc = app_export_password(app, err);

	if (rc == 0 && contents.plan_path)
		rc = lab_plan_read(contents.plan_path, getenv, &contents.plan, err);
	if (rc != 0)
		return rc;
	/* Until here Ctrl-C ends the process at once: there is nothing to remove. */
	interrupt_hold(&app->host.ports);
	rc = workspace_make(&scratch, getenv, err);
	if (rc == 0)
		rc = host_list_places(&app->host, &places, err);
	if (rc == 0)
		rc = make_start(context, &scratch, &contents, err);
	lab_plan_free(contents.plan);
	/* Each run has a namespace of its own inside this one, but its warnings are not shown. */
	if (rc == 0)
		rc = network_guard(NETWORK_DENIED, app_warn, context, err);
	app->host.ports.context = context;
	app->host.ports.progress = app_show_progress;
	if (rc == 0)
		rc = run_trials(context, args, &scratch, &places, &drill, err);
	bytes_done(&places);
	if (workspace_remove(&scratch, &failure) != 0)
		context_warn(context, failure.text);
	if (rc == 0)
		rc = show(context, args, &drill, reply, err);
	drill_done(&drill);
	return rc;
}

static void write_limits(struct bytes *text)
{
	bytes_append_text(text, "Signatures in an HSM, Luna appliances and commands such as "
				"'localhsm up' get no faults.\n\n"
				"The drill does not compare files, output, session keys, logs, "
				"tags, grants, the policies "
				"of KMS keys and backups, automatic backups, or CloudHSM Classic. "
				"It compares new keys by "
				"label, owner and attributes, but not by material or id.\n\n"
				"The command meets each fault itself. On AWS, an SDK that retries "
				"after a lost answer can "
				"also make a key or an HSM twice.");
}

const struct command command_drill = {
    .path = "drill",
    .summary = "Find the faults and guesses that break a script",
    .description =
	"Runs the command many times from one estate, and compares the ends. Write -- before the "
	"command. Each run is in strict mode, on a copy of that estate. It has no way to "
	"AWS, and its own copies of your client host and of the current directory. Files elsewhere "
	"are shared by all runs, and are not restored: see localhsm-environment(7). Standard "
	"input, unless it is a terminal, is read when a run asks for it, and given to every "
	"run.\n\n"
	"Two clean runs come first. They must succeed and end alike, but labels and names may "
	"hold a time or a random part. Then each trial gives one change one fault: an HSM is "
	"away (unreachable), refuses (refuses) or loses the write (lost-write); the answer is "
	"lost (lost-answer); the request is throttled beyond the client's retries (throttled); "
	"or the command is killed just after the change (killed). Calls of the control plane "
	"and of KMS get the last three, and AWS_MAX_ATTEMPTS is 1. A read is throttled, or the "
	"whole cluster or the endpoint is unreachable for it. Reads are logins, lists, "
	"searches, wraps, and the calls that change nothing. Further trials give the other "
	"answer to each guess on which the clean run relied.\n\n"
	"A command that fails is run once more, without the fault. Before that the clock "
	"advances by six hours, so that the service catches up, and all ends are read after "
	"twelve. It also advances by six minutes during a run that makes no change for three "
	"times as long as the clean run took, for scripts that wait for the copy of a key.\n\n"
	"Trials that pass are then repeated, with a suffix to their name. +GUESS gives the "
	"other answer to a guess on which the fault made the command rely; without --all, a "
	"kind with three requests or more has most of these only once. +at-once starts the "
	"second run before the service has caught up, if it had anything to do; after another "
	"failure a third run waits. HSMs and clusters take time only after 'localhsm set lag "
	"realistic'. +rerun gives a read its fault in a run that follows a clean one, if the "
	"command went on after that failure, and if a second clean run changes nothing.\n\n"
	"The verdict is same for status 0 and the clean end; recovered if a later run reached "
	"it; stuck if the last run failed, or one did not end; silent for status 0 and another "
	"end; and lost if key material of the start and of the clean end is in no cluster and "
	"not in KMS, or if the command deletes its keys after fewer wraps than in a clean run, "
	"or with fewer wrapped keys in its files. "
	"A stuck trial is harmed if something is doubled, if something of the start and of the "
	"clean end is gone or locked, or if a password is not kept. A password is kept if it "
	"is in the command's directory, TMPDIR, words, variables or last output. If a clean "
	"run keeps it elsewhere, an admin counts as locked out when the last login of the last "
	"run was refused, and the answer names the user under limits. The drill does not look for "
	"an admin's MFA key.\n\n"
	"The exit status is 1 for silent, lost, harm, and a run without end. It is also 1 if "
	"the command cannot be drilled, if no trial met its fault, or none of those of one "
	"change or kind of read.",
    .section = {"LIMITS", write_limits},
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .reply = &drill_reply,
    .style = ANSWER_CLOUDHSM,
    .is_text = output_is_text,
    .flags = COMMAND_PRIVATE,
    .progress = "Preparing the drill",
    .check = check,
    .run = run,
};
