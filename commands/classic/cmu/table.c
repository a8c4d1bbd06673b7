/* Defines the cmu program, its command table, and its man page. */
#include "commands/programs.h"

#include "commands/classic/cmu/app.h"

const struct command cmu_help = {
    .path = "help",
    .summary = "List the commands",
    .description = "Lists the commands. If you specify a command, shows that command's options.",
    EXAMPLES({{"Show the options of import", "help import"}}),
    .style = ANSWER_LINES,
    .flags = COMMAND_HELP,
};

static const struct command *const commands[] = {
#define COMMAND(name) &(name),
#include "commands/classic/cmu/commands.def"
#undef COMMAND
};

static const struct manual_section manual[] = {
    {"ENVIRONMENT", "LOCALHSM_HOME\tThe directory that stores the estate.\n"
		    "LOCALHSM_LUNA_CLIENT\tThe host name under which this client is registered on "
		    "the appliances. The default is localhost."},
    {"CAVEATS",
	"This program simulates Luna's Certificate Management Utility. It is unrelated to "
	"cloudhsm_mgmt_util, which AWS also abbreviates as CMU. The certify, requestcertificate, "
	"selfsigncertificate, importkey, and attestation commands aren't simulated. The program "
	"prompts for the token and the password, but not for any other missing option.\n\n"
	"The real cmu is only partly documented, so the following behavior is unconfirmed:"},
};

static const struct line_style line_style = {
    .grammar = LINES_PREFIXES | LINES_ANY_CASE | LINES_EQUALS,
    .single = "",
    .help_head = "Syntax: cmu <command> [-option=value]...\n\n",
    .name_column = 2,
    .summary_column = 20,
};

const struct program cmu = {
    .name = "cmu",
    .version = "cmu " LUNA_SOFTWARE,
    .notice = "This is localhsm " LOCALHSM_VERSION
	      ", a simulation of AWS CloudHSM on this machine: no real HSM is reached",
    .about = "Manage certificates and keys on a Luna partition",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .line_style = &line_style,
    .manual = manual,
    .n_manual = ARRAY_LENGTH(manual),
    .prepare = cmu_prepare,
    .finish = cmu_finish,
    .record = record_in_journal,
};
