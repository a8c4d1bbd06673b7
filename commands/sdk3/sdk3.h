/*
 * Declares the code that the two Client SDK 3 tools, key_mgmt_util and cloudhsm_mgmt_util, share.
 *
 * A tool calls sdk3_init() at startup, sdk3_open() before it connects to HSMs, and sdk3_done()
 * before it exits.
 */
#ifndef LOCALHSM_COMMANDS_SDK3_SDK3_H
#define LOCALHSM_COMMANDS_SDK3_SDK3_H

#include "cli/lines.h"
#include "commands/common/journal-entry.h"
#include "localhsm/estate.h"
#include "localhsm/host.h"
#include "localhsm/user.h"

#define SDK3_VERSION "3.4.4"
#define SDK3_NOTICE                                                                                \
	"This is localhsm " LOCALHSM_VERSION ", a simulation of AWS CloudHSM on this machine: "    \
	"no real HSM is reached"
#define SDK3_ENVIRONMENT                                                                           \
	"LOCALHSM_HOME\tThe directory that stores the estate.\n"                                   \
	"LOCALHSM_CLIENT\tThe directory to use instead of /opt/cloudhsm for the client's "         \
	"configuration and logs."

/*
 * The state that is common to key_mgmt_util and cloudhsm_mgmt_util. Each tool must embed this
 * struct as the first field of its own state.
 */
struct sdk3_app {
	struct host host;
	const char *name; /* The program's name. */
	char *history_path;
	/*
	 * Selects whether to simulate older or newer releases of Client SDK 3. This setting is read
	 * once, when the tool connects.
	 */
	enum sdk3_dialect dialect;
};
ASSERT_HOST_FIRST(struct sdk3_app);

void sdk3_init(struct sdk3_app *app, const char *name);
void sdk3_done(struct sdk3_app *app);

/*
 * Loads the client configuration and opens app->host.client. Does nothing if the client is already
 * open. Returns the same errors as host_open_sdk3().
 *
 * 'file' is the path of a cloudhsm_mgmt_util.cfg file, or NULL to use cloudhsm_client.cfg. The
 * client supports only one CA certificate per cluster, but cloudhsm_mgmt_util.cfg can specify one
 * per HSM. We therefore treat each HSM in that file as a separate cluster.
 */
MUST_CHECK int sdk3_open(struct command_context *context, const char *file, struct error *err);

/* Returns the path of the command history file, or NULL. This is a callback for struct program. */
const char *sdk3_history_path(void *app);

/*
 * Converts a user type (CU, CO, PCO, PRECO, or AU) to a role. Returns ERR_USER_TYPE for any other
 * string.
 */
MUST_CHECK int sdk3_role(const char *type, enum user_role *role, struct error *err);

/* An HSM return code and its message. */
struct sdk3_code {
	unsigned number;  /* The numeric return code, such as 0xc6. */
	const char *kind; /* The error category, such as "HSM Error". */
	const char *text; /* The message, such as "Key Access is denied". */
};
/*
 * Returns the HSM return code for 'rc', which is 0 or a localhsm error. Returns NULL if the error
 * doesn't come from an HSM, such as a missing file.
 */
const struct sdk3_code *sdk3_code_of(int rc);
/*
 * Returns true for the generic "invalid input" code, which doesn't identify the cause of the error.
 */
bool sdk3_code_is_generic(const struct sdk3_code *code);
/* Returns true if localhsm's use of this return code is a guess. */
bool sdk3_code_is_guessed(const struct sdk3_code *code);
/* Looks up a return code by number. Returns NULL if the number is unknown. */
const struct sdk3_code *sdk3_code_numbered(uint64_t number);

extern const struct command sdk3_help;

#endif
