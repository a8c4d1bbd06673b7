/* Defines the cloudhsm_mgmt_util program, its help layout, and its man page. */
#include "commands/programs.h"

#include "commands/sdk3/cloudhsm_mgmt_util/commands.h"

static const struct command *const commands[] = {
    &sdk3_help,
#define COMMAND(name) &(name),
#include "commands/sdk3/cloudhsm_mgmt_util/commands.def"
#undef COMMAND
};

static const struct lines_section sections[] = {
    {"server", "\n        Server Commands\n"},
    {"loginHSM", "\n        User Commands\n"},
    {"findAllKeys", "\n        Key Commands\n"},
    {"registerQuorumPubKey", "\n        M of N Commands\n"},
};

static const struct line_style line_style = {
    .grammar = LINES_PREFIXES,
    .start = &cmu_start,
    .help_head = "Help Commands Available:\n\nSyntax: help <command>\n\n",
    .sections = sections,
    .n_sections = ARRAY_LENGTH(sections),
    .name_column = 3,
    .summary_column = 26,
};

static const struct manual_section manual[] = {
    {"SERVERS", "Each server in the configuration file is one HSM. The HSMs can belong to "
		"different clusters. The tool runs each command on the HSMs one at a time. An HSM "
		"misses a change if it isn't in the file, is unreachable, or rejects the command. "
		"After you add or delete an HSM, run 'configure --cmu <IP>' to update the file.\n\n"
		"In a script, put the response to each prompt on its own line."},
    {"ENVIRONMENT", SDK3_ENVIRONMENT},
    {"CAVEATS", "The real cloudhsm_mgmt_util is only partly documented, so the following behavior "
		"is unconfirmed:"},
};

const struct program cloudhsm_mgmt_util = {
    .name = "cloudhsm_mgmt_util",
    .version = "cloudhsm_mgmt_util " SDK3_VERSION,
    .notice = SDK3_NOTICE,
    .about = "Manage HSM users with AWS CloudHSM Client SDK 3",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .repl_prompt = CMU_PROMPT,
    .line_style = &line_style,
    .prepare = cmu_prepare,
    .record = record_in_journal,
    .prompt = cmu_prompt,
    .history_path = sdk3_history_path,
    .manual = manual,
    .n_manual = ARRAY_LENGTH(manual),
};
