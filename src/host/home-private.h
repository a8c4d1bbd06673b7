/* Declares the functions that are private to src/host. */
#ifndef LOCALHSM_HOST_HOME_PRIVATE_H
#define LOCALHSM_HOST_HOME_PRIVATE_H

#include "base/attributes.h"
#include "localhsm/host.h"

struct error;

/*
 * Fills 'home' from the environment and the installation prefix. 'find_prefix' may be NULL. Returns
 * the errors of host_find().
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
/* The default state directory, relative to $XDG_STATE_HOME and to $HOME. */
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
 * A leading "~" is expanded unless the literal path exists, because shells don't expand it in
 * quotes or in environment files.
 */
char *home_resolve(const char *path);

/*
 * Returns the installation prefix if it contains a client configuration, and otherwise NULL. The
 * caller must free the result. 'find_prefix' may be NULL.
 */
char *home_find_prefix(host_prefix_fn *find_prefix);
/*
 * Sets the 'client', 'own', and 'prefix' fields of 'home'. The 'estate' field must already be set.
 */
MUST_CHECK int home_find_client(
    struct home *home, host_prefix_fn *find_prefix, enum home_use use, struct error *err);

/*
 * The next four functions confine processes that 'localhsm drill' or 'localhsm run' started in a
 * sandbox. They have no effect on other processes.
 */
/* Returns ERR_RUN if the process is in a sandbox but can't read which directories it may use. */
MUST_CHECK int home_check_sandbox_access(struct error *err);
/*
 * Returns the sandbox's state directory if it should replace 'default_estate', and otherwise NULL.
 * 'default_estate' may be NULL.
 */
const char *home_sandbox_estate(const char *default_estate);
/*
 * Replaces aliases of the sandbox's directories in 'home' with their real paths. Returns ERR_RUN if
 * 'home' refers to a directory that the sandbox forbids.
 */
MUST_CHECK int home_apply_sandbox(struct home *home, struct error *err);
/*
 * If the configured log file is in one of the user's own client directories, redirects it to the
 * sandbox. Returns 0 or ERR_MEMORY.
 */
MUST_CHECK int home_redirect_log(struct config *config, struct error *err);

/*
 * Returns ERR_SUDO_DROPPED if sudo removed a variable that selected another directory. The message
 * shows how to preserve the variable.
 */
MUST_CHECK int home_check_sudo(const struct home *home, struct error *err);

/* Returns true unless strict mode is on, and logs the decision. 'id' is an enum leniency_id. */
bool host_allows_leniency(struct host *host, unsigned id);
/*
 * Installs a callback that logs a warning when a new HSM or backup is copied from HSMs whose
 * contents differ. Call it right after opening 'host->estate'.
 */
void host_set_copy_logger(struct host *host);

/*
 * Opens the log, for errors that occur before host_open_client() has opened it. If the
 * configuration can't be read, the default log is used, but no client directory is created for it.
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
