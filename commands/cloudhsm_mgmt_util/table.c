/* cloudhsm_mgmt_util: its look, and its commands in the order of its help. */
#include "table.h"

#include "args.h"
#include "sdk3.h"

static int run_start(struct command_context *context, const struct args *args,
    struct reply *reply UNUSED, struct error *err)
{
	return sdk3_open(context, args_text(args, 0), err);
}

static const struct option_spec file = {.type = OPTION_PATH,
    .metavar = "configuration file",
    .help = "lists the servers",
    .flags = OPTION_POSITIONAL | OPTION_REQUIRED};

static const struct command start = {.path = "",
    .options = &file,
    .n_options = 1,
    .style = ANSWER_LINES,
    .flags = COMMAND_REPL,
    .run = run_start};

static int run_end(struct command_context *context, const struct args *args UNUSED,
    struct reply *reply UNUSED, struct error *err UNUSED)
{
	context_end_session(context);
	return 0;
}

static const struct example end_example = {"End the session", "quit"};
static const struct command end = {
    .path = "quit",
    .summary = "Exits this application",
    .description = "Ends the session.",
    .examples = &end_example,
    .n_examples = 1,
    .style = ANSWER_LINES,
    .run = run_end,
};

static const struct command *const commands[] = {&end, &sdk3_help};

static const struct look look = {
    .grammar = LOOK_PREFIXES,
    .start = &start,
    .help_head = "Help Commands Available:\n\nSyntax: <command> -h\n\n\n",
    .name_column = 3,
    .summary_column = 26,
};

const struct program cloudhsm_mgmt_util = {
    .name = "cloudhsm_mgmt_util",
    .version = "cloudhsm_mgmt_util " SDK3_VERSION,
    .notice = SDK3_NOTICE,
    .about = "Manage users as Client SDK 3 of AWS CloudHSM does",
    .commands = commands,
    .n_commands = ARRAY_LENGTH(commands),
    .repl_prompt = "aws-cloudhsm>",
    .look = &look,
    .record = sdk3_record,
    .history_path = sdk3_history_path,
};
