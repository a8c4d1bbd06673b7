/* Defines the cloudhsm program, its command table, and its man page. */
#include "commands/programs.h"

#include "base/guess.h"
#include "commands/classic/cloudhsm/app.h"

#define TOOLS_VERSION "3.0.0"

static int show_version(struct command_context *context UNUSED, const struct args *args UNUSED,
    struct reply *reply, struct error *err UNUSED)
{
	guess_record(GUESS_CLASSIC_VERSION);
	reply_print(reply, "{\n    \"Version\": \"" TOOLS_VERSION "\"\n}\n");
	return 0;
}

static const struct command version = {
    .path = "version",
    .summary = "Show the version of the tools",
    .description =
	"Shows the version of the CloudHSM Classic CLI tools that this program simulates.",
    EXAMPLES({{"Show the version", "version"}}),
    .style = ANSWER_LINES,
    .run = show_version,
};

static const struct command *const commands[] = {
#define COMMAND(name) &(name),
#include "commands/classic/cloudhsm/commands.def"
#undef COMMAND
    &version,
};

static const struct manual_section manual[] = {
    {"ENVIRONMENT", "LOCALHSM_HOME\tThe directory that stores the estate."},
    {"FILES",
	"The configuration file (--conf_file) begins with a section header such as [cloudhsmcli]. "
	"Each following line sets one option, such as aws_region=us-east-1. In option names, use "
	"underscores instead of hyphens. For an option that accepts a list, put each additional "
	"value on an indented line. Options on the command line override the file."},
    {"CAVEATS", "This program accesses the simulated appliances directly, without SSH or a "
		"network. Its warnings, help text, and error format differ from those of the real "
		"tools, and it doesn't log its progress. If a command fails, all of its changes "
		"are rolled back. For example, clone-hsm fails if it can't clone a partition, "
		"whereas the real tool only prints a warning.\n\n"
		"For guesses about the CloudHSM Classic API, see localhsm(1). The following "
		"behavior of the CLI tools is also unconfirmed:"},
};

const struct program cloudhsm = {
    .name = "cloudhsm",
    .version = "cloudhsm " TOOLS_VERSION,
    .notice = "This is localhsm " LOCALHSM_VERSION
	      ", a simulation of AWS CloudHSM on this machine: no real HSM is reached",
    .about = "Manage HSMs with the AWS CloudHSM Classic CLI tools",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .manual = manual,
    .n_manual = ARRAY_LENGTH(manual),
    .prepare = tool_prepare,
    .finish = tool_finish,
    .record = record_in_journal,
};
