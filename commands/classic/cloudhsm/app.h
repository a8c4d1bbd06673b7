/* The state of cloudhsm, and what its commands share. */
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
	struct json *settings; /* for each option that has values, the list of them */
	struct json *answers;  /* of the service: they last until the command ends */
	struct secret so_password, password, domain;
};
ASSERT_HOST_FIRST(struct tool);

/* The data of each command. */
struct tool_action {
	int (*run)(struct tool *tool);
	const char *warning;   /* the user confirms it, or gives --force */
	const char *operation; /* of a command that is one call of the API */
};

/* clang-format off */
#define TEXT(letter, word, what, text, more) \
	{.name = (word), .short_name = (letter), .type = OPTION_STRING, .metavar = (what), .help = (text), .flags = (more)}
#define ARN(letter, word, text) TEXT(letter, word, "ARN", "ARN of " text, OPTION_REQUIRED)
#define NEEDED(letter, word, kind, text) \
	{.name = (word), .short_name = (letter), .type = (kind), .help = (text), .flags = OPTION_REQUIRED}
#define FLAG(letter, word, text, more) \
	{.name = (word), .short_name = (letter), .type = OPTION_FLAG, .help = (text), .flags = (more)}
#define HSM_ARN ARN('H', "hsm-arn", "the HSM")
#define HAPG_ARN ARN('G', "hapg-arn", "the HA partition group")
#define CLIENT_ARN ARN('C', "client-arn", "the client")
#define SO_PASSWORD NEEDED(0, "so-password", OPTION_SECRET, "Password of the security officer")
#define CLONING_DOMAIN NEEDED('d', "cloning-domain", OPTION_SECRET, "Cloning domain")
#define FORCE FLAG('y', "force", "Do not ask for confirmation", 0)
#define COMMON_OPTIONS \
	TEXT('r', "aws-region", "REGION", "Region of the service", OPTION_REQUIRED), \
	{.name = "conf_file", .short_name = 'c', .type = OPTION_PATH, .metavar = "FILE", \
	 .help = "INI file with values for options that are left out", .flags = OPTION_ANYWHERE | OPTION_SUFFICES}, \
	TEXT('k', "aws-access-key-id", "ACCESS", "Accepted and not used", 0), \
	{.name = "aws-secret-access-key", .short_name = 's', .type = OPTION_SECRET, .metavar = "SECRET", \
	 .help = "Accepted and not used"}, \
	TEXT(0, "aws-host", "HOST", "Accepted and not used", 0), \
	TEXT(0, "aws-port", "PORT", "Accepted and not used", 0), \
	FLAG('q', "quiet", "Print no warnings", OPTION_ANYWHERE), \
	FLAG('v', "verbose", "Accepted and not used", OPTION_ANYWHERE)
#define OPTIONS(...) \
	.options = (const struct option_spec[]){__VA_ARGS__}, \
	.n_options = sizeof((const struct option_spec[]){__VA_ARGS__}) / sizeof(struct option_spec)
/* words are the options of the example. */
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
/* Shows a warning, and fails unless the user gives the expected answer to the question. */
MUST_CHECK int tool_confirm(
    struct tool *tool, const char *warning, const char *question, const char *expected);
/* Prints an object with its members sorted by name. */
MUST_CHECK int tool_print(struct tool *tool, const struct json *object);
/* Prints {"Status": …} if rc is 0, and returns rc. */
MUST_CHECK int tool_status(struct tool *tool, int rc, const char *format, ...) PRINTF_LIKE(3, 4);

/* settings.c */
MUST_CHECK int tool_read_settings(struct tool *tool, const struct args *args);
/* The value of an option: "" for a flag, and NULL if it has none. */
const char *tool_text(const struct tool *tool, const char *option);

/* service.c */
/* Adds a member and takes both over. Returns NULL if either is NULL, or memory runs out. */
struct json *tool_with(struct json *object, const char *name, struct json *value);
/* An object with one text. */
struct json *tool_object(const char *name, const char *text);
/* Takes the input over; NULL is ERR_MEMORY. The answer is borrowed. */
MUST_CHECK int tool_call(
    struct tool *tool, const char *operation, struct json *input, const struct json **answer);
/* Finds the appliance of an HSM, which must answer. */
MUST_CHECK int tool_find_hsm(struct tool *tool, const char *arn, struct luna_appliance *appliance);
MUST_CHECK int tool_find_hapg(struct tool *tool, const char *arn, struct luna_group *group);
MUST_CHECK int tool_find_client(struct tool *tool, const char *arn, const char **label);

/* member.c */
MUST_CHECK int tool_check_initialized(
    struct tool *tool, const char *arn, const struct luna_appliance *appliance);
/* The name of a group's partition on an appliance: hapg-1a2b3c4d_150001. */
void tool_member_name(const char *hapg_arn, uint64_t appliance, char name[LUNA_NAME_MAX + 1]);
/* Makes the partition the group's member on the appliance; 0: it has none there. */
MUST_CHECK int tool_set_member(
    struct tool *tool, const char *hapg_arn, uint64_t appliance, uint64_t partition);

/* client.c */
/* Registers the client and assigns the partition to it, unless that has been done. */
MUST_CHECK int tool_assign(
    struct tool *tool, const char *label, const struct luna_partition *partition);

#define COMMAND(name) extern const struct command name;
#include "commands/classic/cloudhsm/commands.def"
#undef COMMAND

#endif
