/* Finds where files are, for host.c; and what the files that do so share. */
#ifndef LOCALHSM_HOST_HOME_PRIVATE_H
#define LOCALHSM_HOST_HOME_PRIVATE_H

#include "base/attributes.h"
#include "localhsm/host.h"

struct error;

/*
 * Finds out where files are, from the environment and the prefix. Errors as host_find. find_prefix
 * may be NULL.
 */
MUST_CHECK int home_find(
    struct home *home, host_prefix_fn *find_prefix, enum home_use use, struct error *err);
void home_done(struct home *home);
/* Adds advice to an ERR_ESTATE_MISSING under sudo. Leaves other errors alone. */
void home_add_sudo_hint(const struct home *home, struct error *err);

/* Variables of the environment that name places. */
#define HOME_VARIABLE "LOCALHSM_HOME"
#define STATE_VARIABLE "XDG_STATE_HOME"
#define CLIENT_VARIABLE "LOCALHSM_CLIENT"
/* The estate's directory below $XDG_STATE_HOME, and below $HOME. */
#define BELOW_STATE "localhsm"
#define BELOW_HOME ".local/state/" BELOW_STATE

/* home.c */
/* The value of a variable; NULL if it is not set or empty. */
const char *home_variable(const char *name);
/* Reads the number of a user or group; false for anything else. */
bool home_read_id(const char *text, unsigned *number);
/*
 * The absolute path of what a variable names, in fresh memory; NULL with errno set. "~" is the home
 * directory unless a file of that name exists: no shell has replaced it in quotes or in a file of
 * variables.
 */
char *home_resolve(const char *path);

/* home-client.c */
/* The prefix in fresh memory, or NULL if it is no client host. find_prefix may be NULL. */
char *home_find_prefix(host_prefix_fn *find_prefix);
/* Sets client, own and prefix. estate is set. */
MUST_CHECK int home_find_client(
    struct home *home, host_prefix_fn *find_prefix, enum home_use use, struct error *err);

/* home-sandbox.c: for a process under a drill, or under run with a temporary estate. */
/* ERR_RUN if the process cannot tell which places it may use. */
MUST_CHECK int home_check_sandbox_access(struct error *err);
/* The estate to use in place of the usual one, which may be NULL; NULL if the usual one stays. */
const char *home_sandbox_estate(const char *default_estate);
/* Calls the places of the sandbox by their own names, and refuses those of the user. ERR_RUN. */
MUST_CHECK int home_apply_sandbox(struct home *home, struct error *err);
/* Moves a log on a client host of the user to that of the sandbox. ERR_MEMORY. */
MUST_CHECK int home_redirect_log(struct config *config, struct error *err);

/* home-sudo.c: ERR_SUDO_DROPPED, with the command line that keeps the variables. */
MUST_CHECK int home_check_sudo(const struct home *home, struct error *err);

/* strict.c: reads the setting for an enum leniency_id, and logs the result. */
bool host_allows_leniency(struct host *host, unsigned id);
/* Has the estate, which was just opened, name copies of HSMs that disagree in the log. */
void host_set_copy_logger(struct host *host);

/* host.c */

/*
 * For an error that comes before host_open_client has opened the log: opens that of the
 * configuration, or the default one if the configuration cannot be read. It makes no client host.
 * host->log stays NULL if that log cannot be written.
 */
void host_ensure_log(struct host *host, const char *config_file);
void host_close_log(struct host *host);

/* trial.c: once the home is known. In a trial of the drill it sets that port. */
void host_join_trial(struct host *host);

#endif
