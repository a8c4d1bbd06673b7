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

#include <stdbool.h>
#include <stddef.h>

struct args;
struct command;
struct command_context;
struct connection;
struct error;
struct hint_reader;

/*
 * The default interactive prompt. If several clusters are configured, it is replaced after login by
 * the user name and cluster ID.
 */
#define APP_PROMPT "aws-cloudhsm > "

/*
 * A flag in 'needs' for commands that only connect, log in, or log out. Injected faults don't count
 * these commands as HSM requests.
 */
#define IS_NO_REQUEST (1U << 8)

struct app {
	/*
	 * The client configuration and the simulator's state. They are opened on first use, and
	 * stay open until the program exits.
	 */
	struct host host;

	/* The next three fields are NULL outside an interactive session. */
	char *cluster_id;           /* The value of 'interactive --cluster-id', or NULL. */
	struct connection *session; /* The connection to the session's default cluster. */
	char *history_path;

	const struct command *command; /* The command that was most recently prepared, or NULL. */
	/* The connections that the current command uses. They are owned by 'host.client'. */
	struct connection *connection;           /* Set if the command has NEEDS_CLUSTER. */
	struct connection *source, *destination; /* Set if the command has NEEDS_TWO_CLUSTERS. */
};
ASSERT_HOST_FIRST(struct app);

void app_init(struct app *app);
/* Logs out, closes all connections, and frees the program's state. */
void app_done(struct app *app);

/*
 * Makes the current connection the default for an interactive session. 'cluster_id' is the value of
 * --cluster-id, or NULL. Returns 0 or ERR_MEMORY.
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
