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
    .description = "Shows the version of the tools that this program simulates.",
    .examples = &(const struct example){"Show the version", "version"},
    .n_examples = 1,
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
    {"ENVIRONMENT", "LOCALHSM_HOME\tThe directory of the estate."},
    {"FILES",
	"The file that --conf_file names begins with a header such as [cloudhsmcli]. Each line "
	"after it is an option with underscores for dashes, such as aws_region=us-east-1. Further "
	"values of a list go on indented lines. The command line overrides the file."},
    {"CAVEATS",
	"This program works on the estate, without SSH or a network. Its warnings, its help and "
	"the form of its errors are its own, and it logs no steps. A command that fails changes "
	"nothing. The real clone-hsm only warns about a partition that it cannot clone; this one "
	"fails.\n\n"
	"localhsm(1) lists the guesses about the service. These are further guesses:"},
};

const struct program cloudhsm = {
    .name = "cloudhsm",
    .version = "cloudhsm " TOOLS_VERSION,
    .notice = "This is localhsm " LOCALHSM_VERSION
	      ", a simulation of AWS CloudHSM on this machine: no real HSM is reached",
    .about = "Manage HSMs as the CLI tools of AWS CloudHSM Classic do",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .manual = manual,
    .n_manual = ARRAY_LENGTH(manual),
    .prepare = tool_prepare,
    .finish = tool_finish,
    .record = record_in_journal,
};
