/* cloudhsm_mgmt_util: its line style, its commands in the order of its help, and its guesses. */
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

static const struct guess guesses[] = {
    {NULL, NULL, "the help, the exit status, and the texts of usage errors and of most refusals"},
    {NULL, NULL,
	"that the session starts without a server that does not answer, and never connects to it "
	"later"},
    {NULL, NULL,
	"that changePswd and setMValue ask after a refusal as createUser does, and that commands "
	"about keys, tokens and logins go on without a question"},
    {"server", NULL, "that server mode shows no banner"},
    {"createUser", NULL, "that a new user gets the lowest free id, even that of a deleted user"},
    {"deleteUser", NULL, "that rollBack ends the command, and restores no user"},
    {"loginHSM", "2fa", "the texts with which -2fa asks for the signed file"},
    {"syncUser", NULL,
	"that syncUser fails if the id is taken, or if the destination has a quorum for service 3"},
    {"syncKey", NULL,
	"that a key keeps its handle, and that its owner and sharees are matched by name"},
    {"findAllKeys", NULL,
	"that (s) marks a shared key for its owner too, and what the hash is computed from"},
    {"setAttribute", NULL, "that setAttribute asks for a value that is left out"},
    {"getPartitionInfo", NULL, "the rows of getPartitionInfo"},
    {"getCert", NULL,
	"that certificates 1 and 2 are the same, because the simulated one is self-signed"},
    {"getToken", NULL,
	"the content of a token file, and that cloudhsm-cli does not see these tokens"},
    {"approveToken", NULL, "that approvals add up over several calls"},
    {"delToken", NULL, "the arguments and the answer of delToken"},
};

static const struct manual_section manual[] = {
    {"SERVERS",
	"Each server of the configuration file is one HSM, and the servers may belong to different "
	"clusters. A command goes to one server after the other. An HSM that is not in the file, "
	"does not answer, or refuses misses the change. After you add or delete an HSM, run "
	"configure --cmu again.\n\n"
	"A script answers each question on a line of its own."},
    {"ENVIRONMENT", SDK3_ENVIRONMENT},
    {"CAVEATS", "These are guesses:"},
};

const struct program cloudhsm_mgmt_util = {
    .name = "cloudhsm_mgmt_util",
    .version = "cloudhsm_mgmt_util " SDK3_VERSION,
    .notice = SDK3_NOTICE,
    .about = "Manage users as Client SDK 3 of AWS CloudHSM does",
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
    .guesses = guesses,
    .n_guesses = ARRAY_LENGTH(guesses),
};
