/* What cloudhsm-cli holds between its commands, and the hooks by which the shell keeps it ready. */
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

/* The prompt of a session whose own cluster nobody is logged in to, or which has only one. */
#define APP_PROMPT "aws-cloudhsm > "

/* A bit of a command's needs: it only connects, logs in or logs out, and no fault counts it. */
#define IS_NO_REQUEST (1U << 8)

struct app {
	/* Opened when a command first needs it, and kept open until the program ends. */
	struct host host;

	/* Of an interactive session; NULL outside one. */
	char *cluster_id;           /* what `interactive --cluster-id` gave, or NULL */
	struct connection *session; /* the cluster that commands run against by default */
	char *history_path;

	const struct command *command; /* the last one that was prepared, or NULL */
	/* For the command that runs, as its needs say; borrowed from the client. */
	struct connection *connection;           /* NEEDS_CLUSTER */
	struct connection *source, *destination; /* NEEDS_TWO_CLUSTERS */
};
ASSERT_HOST_FIRST(struct app);

void app_init(struct app *app);
/* Logs out, closes, wipes. */
void app_done(struct app *app);

/*
 * Makes the cluster that the running command is connected to the default of an interactive session;
 * cluster_id is what it was named by, or NULL. ERR_MEMORY.
 */
MUST_CHECK int app_begin_session(struct app *app, const char *cluster_id, struct error *err);

/* The hooks of struct program. */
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
