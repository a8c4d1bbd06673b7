/*
 * Declares the state and helpers of cloudhsm_mgmt_util (CMU), the Client SDK 3 tool for managing
 * users.
 *
 * CMU calls each HSM a server, and has a separate connection and login for each one. A command
 * defines a struct cmu_step, which cmu_for_each_server() runs on the servers in order. In server
 * mode, the step runs only on the selected server.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_CLOUDHSM_MGMT_UTIL_APP_H
#define LOCALHSM_COMMANDS_SDK3_CLOUDHSM_MGMT_UTIL_APP_H

#include "base/bytes.h"
#include "cli/args.h"
#include "commands/common/roles.h"
#include "commands/sdk3/hsm.h"
#include "commands/sdk3/sdk3.h"

#define CMU_PORT 2225U
#define CMU_PROMPT "aws-cloudhsm>"

struct cmu_server {
	size_t number;
	const char *address;
	char label[64];                /* The server's number and address, such as "0(10.0.2.9)". */
	struct connection *connection; /* NULL if the HSM was unreachable when the tool started. */
};

struct cmu_app {
	struct sdk3_app base;
	struct cmu_server *servers;
	size_t n_servers;
	/* The selected server in server mode, or NULL otherwise. */
	const struct cmu_server *selected;
	const struct command *command; /* The command that is currently running. */
};
void cmu_done(struct cmu_app *app);

/*
 * CMU_SERVER_MODE is a flag for the 'needs' field of struct command. CMU_ANY_LOGIN is a flag for
 * its 'roles' field, in addition to the flags in roles.h.
 */
#define CMU_SERVER_MODE (1U << 8)
#define CMU_ANY_LOGIN (1U << 8)

/* These functions are callbacks for struct program. */
int cmu_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
void cmu_prompt(void *app, char *buffer, size_t size);

/*
 * Returns true if commands currently run on this server. The server must be connected, and in
 * server mode it must also be selected.
 */
bool cmu_is_target(const struct cmu_app *app, const struct cmu_server *server);
/* Returns the number of servers on which commands currently run. */
size_t cmu_target_count(const struct cmu_app *app);
/* Finds a server by number. Returns ERR_SERVER_UNKNOWN if it doesn't exist or isn't connected. */
MUST_CHECK int cmu_find_server(const struct cmu_app *app, uint64_t number,
    const struct cmu_server **server, struct error *err);
/*
 * Gets an HSM's status. Fails if the HSM is unreachable, or if it has been migrated to
 * hsm2m.medium, which Client SDK 3 doesn't support.
 */
MUST_CHECK int cmu_get_status(
    const struct cmu_server *server, struct hsm_status *status, struct error *err);

/* The state of one invocation of a command. */
struct cmu_call {
	struct cmu_app *app;
	const struct args *args;
	struct reply *reply;
	void *data; /* Command-specific data for the step function. */
	/* Output for cmu_for_each_server_to(). Untrusted text must already be escaped. */
	struct bytes out;
	/* The remaining fields are updated for each server. */
	const struct cmu_server *server;
	struct connection *connection;
	struct hsm_status status;
	size_t succeeded; /* Number of servers on which the command has succeeded so far. */
};

/* Selects the choices that the user is offered when a command fails on a server. */
enum cmu_recovery { CMU_CONTINUE, CMU_RETRY_IGNORE_ABORT, CMU_RETRY_ROLLBACK_IGNORE };

/*
 * Describes what a command does on one server. The 'data' field of struct command points to this
 * struct.
 */
struct cmu_step {
	int (*run)(struct cmu_call *call, struct error *err);
	bool prints_success; /* If true, prints "<command> success on server ..." after the step. */
	bool skips_faults;   /* If true, the step doesn't count as a request for fault injection. */
	enum cmu_recovery recovery;
	bool is_recovery_known; /* True if AWS documents the 'recovery' choices for this command. */
	/*
	 * Replaces the default error line, "<command> failed on server ...", with "<action> on
	 * server ... failed". May be NULL.
	 */
	const char *action;
};
#define CMU_STEP(...) (&(const struct cmu_step){__VA_ARGS__})

/*
 * Runs the command's step on each server, after checking that the user who is logged in there has a
 * permitted role. A failure on one server doesn't undo the changes on earlier servers. Returns the
 * first error.
 */
MUST_CHECK int cmu_for_each_server(struct cmu_call *call, struct error *err);
/*
 * Works like cmu_for_each_server(), for a step that appends output to call->out. Writes the output
 * to 'path', or prints it if 'path' is NULL.
 */
MUST_CHECK int cmu_for_each_server_to(struct cmu_call *call, const char *path, struct error *err);
/*
 * Prints the CAUTION banner and asks whether to continue. In server mode, sets *agreed without
 * asking.
 */
MUST_CHECK int cmu_confirm(const struct cmu_call *call, bool *agreed, struct error *err);
/* Calls cmu_confirm(), and then cmu_for_each_server() if the user agrees. */
MUST_CHECK int cmu_confirm_and_run(struct cmu_call *call, struct error *err);
/* The 'run' callback for a command that only needs to run its step on each server. */
int cmu_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err);
/* Prints "<command> success on server ..." for the current server. */
void cmu_print_success(const struct cmu_call *call);
/* Prints 'text' as command output, and then frees it. */
MUST_CHECK int cmu_print_output(struct reply *reply, struct bytes *text, struct error *err);

#endif
