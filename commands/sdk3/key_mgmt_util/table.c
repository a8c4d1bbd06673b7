/* Defines the key_mgmt_util program, its help layout, and its man page. */
#include "commands/programs.h"

#include "commands/sdk3/key_mgmt_util/app.h"
#include "commands/sdk3/key_mgmt_util/commands.h"

/* There is nothing to do at startup, because kmu_prepare() has already connected to the cluster. */
static int run_start(struct command_context *context UNUSED, const struct args *args UNUSED,
    struct reply *reply UNUSED, struct error *err UNUSED)
{
	return 0;
}

static const struct command start = {.path = "",
    .style = ANSWER_LINES,
    .needs = KMU_CLUSTER | KMU_SKIP_FAULTS,
    .flags = COMMAND_REPL,
    .run = run_start};

static int run_end(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply UNUSED, struct error *err UNUSED)
{
	context_end_session(context);
	return 0;
}

static const struct example end_example = {"End the session", "exit"};
static const struct command end = {
    .path = "exit",
    .summary = "Exits this application",
    .description = "Ends the session.",
    .examples = &end_example,
    .n_examples = 1,
    .style = ANSWER_LINES,
    .run = run_end,
};

static const struct command *const commands[] = {
    &end,
    &sdk3_help,
#define COMMAND(name) &(name),
#include "commands/sdk3/key_mgmt_util/commands.def"
#undef COMMAND
};

#define HEADING(text) "\n        " text "\n"
static const struct lines_section sections[] = {
    {"getHSMInfo", HEADING("Configuration and Admin Commands")},
    {"getToken", HEADING("M of N commands")},
    {"genRSAKeyPair", HEADING("Key Generation Commands") HEADING("Asymmetric Keys:")},
    {"genPBEKey", HEADING("Symmetric Keys:")},
    {"createPublicKey", HEADING("Key Import/Export Commands")},
    {"deleteKey", HEADING("Key Management Commands")},
    {"getCert", HEADING("Certificate Setup Commands")},
    {"insertMaskedObject", HEADING("Key Transfer Commands")},
    {"sign", HEADING("Management Crypto Commands")},
    {"Error2String", HEADING("Helper Commands")},
};

static const struct manual_section manual[] = {
    {"HANDLES",
	"A key's handle is the key reference that cloudhsm-cli shows, written in decimal. Handles "
	"are assigned randomly, so scripts must read them from the command output."},
    {"ENVIRONMENT", SDK3_ENVIRONMENT},
    {"CAVEATS", "Masked objects and the header that wrapKey writes use formats that are specific "
		"to localhsm, so AWS CloudHSM can't read them. The key's label and ID together "
		"must fit in 219 bytes of the header.\n\n"
		"The -attest option doesn't verify the firmware or a signature. Instead, it reads "
		"the new key back and compares its Boolean attributes and key check value.\n\n"
		"Session keys can't be shared or extracted as masked objects. Data shorter than 8 "
		"bytes can't be wrapped with PKCS #5 padding.\n\n"
		"If you specify -min_srv without -timeout, the real tool waits indefinitely for "
		"enough HSMs. By default, localhsm fails immediately instead. To make it wait, run "
		"'localhsm set lag realistic'.\n\n"
		"The real key_mgmt_util is only partly documented, so the following behavior is "
		"unconfirmed:"},
};

static const struct line_style line_style = {
    .single = "singlecmd",
    .start = &start,
    .help_head = "Help Commands Available:\n\nSyntax: <command> -h\n\n\n",
    .sections = sections,
    .n_sections = ARRAY_LENGTH(sections),
    .trailer = kmu_trailer,
    .name_column = 3,
    .summary_column = 26,
};

const struct program key_mgmt_util = {
    .name = "key_mgmt_util",
    .version = "key_mgmt_util " SDK3_VERSION,
    .notice = SDK3_NOTICE,
    .about = "Manage keys with AWS CloudHSM Client SDK 3",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .repl_prompt = "Command:  ",
    .line_style = &line_style,
    .manual = manual,
    .n_manual = ARRAY_LENGTH(manual),
    .prepare = kmu_prepare,
    .finish = kmu_finish,
    .record = record_in_journal,
    .history_path = sdk3_history_path,
};
