/* interactive: the session that reads command after command. */
#include "commands/cloudhsm-cli/commands.h"

#include "base/error.h"
#include "base/leniency.h"
#include "cli/args.h"
#include "commands/cloudhsm-cli/app.h"
#include "commands/cloudhsm-cli/options.h"
#include "commands/common/roles.h"

enum option { OPT_CLUSTER_ID, OPT_CONFIG };

static const struct option_spec options[] = {
    [OPT_CLUSTER_ID] =
	{
	    .name = "cluster-id",
	    .type = OPTION_STRING,
	    .help = "Default cluster for the commands of the session. Required if several "
		    "clusters are configured",
	    .flags = OPTION_NOT_EMPTY,
	    .complete = complete_cluster_id,
	},
    [OPT_CONFIG] =
	{
	    .name = "config",
	    .type = OPTION_PATH,
	    .metavar = "CONFIG",
	    .help = "Configuration file for the session. Overrides the default file and "
		    "CLOUDHSM_CONFIG_FILENAME",
	},
};

static int check(const struct args *args, struct error *err)
{
	if (!args_has(args, OPT_CONFIG) || leniency_allows(LENIENCY_CONFIG_OPTION))
		return 0;
	return error_raise(err, ERR_USAGE, "unexpected argument '--config' found");
}

static int run(struct command_context *context, const struct args *args, struct reply *reply UNUSED,
    struct error *err)
{
	return app_begin_session(context->app, args_text(args, OPT_CLUSTER_ID), err);
}

const struct command command_interactive = {
    .path = "interactive",
    .summary = "Start an interactive session",
    .description =
	"Connects to the cluster and runs commands from standard input. The session continues "
	"until you enter 'quit' or 'exit', or until the input ends. Enter 'help' to list the "
	"commands, or 'help <COMMAND>' to learn about one. A failed command doesn't end the "
	"session. The session exits with status 0 even if some commands failed.\n\n"
	"On a terminal, you can edit lines as in bash, complete commands and values with Tab, and "
	"recall earlier lines with the Up key. See LINE EDITING in cloudhsm-cli(1). A session is "
	"not a shell: it doesn't support comments, pipes, or redirection, and doesn't expand ~ or "
	"variables. A backslash at the end of a line continues the command on the next line. You "
	"can enclose an argument in single or double quotes. As in bash, $'...' quotes support "
	"escape sequences, such as $'\\n' for a newline and $'\\u20ac' for a euro sign.\n\n"
	"You aren't logged in when the session starts, because sessions ignore CLOUDHSM_ROLE and "
	"CLOUDHSM_PIN. You log in to each cluster separately, and each login lasts until you log "
	"out or end the session. If several clusters are configured, the prompt shows who is "
	"logged in to the default cluster.\n\n"
	"The session starts only if at least one of the cluster's HSMs is reachable. While the "
	"session is running, it detects HSMs that are added or removed.",
    OPTIONS(options),
    EXAMPLES({{"Start a session", "interactive"}}),
    .style = ANSWER_SILENT,
    .needs = NEEDS_CLUSTER | IS_NO_REQUEST,
    .flags = COMMAND_REPL,
    .check = check,
    .run = run,
};
