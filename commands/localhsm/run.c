/* run: a command that finds the simulation in place of AWS. */
#include "commands/localhsm/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/guess.h"
#include "cli/args.h"
#include "cli/interrupt.h"
#include "commands/localhsm/app.h"
#include "commands/localhsm/environment.h"
#include "commands/localhsm/run-estate.h"
#include "lab/apply.h"
#include "lab/child.h"
#include "lab/network-guard.h"
#include "lab/run.h"
#include "lab/workspace.h"
#include "localhsm/host-places.h"
#include "localhsm/server.h"

#include <stdlib.h>
#include <string.h>

#define WAIT_MS 250

enum option { OPT_COMMAND, OPT_FRESH, OPT_APPLY, OPT_SNAPSHOT, OPT_STRICT, OPT_NETWORK, OPT_GUESS };

static const struct option_choice guesses[] = {
#define LEFT_OUT(name, text)
#define CHOICE(name, text, other) {name, "The guess: " text ". The other answer: " other},
#define AREA(name, page, title)
#define RECORDED(name, area, ...) GUESS_BY_TEXTS(LEFT_OUT, CHOICE, __VA_ARGS__)(#name, __VA_ARGS__)
#define STANDING RECORDED
#include "base/guesses.def"
};

static const struct option_spec options[] = {
    [OPT_COMMAND] = {.type = OPTION_LIST,
	.metavar = "COMMAND",
	.flags = OPTION_POSITIONAL | OPTION_REST | OPTION_REQUIRED,
	.help = "The program to run, and its arguments"},
    [OPT_FRESH] = {.name = "fresh",
	.type = OPTION_FLAG,
	.help = "Use an empty estate that is removed afterwards"},
    [OPT_APPLY] = {.name = "apply",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.help = "Create what this JSON file declares first; - reads all of standard input. Implies "
		"--fresh"},
    [OPT_SNAPSHOT] = {.name = "snapshot",
	.type = OPTION_PATH,
	.metavar = "FILE",
	.help = "Begin with the estate of this snapshot. Implies --fresh"},
    [OPT_STRICT] = {.name = "strict",
	.type = OPTION_FLAG,
	.help = "Refuse what only localhsm accepts, as after set strict on. Implies --fresh, so "
		"the estate is empty without --apply or --snapshot"},
    [OPT_NETWORK] = {.name = "network",
	.type = OPTION_FLAG,
	.help = "Let the command use the network"},
    [OPT_GUESS] = {.name = "guess",
	CHOICES(guesses),
	.metavar = "NAME",
	.flags = OPTION_ANY_CASE,
	.help = "Answer this guess about AWS the other way. The name may have hyphens for its "
		"underscores"},
};

static const struct example examples[] = {
    {"Show the environment that a command gets", "run --network -- env"},
    {"Run a command on a throw-away estate, and keep the network",
	"run --network --apply estate.json -- localhsm status"},
};

struct run {
	struct command_context *context;
	const struct args *args;
	struct fresh_contents contents;
	struct bytes places; /* of the user, if the estate is temporary */
	struct scratch scratch;
	struct child child;
};

/* The name of the option does not say that. */
static void warn_of_empty_estate(const struct run *run)
{
	if (run->contents.is_strict && !run->contents.plan && !run->contents.snapshot &&
	    !args_has(run->args, OPT_FRESH))
		context_warn(run->context,
		    "--strict gives the command an empty estate, not yours. Fill it with --apply "
		    "FILE, or run 'localhsm snapshot save FILE' and add --snapshot FILE. --fresh "
		    "turns this warning off");
}

static bool is_temporary(const struct run *run)
{
	return args_has(run->args, OPT_FRESH) || run->contents.plan_path ||
	       run->contents.snapshot || run->contents.is_strict;
}

static int prepare_estate(struct run *run, struct error *err)
{
	struct app *app = run->context->app;
	int rc;

	warn_of_empty_estate(run);
	if (is_temporary(run))
		rc = run_make_estate(run->context, &run->scratch, &run->contents, err);
	else
		rc = run_use_estate(&app->host, args_has(run->args, OPT_NETWORK), err);
	/* The endpoint opens the estate when it is called, and no lock is held until then. */
	host_reset(&app->host);
	return rc;
}

/* For the command, and for the endpoint in this process. */
static int choose_guess(const char *name, struct error *err)
{
	if (!name)
		return 0;
	guess_choose((enum guess_id)guess_find_line(name, strlen(name)));
	return environment_set(GUESS_VARIABLE, name, err);
}

static int prepare(struct run *run, struct error *err)
{
	struct app *app = run->context->app;
	int rc = app_export_password(app, err);

	if (rc == 0 && run->contents.plan_path)
		rc = lab_plan_read(run->contents.plan_path, getenv, &run->contents.plan, err);
	if (rc != 0)
		return rc;
	/* Until here Ctrl-C ends the process at once: there is nothing to remove. */
	interrupt_hold(&app->host.ports);
	app->host.ports.progress = NULL;
	rc = workspace_make(&run->scratch, getenv, err);
	if (rc == 0 && is_temporary(run))
		rc = host_list_places(&app->host, &run->places, err);
	if (rc == 0)
		rc = prepare_estate(run, err);
	child_block_signals();
	if (rc == 0)
		rc = ports_check_interrupt(&app->host.ports, err);
	if (rc == 0)
		rc = environment_put_programs_first(&run->scratch, err);
	if (rc == 0)
		rc = environment_set("LOCALHSM_RUN", "1", err);
	if (rc == 0)
		rc = choose_guess(args_text(run->args, OPT_GUESS), err);
	if (rc == 0)
		rc = network_guard(
		    args_has(run->args, OPT_NETWORK) ? NETWORK_KEPT : NETWORK_OPTIONAL, app_warn,
		    run->context, err);
	if (rc == 0)
		rc = run_hide_places(&run->scratch, is_temporary(run) ? &run->places : NULL, err);
	return rc;
}

/* An empty variable is no region, and a profile that does not exist has no settings. */
static int read_settings(
    struct command_context *context, struct aws_settings *settings, struct error *err)
{
	static const char *const region_variables[] = {"AWS_REGION", "AWS_DEFAULT_REGION"};
	struct error ignored = ERROR_INIT;
	int rc;

	for (size_t i = 0; i < ARRAY_LENGTH(region_variables); i++) {
		const char *value = getenv(region_variables[i]);

		if (value && value[0] == '\0')
			(void)unsetenv(region_variables[i]);
	}
	rc = aws_settings_read(NULL, settings, &ignored);
	if (rc == ERR_AWS_PROFILE) {
		error_prefix(&ignored, "The command runs with your default AWS profile");
		context_warn(context, ignored.text);
		rc = aws_settings_read("default", settings, &ignored);
	}
	if (rc == 0)
		return 0;
	error_prefix(&ignored, "The command runs without the settings of your AWS profiles");
	context_warn(context, ignored.text);
	return aws_settings_set_region(settings, aws_region_of_environment(), err);
}

static int redirect_aws(const struct run *run, uint16_t port, struct error *err)
{
	struct aws_settings settings = {.region = NULL};
	int rc = read_settings(run->context, &settings, err);
	const struct run_redirection request = {port, args_has(run->args, OPT_NETWORK),
	    settings.region, settings.output, aws_settings_each_line};

	if (rc == 0)
		rc = run_redirect_aws(&environment_variables, &run->scratch, &request, err);
	aws_settings_done(&settings);
	return rc;
}

/* The endpoint runs in threads of this process, so it cannot outlive it. */
static int serve_command(struct run *run, struct error *err)
{
	struct app *app = run->context->app;
	const char *others =
	    args_has(run->args, OPT_NETWORK) ? run_users_endpoint(&environment_variables) : NULL;
	char *ec2_url = others ? strdup(others) : NULL; /* the variable is about to change */
	const struct server_access access = {.ec2_url = ec2_url};
	struct server_addresses addresses = {.count = 0};
	struct server *server = NULL;
	size_t count;
	const char *const *words = args_list(run->args, OPT_COMMAND, &count);
	int rc = others && !ec2_url ? error_raise(err, ERR_MEMORY)
				    : server_addresses_add(&addresses, "localhost", 0, err);

	if (rc == 0)
		rc = server_start(&app->host, &addresses, &access, &server, err);
	if (rc == 0)
		rc = redirect_aws(run, addresses.items[0].port, err);
	if (rc == 0)
		rc = child_start(&run->child, words, count, &app->inheritance, err);
	while (rc == 0 && !child_wait(&run->child, WAIT_MS))
		continue;
	server_stop(server);
	free(ec2_url);
	return rc;
}

/* Not as an answer: standard output belongs to the command. */
static void show_failure(struct command_context *context, const struct error *failure)
{
	context_say(context, "localhsm run", failure->text);
	context_advise(context, failure);
}

static int run_command(struct command_context *context, const struct args *args,
    struct reply *reply UNUSED, struct error *err UNUSED)
{
	struct app *app = context->app;
	struct error failure = ERROR_INIT;
	struct run run = {
	    .context = context,
	    .args = args,
	    .contents = {.snapshot = args_text(args, OPT_SNAPSHOT),
		.plan_path = args_text(args, OPT_APPLY),
		.is_strict = args_has(args, OPT_STRICT)},
	    .child.status = STATUS_RUN_FAILED,
	};
	int rc = prepare(&run, &failure);

	lab_plan_free(run.contents.plan);
	bytes_done(&run.places);
	if (rc == 0)
		rc = serve_command(&run, &failure);
	if (rc != 0)
		show_failure(context, &failure);
	if (rc != 0 && interrupt_signal() != 0)
		child_set_signal(&run.child, interrupt_signal());
	host_close(&app->host);
	if (workspace_remove(&run.scratch, &failure) != 0)
		context_warn(context, failure.text);
	child_raise_signal(&run.child);
	app->exit_status = run.child.status;
	return 0;
}

const struct command command_run = {
    .path = "run",
    .summary = "Run a command against the simulation, cut off from AWS",
    .description =
	"Starts the endpoint of localhsm serve on a free port, runs the command, and stops the "
	"endpoint. Write -- before the command. No shell reads its words, and the journal does not "
	"keep them.\n\n"
	"The command finds the programs of localhsm first on PATH. AWS CLI and the SDKs call the "
	"endpoint, with dummy credentials: yours are hidden. Profiles keep their names, regions "
	"and output formats. LOCALHSM_RUN is 1, and AWS_ENDPOINT_URL has the address. With "
	"--network, your own AWS_ENDPOINT_URL stays, for the services that are not simulated.\n\n"
	"The command runs in a network namespace that has only its own loopback interface. If the "
	"system does not allow that, a warning says so, and the command runs with the network. "
	"Unless you are root, sudo does not work in the namespace. This guards against mistakes, "
	"not against hostile code: the command can read your files.\n\n"
	"The command uses your estate, which is created if it does not exist. With --fresh, "
	"--apply, --snapshot or --strict it gets a temporary estate and client host instead, with "
	"fast password checks. Yours are then hidden, also from programs that clear their "
	"environment: see localhsm-environment(7). A snapshot is loaded before a file is applied. "
	"A shared estate "
	"needs --network, unless its database is reached by a Unix socket.\n\n"
	"Where the behaviour of AWS is not known, localhsm guesses. With --guess, the programs, "
	"the "
	"libraries and the endpoint act on another plausible answer to one guess, and the "
	"client's log says so. LOCALHSM_GUESS has its name. localhsm's own commands do not "
	"change.\n\n"
	"Signals are passed on to the command, and the exit status is the command's. It is 125 if "
	"run itself fails, 126 if the command cannot be executed, and 127 if it is not found.",
    .options = options,
    .n_options = ARRAY_LENGTH(options),
    .examples = examples,
    .n_examples = ARRAY_LENGTH(examples),
    .style = ANSWER_SILENT,
    .flags = COMMAND_PRIVATE,
    .run = run_command,
};
