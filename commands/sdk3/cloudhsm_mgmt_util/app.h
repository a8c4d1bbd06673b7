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
	/*
	 * The HSM that the user selected with the 'server' command. If this is NULL, commands run
	 * on all HSMs.
	 */
	const struct cmu_server *selected;
	const struct command *command; /* The command that is currently running. */
};
void cmu_done(struct cmu_app *app);

/*
 * Flag for the 'needs' field of struct command. The command works only after the user has selected
 * one HSM with the 'server' command.
 */
#define CMU_SERVER_MODE (1U << 8)
/* Flag for the 'roles' field of struct command. Any logged-in user can run the command. */
#define CMU_ANY_LOGIN (1U << 8)

/* The command-line framework calls these functions through struct program. */
int cmu_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
void cmu_prompt(void *app, char *buffer, size_t size);

/*
 * Returns true if commands should be sent to this server (HSM). Commands go to all connected
 * servers, unless the user has selected a single server.
 */
bool cmu_is_target(const struct cmu_app *app, const struct cmu_server *server);
/* Returns the number of servers (HSMs) that the next command will be sent to. */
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
	void *data; /* Command-specific data for the callback that runs on each server. */
	/*
	 * Collects the output that cmu_for_each_server_to() prints or saves to a file. Escape any
	 * untrusted text before appending it.
	 */
	struct bytes out;
	/* cmu_for_each_server() updates the following fields as it runs the command on each HSM. */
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
	/* If true, "<command> success on server ..." is printed when 'run' succeeds. */
	bool prints_success;
	/*
	 * If true, the command doesn't count as an HSM request, so injected failures such as
	 * throttling don't affect it.
	 */
	bool skips_faults;
	enum cmu_recovery recovery;
	/*
	 * True if AWS documents which prompt, such as "Retry/Ignore/Abort?", appears when this
	 * command fails. False if we had to guess.
	 */
	bool is_recovery_known;
	/*
	 * If this is not NULL, a failure is reported as "<action> on server ... failed" instead of
	 * "<command> failed on server ...".
	 */
	const char *action;
};
#define CMU_STEP(...) (&(const struct cmu_step){__VA_ARGS__})

/*
 * Runs the current command on each server (HSM) in turn. On each server, first checks that the
 * logged-in user's role allows the command. If the command fails on one server, the changes on
 * earlier servers are not undone. Returns the first error.
 */
MUST_CHECK int cmu_for_each_server(struct cmu_call *call, struct error *err);
/*
 * Runs a command on each server, like cmu_for_each_server(). Then writes the output that was
 * collected in call->out to the file 'path', or prints it if 'path' is NULL.
 */
MUST_CHECK int cmu_for_each_server_to(struct cmu_call *call, const char *path, struct error *err);
/*
 * Prints the CAUTION banner and asks whether to continue. If the user has selected a single server,
 * sets *agreed to true without asking.
 */
MUST_CHECK int cmu_confirm(const struct cmu_call *call, bool *agreed, struct error *err);
/* Calls cmu_confirm(), and then cmu_for_each_server() if the user agrees. */
MUST_CHECK int cmu_confirm_and_run(struct cmu_call *call, struct error *err);
/* A 'run' callback for simple commands. It only calls cmu_for_each_server(). */
int cmu_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err);
/* Prints "<command> success on server ..." for the current server. */
void cmu_print_success(const struct cmu_call *call);
/* Prints 'text' as command output, and then frees it. */
MUST_CHECK int cmu_print_output(struct reply *reply, struct bytes *text, struct error *err);

#endif
