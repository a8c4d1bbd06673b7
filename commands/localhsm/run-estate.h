/*
 * Prepares the estate that a command uses, which is either the user's own estate or a temporary
 * one.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_RUN_ESTATE_H
#define LOCALHSM_COMMANDS_LOCALHSM_RUN_ESTATE_H

#include "base/attributes.h"

#include <stddef.h>
#include <sys/stat.h>

struct app;
struct command_context;
struct error;
struct host;
struct lab_plan;
struct lab_user;
struct scratch;

/* Describes the initial contents of a temporary estate. Unused fields are NULL or zero. */
struct fresh_contents {
	const char *snapshot;
	const char *plan_path;
	/* The parsed --apply file. Its resources are created after any snapshot has been loaded. */
	struct lab_plan *plan;
	/*
	 * The crypto users to create in a new cluster. No cluster is created if this array is
	 * empty. The cluster's admin password comes from LOCALHSM_ADMIN_PASSWORD. If that variable
	 * is empty, it is set to a random password.
	 */
	const struct lab_user *crypto_users;
	size_t n_crypto_users;
	const char *region; /* The Region of the new cluster. */
	const char *mode;   /* The mode of the new cluster. NULL means FIPS. */
	bool is_strict;
	/* The value of the 'lag' setting, which applies after the resources are created. */
	const char *lag;
	bool needs_waits; /* True to replace a stored 'lag none' with 'lag short'. */
	/* True if the estate and the client configuration are copies from run_copy_own_estate(). */
	bool is_copy;
	struct stat original; /* With 'is_copy', the directory of the user's estate. */
	/* True to leave the copy of the client configuration as it is, even if it has no cluster.
	 */
	bool keeps_client;
};

/*
 * Saves the user's estate and client configuration in the temporary directory, and makes 'contents'
 * refer to them. Does nothing if the user has no estate yet. Leaves the estate closed.
 */
MUST_CHECK int run_copy_own_estate(struct app *app, const struct scratch *scratch,
    struct fresh_contents *contents, struct error *err);

/* Both of the following functions leave the estate open, and set LOCALHSM_HOME to its path. */

/*
 * Opens the user's permanent estate, and creates it if necessary. Pass false for 'keeps_network' if
 * the child process will have no network access. The function then returns ERR_RUN if the estate's
 * database requires a network connection.
 */
MUST_CHECK int run_use_estate(struct host *host, bool keeps_network, struct error *err);
/*
 * Creates an estate and a client configuration in the temporary directory. If a group may use the
 * user's own estate, it may use this one too.
 */
MUST_CHECK int run_make_estate(struct command_context *context, const struct scratch *scratch,
    const struct fresh_contents *contents, struct error *err);

#endif
