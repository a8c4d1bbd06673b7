/*
 * Prepares the estate that a command uses, which is either the user's own estate or a temporary
 * one.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_RUN_ESTATE_H
#define LOCALHSM_COMMANDS_LOCALHSM_RUN_ESTATE_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>

struct bytes;
struct command_context;
struct error;
struct host;
struct lab_plan;
struct lab_user;
struct scratch;

/* Describes the initial contents of a temporary estate. Unused fields are NULL or zero. */
struct fresh_contents {
	const char *snapshot;
	struct bytes *expired; /* Receives the lines from snapshot_list_expired(). */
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
	/*
	 * True if the temporary directory already contains a copy of the user's client
	 * configuration. If so, the 'snapshot' field names a snapshot of the user's permanent
	 * estate.
	 */
	bool has_users_client;
};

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
