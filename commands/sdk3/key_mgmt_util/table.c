/* key_mgmt_util: its line style, and its commands in the order of its help. */
#include "commands/programs.h"

#include "commands/sdk3/key_mgmt_util/app.h"
#include "commands/sdk3/key_mgmt_util/commands.h"

/* kmu_prepare has connected. */
static int run_start(struct command_context *context UNUSED, const struct args *args UNUSED,
    struct reply *reply UNUSED, struct error *err UNUSED)
{
	return 0;
}

static const struct command start = {.path = "",
    .style = ANSWER_LINES,
    .needs = KMU_CLUSTER,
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
    {"HANDLES", "The handle of a key is its key-reference of cloudhsm-cli, in decimal. Handles are "
		"random: a script must read them from the answers."},
    {"ENVIRONMENT", SDK3_ENVIRONMENT},
    {"CAVEATS", "The header of wrapKey and masked objects use localhsm's own formats, which the "
		"real service cannot read. -attest checks no firmware and no signature: it reads "
		"the new key back, and compares its boolean attributes and check value. Session "
		"keys cannot be shared or masked. Data of less than 8 bytes cannot be wrapped "
		"with PKCS #5 padding.\n\n"
		"Without -timeout, the real tool waits for -min_srv HSMs forever. Here it does so "
		"only if the estate has realistic lag, and fails at once otherwise.\n\n"
		"These are guesses:"},
};

static const struct guess guesses[] = {
    {NULL, NULL, "the return codes from 0xe0 on, and which refusals return 0xb3 and 0xc6"},
    {"loginStatus", NULL, "the answer of loginStatus"},
    {"getPartitionInfo", NULL, "the rows of getPartitionInfo"},
    {"getToken", NULL, "the options and the answers of the four M of N commands"},
    {"genPBEKey", NULL, "the answer of genPBEKey"},
    {"genECCKeyPair", NULL, "that genECCKeyPair accepts the curves 13 and 15, and no binary curve"},
    {"genDSAKeyPair", NULL,
	"the lengths that DSA keys show, that hsm2m.medium keeps such keys, and how Client SDK 5 "
	"lists them"},
    {"createPublicKey", NULL, "the options and the answer of createPublicKey"},
    {"exportPubKey", NULL, "that exportPubKey refuses the handle of a private key"},
    {"wrapKey", NULL,
	"which attributes the header of wrapKey carries, and that mechanism 6 is RFC 5649"},
    {"wrapKey", "i", "that wrapKey takes an IV for mechanism 4, as it did before Client SDK 3.1"},
    {"sign", NULL,
	"that ECDSA signatures are r and s without DER, and that the salt of PSS is as long as the "
	"hash"},
    {"aesWrapUnwrap", NULL, "that a trusted key unwraps data only if it can decrypt"},
    {"findKey", "m", "the forms of the modulus that findKey reads"},
    {"insertMaskedObject", NULL,
	"that only the owner of a key inserts its masked object, and that its ID need not be "
	"unique"},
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
    .about = "Manage keys as Client SDK 3 of AWS CloudHSM does",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .repl_prompt = "Command:  ",
    .line_style = &line_style,
    .manual = manual,
    .n_manual = ARRAY_LENGTH(manual),
    .guesses = guesses,
    .n_guesses = ARRAY_LENGTH(guesses),
    .prepare = kmu_prepare,
    .finish = kmu_finish,
    .record = record_in_journal,
    .history_path = sdk3_history_path,
};
