/*
 * Declares the state and helpers of key_mgmt_util (KMU), the Client SDK 3 tool for managing keys.
 *
 * AWS's tool prints the name and return code of each HSM API function that it calls, such as
 * Cfm3FindKey. We imitate that output by tracking the current function in app->call. Before each
 * command, kmu_prepare() connects to the cluster and initializes app->call. The command prints the
 * return code of each function that succeeds. If a function fails, kmu_trailer() prints its return
 * code.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_APP_H
#define LOCALHSM_COMMANDS_SDK3_KEY_MGMT_UTIL_APP_H

#include "cli/args.h"
#include "commands/sdk3/sdk3.h"
#include "localhsm/key.h"
#include "localhsm/quorum.h"

#define KMU_FILE_MAX ((size_t)1024 * 1024)

/*
 * Flags for the 'needs' field of struct command. KMU_CLUSTER means that the command connects to the
 * cluster. KMU_SKIP_FAULTS exempts the command from injected failures such as throttling.
 */
enum { KMU_CLUSTER = 1U << 0, KMU_SKIP_FAULTS = 1U << 1 };
/*
 * The user types that may run a command: crypto officer (CO) and crypto user (CU). Use these flags
 * in the 'roles' field of struct command. Setting either flag implies KMU_CLUSTER, so the command
 * connects to the cluster.
 */
enum { KMU_CO = 1U << 0, KMU_CU = 1U << 1 };

enum kmu_layout {
	KMU_NO_INDENT = 1U << 0,       /* Don't indent the line with the return code. */
	KMU_NODES = 1U << 1,           /* End the output with the status of each HSM. */
	KMU_NODES_NO_INDENT = 1U << 2, /* Don't indent the HSM status lines. */
};

/*
 * Describes how a command prints its result. 'name' is the HSM API function to mention, such as
 * Cfm3FindKey. 'layout' contains formatting flags (enum kmu_layout).
 */
struct kmu_call {
	const char *name;
	unsigned layout;
};
/*
 * Creates the value of a command's 'data' field. The value names the first HSM API function that
 * appears in the command's output, such as Cfm3FindKey.
 */
#define KMU_CALL(...) (&(const struct kmu_call){__VA_ARGS__})

struct kmu_app {
	struct sdk3_app base;
	struct connection *connection;
	/* The remaining fields apply only to the current command. */
	const struct command *command;
	struct kmu_call call; /* The HSM API function to name in the output, such as Cfm3FindKey. */
	uint32_t missing_from; /* Bit n is set if HSM n doesn't have the key. */
};

/* app.c */

/*
 * Runs before each command. If the command needs a cluster, connects to the cluster and checks the
 * logged-in user's role.
 */
MUST_CHECK int kmu_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
/*
 * Runs after each command, and prints the latest warning from the cluster connection, if any.
 * Warnings about problems that will resolve themselves are skipped.
 */
void kmu_finish(struct command_context *context, const struct command *command);

/* answer.c */

/*
 * Prints the last lines of a command's output. If the command failed, prints the return code. If
 * the command has the KMU_NODES flag, also prints the status of each HSM.
 */
void kmu_trailer(struct command_context *context, const struct command *command,
    struct reply *reply, const struct error *err);
/* Prints the success message for the current API function (app->call). */
void kmu_print_success(const struct kmu_app *app, struct reply *reply);
/*
 * Prints a success message for the HSM API function that just finished, followed by a blank line.
 * Then makes 'name' the current function, so that later messages refer to it.
 */
void kmu_next_call(struct kmu_app *app, struct reply *reply, const char *name);
/* Prints the status of each HSM after an operation that returned 'rc'. */
void kmu_print_nodes(const struct kmu_app *app, struct reply *reply, int rc);

#endif
