/* The state of cloudhsm_mgmt_util, and how a command goes to one server after the other. */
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
	char label[64];                /* "0(10.0.2.9)" */
	struct connection *connection; /* NULL: it did not answer at the start */
};

struct cmu_app {
	struct sdk3_app base;
	struct cmu_server *servers;
	size_t n_servers;
	const struct cmu_server *chosen; /* in server mode; otherwise NULL */
	const struct command *command;   /* the one that runs */
};
void cmu_done(struct cmu_app *app);

/* Bits of a command's needs and roles, besides those of roles.h. */
#define CMU_SERVER_MODE (1U << 8)
#define CMU_ANY_LOGIN (1U << 8)

/* Hooks of struct program. */
int cmu_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
void cmu_prompt(void *app, char *buffer, size_t size);

/* Whether commands go to the server now, and to how many servers they go. */
bool cmu_is_addressed(const struct cmu_app *app, const struct cmu_server *server);
size_t cmu_count(const struct cmu_app *app);
/* ERR_SERVER_UNKNOWN, also for one that is not connected. */
MUST_CHECK int cmu_find_server(const struct cmu_app *app, uint64_t number,
    const struct cmu_server **server, struct error *err);
/* Reads the status, and refuses an HSM that has become an hsm2m.medium meanwhile. */
MUST_CHECK int cmu_reach(
    const struct cmu_server *server, struct hsm_status *status, struct error *err);

/* One run of a command. */
struct cmu_call {
	struct cmu_app *app;
	const struct args *args;
	struct reply *reply;
	void *data;       /* the command's own */
	struct bytes out; /* safe text for cmu_each_to */
	/* For each server: */
	const struct cmu_server *server;
	struct connection *connection;
	struct hsm_status status;
	size_t succeeded; /* servers before this one */
};

/* What the tool asks after a server has refused. */
enum cmu_recovery { CMU_GO_ON, CMU_RETRY_IGNORE_ABORT, CMU_RETRY_ROLLBACK_IGNORE };

/* What a command does on one server. It is the data of the command's entry. */
struct cmu_step {
	int (*run)(struct cmu_call *call, struct error *err);
	bool says_success;  /* "<command> success on server …" */
	bool is_no_request; /* no fault counts it */
	enum cmu_recovery recovery;
	bool is_recovery_known; /* from AWS's documentation */
	const char *doing; /* "<doing> on server … failed"; NULL: "<command> failed on server …" */
};
#define CMU_STEP(...) (&(const struct cmu_step){__VA_ARGS__})

/*
 * Runs the step on each server whose login has one of the command's roles. What one server has done
 * stays done, whatever the next one answers. Returns the first refusal.
 */
MUST_CHECK int cmu_each(struct cmu_call *call, struct error *err);
/* The same for a step that appends to call->out, which goes to a file; path NULL: to the answer. */
MUST_CHECK int cmu_each_to(struct cmu_call *call, const char *path, struct error *err);
/* Shows the banner, except in server mode, and asks whether to continue. */
MUST_CHECK int cmu_confirm(const struct cmu_call *call, bool *agreed, struct error *err);
MUST_CHECK int cmu_each_confirmed(struct cmu_call *call, struct error *err);
/* The run of a command that only has a step. */
int cmu_run(struct command_context *context, const struct args *args, struct reply *reply,
    struct error *err);
/* Prints "<command> success on server …". */
void cmu_say_success(const struct cmu_call *call);
/* Moves text to the answer. */
MUST_CHECK int cmu_show(struct reply *reply, struct bytes *text, struct error *err);

#endif
