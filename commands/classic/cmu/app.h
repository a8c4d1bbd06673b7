/*
 * Declares the state and helpers of cmu, Luna's Certificate Management Utility.
 *
 * cmu_prepare() converts the options to an attribute template, and cmu_run() runs the command's
 * action. The action calls cmu_log_in() to open a session, which cmu_finish() closes.
 */
#ifndef LOCALHSM_COMMANDS_CLASSIC_CMU_APP_H
#define LOCALHSM_COMMANDS_CLASSIC_CMU_APP_H

#include "cli/args.h"
#include "cli/lines.h"
#include "commands/common/journal-entry.h"
#include "localhsm/host.h"
#include "localhsm/luna-object.h"

struct cmu_call {
	struct host host;
	const struct args *args;
	struct reply *reply;
	struct error *err;
	struct luna_session *session;
	struct luna_template given;  /* Attributes that the user specified as options. */
	struct luna_template object; /* Attributes of the object that cmu_get_object() read. */
};
ASSERT_HOST_FIRST(struct cmu_call);

/* Describes what a command does. The 'data' field of struct command points to this struct. */
struct cmu_action {
	int (*run)(struct cmu_call *call);
};

/*
 * The allowed values of Boolean, object class, and key type options. In the first two arrays, each
 * element's index equals its PKCS #11 value.
 */
extern const struct option_choice cmu_booleans[2], cmu_classes[5], cmu_key_types[4];

/* clang-format off */
#define VALUE(word, kind, what, text, more) \
	{.name = (word), .type = (kind), .metavar = (what), .help = (text), .flags = (more)}
#define TEXT(word, what, text) VALUE(word, OPTION_STRING, what, text, 0)
#define FLAG(word, text) VALUE(word, OPTION_FLAG, NULL, text, 0)
#define NUMBER(word, text, low, high, more) \
	{.name = (word), .type = OPTION_U64, .metavar = "number", .help = (text), .min = (low), .max = (high), .flags = (more)}
#define CHOICE(word, what, text, table, count) \
	{.name = (word), .type = OPTION_ENUM, .metavar = (what), .help = (text), .choices = (table), \
	 .n_choices = (count), .flags = OPTION_ANY_CASE}
#define BOOLEAN(word) CHOICE(word, "boolean", "the attribute " word, cmu_booleans, 2)
#define HANDLE NUMBER("handle", "handle of the object", 0, UINT32_MAX, OPTION_REQUIRED)
/*
 * These macros define the command-line options that set object attributes. For example, the -label
 * option sets CKA_LABEL.
 */
#define NAMES TEXT("label", "label", "the label"), TEXT("id", "hex", "the ID")
#define KEY_ATTRIBUTES \
	NAMES, BOOLEAN("encrypt"), BOOLEAN("decrypt"), BOOLEAN("sign"), BOOLEAN("verify"), BOOLEAN("wrap"), \
	BOOLEAN("unwrap"), BOOLEAN("derive"), BOOLEAN("extractable"), BOOLEAN("modifiable"), \
	TEXT("startDate", "YYYYMMDD", "the first day of use"), TEXT("endDate", "YYYYMMDD", "the last day of use")
#define LOGIN \
	NUMBER("slot", "slot of the token; prompted for if omitted", 0, UINT32_MAX, 0), \
	VALUE("password", OPTION_SECRET, "password", "password of the token; prompted for if omitted", 0)
#define COMMAND_BODY(function, table, explanation, line) \
	.options = (table), .n_options = ARRAY_LENGTH(table), .style = ANSWER_LINES, .run = cmu_run, \
	.examples = &(const struct example){explanation, line}, .n_examples = 1, \
	.data = &(const struct cmu_action){function}
/* clang-format on */

/* app.c */
int cmu_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
int cmu_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err);
void cmu_finish(struct command_context *context, const struct command *command);
/* Returns the value of a numeric option, or 'otherwise' if the option isn't specified. */
uint64_t cmu_number(const struct cmu_call *call, const char *option, uint64_t otherwise);
/*
 * Opens a session and logs in as the Crypto Officer. Prompts for the slot and the password if they
 * aren't specified as options.
 */
MUST_CHECK int cmu_log_in(struct cmu_call *call);
/*
 * Logs in and looks up the object that the -handle option specifies. Stores the object's attributes
 * in call->object.
 */
MUST_CHECK int cmu_get_object(struct cmu_call *call);

/* attribute.c */
/* Parses the options that set attributes, such as -label. Stores their values in call->given. */
MUST_CHECK int cmu_read_attributes(struct cmu_call *call, const struct command *command);
/* A pseudo-attribute that selects the object's handle for display. */
#define CMU_HANDLE LUNA_ATTRIBUTES
struct cmu_columns {
	enum luna_attribute at[LUNA_ATTRIBUTES + 1];
	size_t count;
};
/*
 * Parses a comma-separated list of attribute names. Returns ERR_USAGE if a name is unknown or the
 * list is too long.
 */
MUST_CHECK int cmu_read_columns(const char *names, struct cmu_columns *columns, struct error *err);
/* Appends an attribute to 'out' as "name=value". Control characters in the value are escaped. */
void cmu_format(uint64_t handle, const struct luna_template *object, enum luna_attribute which,
    struct bytes *out);

#define COMMAND(name) extern const struct command name;
#include "commands/classic/cmu/commands.def"
#undef COMMAND

#endif
