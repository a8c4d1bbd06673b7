/*
 * Declares the state and helper functions that all localhsm commands share.
 *
 * main() calls app_init() at startup and app_done() before it exits. For each command, the
 * framework validates the options, and then calls app_prepare(), the command's 'run' hook,
 * app_finish(), and app_record(), in that order.
 *
 * app_prepare() opens the estate if the command sets the NEEDS_ESTATE flag. Some commands, such as
 * 'localhsm run' and 'localhsm doctor', omit that flag and open what they need themselves.
 *
 * A command should only handle options and output. The simulator's logic belongs in the src
 * directory, where other front ends can use it.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_APP_H
#define LOCALHSM_COMMANDS_LOCALHSM_APP_H

#include "base/attributes.h"
#include "base/secret.h"
#include "cli/command.h"
#include "commands/common/aws-settings.h"
#include "commands/common/journal-entry.h"
#include "lab/child.h"
#include "lab/renewal.h"
#include "lab/up.h"
#include "localhsm/cluster-name.h"
#include "localhsm/host.h"

struct error;
struct saved_inventory;

struct app {
	/* The open database and client configuration. Both are closed after each command. */
	struct host host;
	bool is_unrecorded; /* True if the command is omitted from the journal. */
	struct renewal renewal;
	struct cluster_names inventory_names; /* See app_name_inventory(). */
	/* The value of LOCALHSM_ADMIN_PASSWORD, or empty if the variable is not set. */
	struct secret admin_password;
	/*
	 * The settings from the user's AWS profile, for commands that imitate the AWS CLI. The
	 * --region option overrides the profile's Region.
	 */
	struct aws_settings aws;
	/*
	 * The original signal settings and core file limit, which are restored in child processes.
	 */
	struct inheritance inheritance;
	int exit_status; /* The exit status of the child process of 'localhsm run'. */
};
ASSERT_HOST_FIRST(struct app);

/*
 * Initializes 'app'. Copies the value of LOCALHSM_ADMIN_PASSWORD and wipes it from the environment,
 * where other processes could read it. Can fail with ERR_MEMORY.
 */
MUST_CHECK int app_init(struct app *app, struct error *err);
void app_done(struct app *app);
/*
 * Restores the value of LOCALHSM_ADMIN_PASSWORD, which app_init() wiped, so that getenv() and child
 * processes can read it. Can fail with ERR_MEMORY.
 */
MUST_CHECK int app_export_password(const struct app *app, struct error *err);

/*
 * Opens the cloudhsm-cli configuration so that clusters can be added. If the configured clusters no
 * longer exist, the new clusters replace them. The configuration files of the client libraries and
 * the Client SDK 3 tools are updated when the command finishes.
 */
MUST_CHECK int app_edit_config(struct app *app, struct error *err);

/*
 * Returns a struct lab, which bundles the estate and the client configuration for the lab_*()
 * functions. The estate and the configuration must already be open.
 */
struct lab app_lab(const struct app *app);

/*
 * Makes the command's hints, warnings, and errors show the names of an inventory's clusters instead
 * of the estate's. Returns the names, so that a document can show them too.
 */
const struct cluster_names *app_name_inventory(
    struct app *app, const struct saved_inventory *saved);
void app_annotate(void *context, const char *text, struct bytes *out);

/* The command-line framework calls these functions before and after each command. */
int app_settings(struct command_context *context, const struct args *args, const char **output,
    struct error *err);
int app_prepare(struct command_context *context, const struct command *command,
    const struct args *args, struct error *err);
void app_finish(struct command_context *context, const struct command *command);
void app_record(struct command_context *context, const struct command_result *result);
/* Callbacks for warnings and progress. 'context' must point to the struct command_context. */
void app_warn(void *context, const char *text);
void app_show_progress(void *context, const char *what, size_t done, size_t total);

#endif
