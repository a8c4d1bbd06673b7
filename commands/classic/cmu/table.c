/* Defines the cmu program, its command table, and its man page. */
#include "commands/programs.h"

#include "commands/classic/cmu/app.h"

const struct command cmu_help = {
    .path = "help",
    .summary = "List the commands",
    .description = "With the name of a command, shows its options.",
    .examples = &(const struct example){"Show the options of import", "help import"},
    .n_examples = 1,
    .style = ANSWER_LINES,
    .flags = COMMAND_HELP,
};

static const struct command *const commands[] = {
#define COMMAND(name) &(name),
#include "commands/classic/cmu/commands.def"
#undef COMMAND
};

static const struct manual_section manual[] = {
    {"ENVIRONMENT", "LOCALHSM_HOME\tThe directory of the estate.\n"
		    "LOCALHSM_LUNA_CLIENT\tThe host name by which appliances know this client. The "
		    "default is localhost."},
    {"CAVEATS", "This is Luna's cmu, not cloudhsm_mgmt_util. It lacks certify, requestcertificate, "
		"selfsigncertificate, importkey, and the commands for attestation. It asks for the "
		"token and the password, but not for other options that are left out.\n\n"
		"Some behavior of the real program is undocumented, so localhsm guesses it:"},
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
