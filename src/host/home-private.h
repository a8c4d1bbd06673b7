/* Declares the functions that are private to src/host. */
#ifndef LOCALHSM_HOST_HOME_PRIVATE_H
#define LOCALHSM_HOST_HOME_PRIVATE_H

#include "base/attributes.h"
#include "localhsm/client.h"
#include "localhsm/host.h"

struct error;

/*
 * Finds localhsm's directories from the environment and the installation prefix, and stores them in
 * 'home'. 'find_prefix' may be NULL. The possible errors are the same as for host_find().
 */
MUST_CHECK int home_find(
    struct home *home, host_prefix_fn *find_prefix, enum home_use use, struct error *err);
void home_done(struct home *home);
/*
 * If the estate wasn't found (ERR_ESTATE_MISSING) and the process runs under sudo, adds a hint that
 * explains how to pass LOCALHSM_HOME through sudo.
 */
void home_add_sudo_hint(const struct home *home, struct error *err);

/* Environment variables that select localhsm's directories. */
#define HOME_VARIABLE "LOCALHSM_HOME"
#define STATE_VARIABLE "XDG_STATE_HOME"
#define CLIENT_VARIABLE "LOCALHSM_CLIENT"
/*
 * The path of the default state directory. BELOW_STATE is relative to $XDG_STATE_HOME, and
 * BELOW_HOME is relative to $HOME.
 */
#define BELOW_STATE "localhsm"
#define BELOW_HOME ".local/state/" BELOW_STATE

/* Returns the value of an environment variable, or NULL if it is unset or empty. */
const char *home_variable(const char *name);
/* Parses a numeric user or group ID. Returns false if 'text' is NULL or isn't a valid ID. */
bool home_read_id(const char *text, unsigned *number);
/*
 * Converts a path from an environment variable to an absolute path, which the caller must free. On
 * failure, returns NULL and sets errno.
 *
 * A leading "~" is expanded to the home directory, because shells don't expand it in quotes or in
 * environment files. However, if the path exists with a literal "~", it isn't expanded.
 */
char *home_resolve(const char *path);

/*
 * Returns the installation prefix if it contains a client configuration, and otherwise NULL. The
 * caller must free the result. 'find_prefix' may be NULL.
 */
char *home_find_prefix(host_prefix_fn *find_prefix);
/*
 * Finds the client configuration directories, and stores them in the 'client', 'own', and 'prefix'
 * fields of 'home'. 'home->estate' must already be set.
 */
MUST_CHECK int home_find_client(
    struct home *home, host_prefix_fn *find_prefix, enum home_use use, struct error *err);

/*
 * 'localhsm drill' and 'localhsm run' can run a command in a temporary directory, called a sandbox.
 * The next four functions keep the command's processes inside that sandbox. They have no effect on
 * other processes.
 */
/*
 * Returns ERR_RUN if this process runs under 'localhsm run' or 'localhsm drill', but can't read the
 * file that lists the directories that it may use.
 */
MUST_CHECK int home_check_sandbox_access(struct error *err);
/*
 * Returns the directory of the temporary estate that 'localhsm run' or 'localhsm drill' created for
 * this command. Returns NULL if the process should use its usual estate directory,
 * 'default_estate', instead. 'default_estate' may be NULL.
 */
const char *home_sandbox_estate(const char *default_estate);
/*
 * Returns ERR_RUN if this process runs in a sandbox and isn't allowed to use the directories in
 * 'home'.
 *
 * A path in 'home' may be an alias, such as a bind mount, for one of the sandbox's own directories.
 * This function replaces such an alias with the directory's original path.
 */
MUST_CHECK int home_apply_sandbox(struct home *home, struct error *err);
/*
 * Keeps a sandboxed process from writing its log to the user's permanent client directory. If the
 * configured log file is in that directory, the configuration is changed to use a file in the
 * sandbox. A Client SDK 3 configuration is left alone, because its log is always in the client
 * directory that home_apply_sandbox() allowed. Returns 0 or ERR_MEMORY.
 */
MUST_CHECK int home_redirect_log(struct config *config, struct error *err);

/*
 * Returns ERR_SUDO_DROPPED if sudo removed an environment variable such as LOCALHSM_HOME, and the
 * program would use the wrong directory as a result. The error message shows how to pass the
 * variable through sudo.
 */
MUST_CHECK int home_check_sudo(const struct home *home, struct error *err);

/*
 * Decides whether to accept a request that AWS might reject, and logs the decision. Returns true
 * unless strict mode is on. 'id' is an enum leniency_id.
 */
bool host_allows_leniency(struct host *host, unsigned id);
/*
 * Installs a callback that logs a warning when an HSM or backup is created from HSMs that are out
 * of sync. Call this function right after opening 'host->estate'.
 */
void host_set_copy_logger(struct host *host);

/*
 * Opens the client log early, so that errors can be logged before host_open_client() succeeds. If
 * the configuration can't be read but the client directory exists, the default log file is used.
 * 'host->log' stays NULL if the log can't be written.
 */
void host_ensure_log(struct host *host, const char *config_file);
void host_close_log(struct host *host);

/*
 * Installs the fault injection callbacks if the process runs under 'localhsm drill'. 'host->home'
 * must already be set.
 */
void host_join_trial(struct host *host);
/* Tells the drill, if there is one, through which libraries this process uses the HSMs. */
void host_note_library(const struct host *host, enum client_library opened);

#endif
