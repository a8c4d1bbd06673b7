/*
 * Declares the state and helpers of key_mgmt_util (KMU), the Client SDK 3 tool for managing keys.
 *
 * The real tool prints the name and return code of each HSM API function that it calls, such as
 * Cfm3FindKey. For each command, kmu_prepare() connects to the cluster and sets app->call to the
 * first function. The command prints each successful call, and kmu_trailer() prints a failed call.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_APP_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_APP_H

#include "cli/args.h"
#include "commands/sdk3/sdk3.h"
#include "localhsm/key.h"
#include "localhsm/quorum.h"

#define KMU_FILE_MAX ((size_t)1024 * 1024)

/*
 * The first enum has flags for the 'needs' field of struct command, and the second has flags for
 * its 'roles' field. Any role implies KMU_CLUSTER. A command with KMU_SKIP_FAULTS doesn't count as
 * a request for fault injection.
 */
enum { KMU_CLUSTER = 1U << 0, KMU_SKIP_FAULTS = 1U << 1 };
enum { KMU_CO = 1U << 0, KMU_CU = 1U << 1 };

enum kmu_layout {
	KMU_NO_INDENT = 1U << 0,       /* Don't indent the line with the return code. */
	KMU_NODES = 1U << 1,           /* End the output with the status of each HSM. */
	KMU_NODES_NO_INDENT = 1U << 2, /* Don't indent the HSM status lines. */
};

/* The HSM API function that a command's output mentions, and the layout of that output. */
struct kmu_call {
	const char *name;
	unsigned layout;
};
/* Sets the 'data' field of a command to the first HSM API function that the command calls. */
#define KMU_CALL(...) (&(const struct kmu_call){__VA_ARGS__})

struct kmu_app {
	struct sdk3_app base;
	struct connection *connection;
	/* The remaining fields apply only to the current command. */
	const struct command *command;
	struct kmu_call call;  /* The API function in progress, which an error message mentions. */
	uint32_t missing_from; /* Bit n is set if HSM n doesn't have the key. */
};

/* app.c */

MUST_CHECK int kmu_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
void kmu_finish(struct command_context *context, const struct command *command);

/* answer.c */

/*
 * Finishes a command's output. Prints the return code if the command failed, and then the status of
 * each HSM if the layout includes it.
 */
void kmu_trailer(struct command_context *context, const struct command *command,
    struct reply *reply, const struct error *err);
/* Prints the success message for the current API function (app->call). */
void kmu_print_success(const struct kmu_app *app, struct reply *reply);
/*
 * Prints the success message for the current API function and a blank line. Then makes 'name' the
 * current function.
 */
void kmu_next_call(struct kmu_app *app, struct reply *reply, const char *name);
/* Prints the status of each HSM after an operation that returned 'rc'. */
void kmu_print_nodes(const struct kmu_app *app, struct reply *reply, int rc);

#endif
