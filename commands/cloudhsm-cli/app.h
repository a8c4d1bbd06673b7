/*
 * This header declares the state that cloudhsm-cli keeps between commands, and the hooks that
 * manage that state.
 *
 * main() calls app_init(), runs the program, and then calls app_done(). Before each command,
 * app_prepare() opens the connections that the command needs. Outside an interactive session, it
 * also logs in with the credentials from the environment. Connections stay open until app_done().
 */
#ifndef LOCALHSM_COMMANDS_CLOUDHSM_CLI_APP_H
#define LOCALHSM_COMMANDS_CLOUDHSM_CLI_APP_H

#include "base/attributes.h"
#include "commands/common/journal-entry.h"
#include "localhsm/host.h"

#include <stddef.h>

struct args;
struct command;
struct command_context;
struct connection;
struct error;
struct hint_reader;

/*
 * The default interactive prompt. If several clusters are configured, the prompt changes to
 * "user@cluster-id > " after the user logs in.
 */
#define APP_PROMPT "aws-cloudhsm > "

/*
 * This flag in command.needs marks a command that only connects, logs in, or logs out. Such a
 * command isn't counted as an HSM request when the user asks localhsm to inject a failure after a
 * given number of requests.
 */
#define IS_NO_REQUEST (1U << 8)

struct app {
	/*
	 * The client configuration and the estate. They are opened on first use, and stay open
	 * until the program exits.
	 */
	struct host host;

	/* The next three fields are NULL outside an interactive session. */
	char *cluster_id;           /* The value of 'interactive --cluster-id', or NULL. */
	struct connection *session; /* The connection to the session's default cluster. */
	char *history_path;

	const struct command *command; /* The current or most recent command, or NULL. */
	/* The connections that the current command uses. They are owned by 'host.client'. */
	/* The connection for a command that uses one cluster (NEEDS_CLUSTER). */
	struct connection *connection;
	/* The connections for a command that replicates a key or user to another cluster. */
	struct connection *source, *destination;
};
ASSERT_HOST_FIRST(struct app);

void app_init(struct app *app);
/* Logs out, closes all connections, and frees the program's state. */
void app_done(struct app *app);

/*
 * Makes the current cluster connection the default for an interactive session. 'cluster_id' is the
 * value of --cluster-id, or NULL. Returns 0 or ERR_MEMORY.
 */
MUST_CHECK int app_begin_session(struct app *app, const char *cluster_id, struct error *err);

/* The following functions implement the hooks that struct program documents. */
MUST_CHECK int app_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
void app_describe_reader(
    const struct command_context *context, const struct args *args, struct hint_reader *reader);
void app_record(struct command_context *context, const struct command_result *result);
void app_finish(struct command_context *context, const struct command *command);
void app_prompt(void *app, char *buffer, size_t size);
const char *app_history_path(void *app);
const char *app_first_step(void *app);

#endif
