/*
 * Declares the state and helpers of the cloudhsm program, which simulates the CloudHSM Classic CLI
 * tools. Its commands call the Classic API, and some also administer Luna appliances and their
 * high-availability partition groups (HAPGs).
 *
 * For each command, tool_prepare() reads the options, tool_run() runs the command's action, and
 * tool_finish() frees the state.
 */
#ifndef LOCALHSM_COMMANDS_CLASSIC_CLOUDHSM_APP_H
#define LOCALHSM_COMMANDS_CLASSIC_CLOUDHSM_APP_H

#include "base/secret.h"
#include "cli/lines.h"
#include "commands/common/journal-entry.h"
#include "json/json.h"
#include "localhsm/estate.h"
#include "localhsm/host.h"
#include "localhsm/luna-group.h"

struct tool {
	struct host host;
	struct store *store;
	struct command_context *context;
	const struct command *command;
	struct reply *reply;
	struct error *err;
	struct json *settings;  /* Maps each option name to an array of its values. */
	struct json *responses; /* API responses, which are kept until the command ends. */
	struct secret so_password, password, domain;
};
ASSERT_HOST_FIRST(struct tool);

/* Describes what a command does. The 'data' field of struct command points to this struct. */
struct tool_action {
	int (*run)(struct tool *tool);
	/* A warning that the user must confirm unless --force is specified, or NULL. */
	const char *warning;
	/* The API operation, if the command is a single API call. Otherwise NULL. */
	const char *operation;
};

/* clang-format off */
#define TEXT(letter, word, what, text, more) \
	{.name = (word), .short_name = (letter), .type = OPTION_STRING, .metavar = (what), .help = (text), .flags = (more)}
#define DIRECTORY(letter, word, text) \
	{.name = (word), .short_name = (letter), .type = OPTION_PATH, .metavar = "DIRECTORY", .help = (text), .flags = OPTION_WRITTEN}
#define ARN(letter, word, text) TEXT(letter, word, "ARN", "ARN of " text, OPTION_REQUIRED)
#define REQUIRED_OPTION(letter, word, kind, text) \
	{.name = (word), .short_name = (letter), .type = (kind), .help = (text), .flags = OPTION_REQUIRED}
#define FLAG(letter, word, text, more) \
	{.name = (word), .short_name = (letter), .type = OPTION_FLAG, .help = (text), .flags = (more)}
#define HSM_ARN ARN('H', "hsm-arn", "the HSM")
#define HAPG_ARN ARN('G', "hapg-arn", "the HA partition group")
#define CLIENT_ARN ARN('C', "client-arn", "the client")
#define SO_PASSWORD REQUIRED_OPTION(0, "so-password", OPTION_SECRET, "Password of the security officer")
#define CLONING_DOMAIN REQUIRED_OPTION('d', "cloning-domain", OPTION_SECRET, "Cloning domain")
#define FORCE FLAG('y', "force", "Do not ask for confirmation", 0)
#define COMMON_OPTIONS \
	TEXT('r', "aws-region", "REGION", "AWS Region to use", OPTION_REQUIRED), \
	{.name = "conf_file", .short_name = 'c', .type = OPTION_PATH, .metavar = "FILE", \
	 .help = "INI file with default values for options", .flags = OPTION_ANYWHERE | OPTION_SUFFICES}, \
	TEXT('k', "aws-access-key-id", "ACCESS", "Accepted for compatibility, but ignored", 0), \
	{.name = "aws-secret-access-key", .short_name = 's', .type = OPTION_SECRET, .metavar = "SECRET", \
	 .help = "Accepted for compatibility, but ignored"}, \
	TEXT(0, "aws-host", "HOST", "Accepted for compatibility, but ignored", 0), \
	TEXT(0, "aws-port", "PORT", "Accepted for compatibility, but ignored", 0), \
	FLAG('q', "quiet", "Do not print warnings", OPTION_ANYWHERE), \
	FLAG('v', "verbose", "Accepted for compatibility, but ignored", OPTION_ANYWHERE)
/*
 * Initializes the fields that every command definition needs. 'words' is appended to the example
 * command line in the command's help.
 */
#define TOOL_COMMAND(name, text, words) \
	.path = (name), .summary = (text), .style = ANSWER_LINES, .run = tool_run, \
	.examples = &(const struct example){(text), name " -r us-east-1" words}, .n_examples = 1
#define ACTION(...) .data = (&(const struct tool_action){__VA_ARGS__})
/* clang-format on */
#define TOOL_REFUSE(tool, ...) error_raisef((tool)->err, ERR_CLASSIC_TOOL, __VA_ARGS__)

/* app.c */
int tool_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
int tool_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err);
void tool_finish(struct command_context *context, const struct command *command);
/*
 * Prints a warning and a prompt. Fails unless the user's response matches 'expected', ignoring
 * case.
 */
MUST_CHECK int tool_confirm(
    struct tool *tool, const char *warning, const char *question, const char *expected);
/* Prints a JSON object with its fields sorted by name. */
MUST_CHECK int tool_print(struct tool *tool, const struct json *object);
/*
 * If 'rc' is 0, prints the formatted message as the Status field of a JSON object. Otherwise,
 * prints nothing and returns 'rc'.
 */
MUST_CHECK int tool_status(struct tool *tool, int rc, const char *format, ...) PRINTF_LIKE(3, 4);

/* settings.c */
/* Merges the command line with the configuration file, and checks for required options. */
MUST_CHECK int tool_read_settings(struct tool *tool, const struct args *args);
/* Returns an option's first value, "" for a flag that is set, or NULL if the option isn't set. */
const char *tool_option(const struct tool *tool, const char *option);

/* service.c */
/*
 * Adds a field to a JSON object and returns the object. Takes ownership of 'object' and 'value'. If
 * either is NULL or memory runs out, frees both and returns NULL.
 */
struct json *tool_json_add(struct json *object, const char *name, struct json *value);
/* Creates a JSON object with one string field. Returns NULL if memory runs out. */
struct json *tool_json_object(const char *name, const char *text);
/*
 * Calls a Classic API operation and frees 'input'. Returns ERR_MEMORY if 'input' is NULL. The
 * response is valid until the command ends, and the caller must not free it.
 */
MUST_CHECK int tool_call(
    struct tool *tool, const char *operation, struct json *input, const struct json **answer);
/* Finds the appliance for an HSM ARN. Fails if the appliance is unreachable. */
MUST_CHECK int tool_find_hsm(struct tool *tool, const char *arn, struct luna_appliance *appliance);
MUST_CHECK int tool_find_hapg(struct tool *tool, const char *arn, struct luna_group *group);
/* Gets the label for a client ARN. The label is valid until the command ends. */
MUST_CHECK int tool_find_client(struct tool *tool, const char *arn, const char **label);

/* member.c */
MUST_CHECK int tool_check_initialized(
    struct tool *tool, const char *arn, const struct luna_appliance *appliance);
/*
 * Builds the name of the partition that belongs to a high-availability group on the given
 * appliance, for example "hapg-1a2b3c4d_150001".
 */
void tool_member_name(const char *hapg_arn, uint64_t appliance, char name[LUNA_NAME_MAX + 1]);
/*
 * Adds a partition to a high-availability group. A group can have only one partition per appliance,
 * so any partition that the group already has on 'appliance' is removed from the group first. Pass
 * 0 for 'partition' to remove that partition without adding another.
 */
MUST_CHECK int tool_set_member(
    struct tool *tool, const char *hapg_arn, uint64_t appliance, uint64_t partition);

/* client.c */
/*
 * Registers the client on the appliance and assigns the partition to it. Skips steps that are
 * already done.
 */
MUST_CHECK int tool_assign(
    struct tool *tool, const char *label, const struct luna_partition *partition);

#define COMMAND(name) extern const struct command name;
#include "commands/classic/cloudhsm/commands.def"
#undef COMMAND

#endif
