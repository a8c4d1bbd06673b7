/*
 * Declares the state and helpers of lunash, the administration shell of a Luna appliance.
 *
 * For each command, lunash_prepare() loads the appliance and checks the command's requirements
 * (enum lunash_need). Then lunash_run() runs the action, and lunash_trailer() prints the result
 * line.
 */
#ifndef LOCALHSM_COMMANDS_CLASSIC_LUNASH_APP_H
#define LOCALHSM_COMMANDS_CLASSIC_LUNASH_APP_H

#include "base/secret.h"
#include "cli/args.h"
#include "cli/lines.h"
#include "commands/common/journal-entry.h"
#include "localhsm/host.h"
#include "localhsm/luna.h"

enum lunash_need {
	LUNASH_APPLIANCE = 1U << 0,
	LUNASH_SO = 1U << 1,        /* The HSM Administrator must be logged in. */
	LUNASH_PARTITION = 1U << 2, /* Load the partition that the -partition option specifies. */
	LUNASH_PRINTS_SUCCESS = 1U << 3, /* Print "'<command>' successful." after the output. */
	LUNASH_CLIENT = 1U << 4,         /* Load the client that the -client option specifies. */
};

struct lunash_app {
	struct host host;
	struct store *store;
	/*
	 * The HSM Administrator's login state, and the serial number of the appliance that this
	 * shell session is connected to.
	 */
	struct luna_so so;

	/* The remaining fields apply only to the current command. */
	struct command_context *context;
	const struct args *args;
	struct reply *reply;
	struct luna_appliance appliance;
	struct luna_partition partition;
	struct luna_client client;
	bool is_unknown_client; /* True if the command specified a client that isn't registered. */
	struct secret password, new_password, domain;
};
ASSERT_HOST_FIRST(struct lunash_app);

/* Describes what a command does. The 'data' field of struct command points to this struct. */
struct lunash_action {
	int (*run)(struct lunash_app *app, struct error *err);
};
#define ACTION(function, need)                                                                     \
	.style = ANSWER_LINES, .needs = LUNASH_APPLIANCE | (need), .run = lunash_run,              \
	.data = &(const struct lunash_action)                                                      \
	{                                                                                          \
		function                                                                           \
	}
#define EXAMPLE(explanation, line)                                                                 \
	.examples = &(const struct example){explanation, line}, .n_examples = 1

#define NAME_OPTION(word, text)                                                                    \
	{.name = (word),                                                                           \
	    .type = OPTION_STRING,                                                                 \
	    .metavar = "name",                                                                     \
	    .help = (text),                                                                        \
	    .flags = OPTION_REQUIRED}
#define SECRET_OPTION(word, text)                                                                  \
	{.name = (word),                                                                           \
	    .type = OPTION_SECRET,                                                                 \
	    .metavar = "text",                                                                     \
	    .help = text "; prompted for if omitted"}
#define PARTITION_OPTION NAME_OPTION("partition", "name of the partition")
#define FORCE_OPTION {.name = "force", .type = OPTION_FLAG, .help = "does not ask for confirmation"}

/* app.c */
int lunash_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
int lunash_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err);
void lunash_prompt(void *app, char *buffer, size_t size);
/* Formats the appliance's host name, such as "hsm-10-0-0-20". */
void lunash_hostname(const struct lunash_app *app, char *buffer, size_t size);
/* Returns the value of an option of the current command, or NULL if it isn't specified. */
const char *lunash_option(const struct lunash_app *app, const char *option);
/* Returns the value of a numeric option, or 'otherwise' if the option isn't specified. */
uint64_t lunash_number(const struct lunash_app *app, const char *option, uint64_t otherwise);

/* answer.c */
void lunash_trailer(struct command_context *context, const struct command *command,
    struct reply *reply, const struct error *err);

/* ask.c */
/* Gets a secret from an option. If the option is missing, prompts with "Please enter <what>:". */
MUST_CHECK int lunash_ask(struct lunash_app *app, const char *option, const char *what,
    struct secret *value, struct error *err);
/* Works like lunash_ask(), but prompts twice to confirm a new password or cloning domain. */
MUST_CHECK int lunash_ask_new(struct lunash_app *app, const char *option, const char *what,
    struct secret *value, struct error *err);
/* Prints a confirmation prompt unless -force is specified. Fails if the user enters 'quit'. */
MUST_CHECK int lunash_proceed(struct lunash_app *app, struct error *err, const char *format, ...)
    PRINTF_LIKE(3, 4);
/*
 * Gets the HSM Administrator's password into app->password. If one more wrong password would erase
 * the HSM, asks for confirmation first.
 */
MUST_CHECK int lunash_ask_so(struct lunash_app *app, const char *option, struct error *err);

#define COMMAND(name) extern const struct command name;
#include "commands/classic/lunash/commands.def"
#undef COMMAND

#endif
