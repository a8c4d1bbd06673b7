/* Declares the functions that are private to src/host. */
#ifndef LOCALHSM_HOST_HOME_PRIVATE_H
#define LOCALHSM_HOST_HOME_PRIVATE_H

#include "base/attributes.h"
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
 * If the error is ERR_ESTATE_MISSING and the process runs under sudo, adds a hint about preserving
 * LOCALHSM_HOME.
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
 * Shells don't expand "~" in quotes or in environment files, so this function expands a leading
 * "~". It doesn't do so if the unexpanded path exists.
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
 * Returns ERR_RUN if the process is in a sandbox, but can't read the file that says which
 * directories it may use.
 */
MUST_CHECK int home_check_sandbox_access(struct error *err);
/*
 * Returns the sandbox's state directory if this process should use it instead of the default
 * directory 'default_estate'. Otherwise, returns NULL. 'default_estate' may be NULL.
 */
const char *home_sandbox_estate(const char *default_estate);
/*
 * Checks the directories in 'home' against the sandbox's rules, and returns ERR_RUN if one is
 * forbidden. A path that leads to one of the sandbox's own directories is replaced with that
 * directory's real path.
 */
MUST_CHECK int home_apply_sandbox(struct home *home, struct error *err);
/*
 * If a sandboxed process would write its log to one of the user's own client directories, redirects
 * the log into the sandbox. Returns 0 or ERR_MEMORY.
 */
MUST_CHECK int home_redirect_log(struct config *config, struct error *err);

/*
 * Returns ERR_SUDO_DROPPED if sudo removed an environment variable, such as LOCALHSM_HOME, that
 * pointed to a different directory. The message shows how to preserve the variable.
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
 * Opens the log early, so that errors can be logged before host_open_client() succeeds. If the
 * configuration can't be read, opens the default log, provided that the client directory exists.
 * 'host->log' stays NULL if the log can't be written.
 */
void host_ensure_log(struct host *host, const char *config_file);
void host_close_log(struct host *host);

/*
 * Installs the fault injection callbacks if the process runs under 'localhsm drill'. 'host->home'
 * must already be set.
 */
void host_join_trial(struct host *host);

#endif
