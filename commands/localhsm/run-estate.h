/*
 * Prepares the simulated account that a command uses, which is either the user's own account or a
 * temporary one.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_RUN_ESTATE_H
#define LOCALHSM_COMMANDS_LOCALHSM_RUN_ESTATE_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>

struct command_context;
struct error;
struct host;
struct lab_plan;
struct lab_user;
struct scratch;

/*
 * Describes the initial contents of a temporary simulated account. Unused fields are NULL or zero.
 */
struct fresh_contents {
	const char *snapshot;
	const char *plan_path;
	struct lab_plan *plan; /* The resources to create after the snapshot is loaded. */
	/*
	 * If there are crypto users, a cluster is created for them. Its admin's password is
	 * LOCALHSM_ADMIN_PASSWORD, which is set to a random password if it is empty.
	 */
	const struct lab_user *crypto_users;
	size_t n_crypto_users;
	const char *region; /* The Region of the cluster that is created for the crypto users. */
	const char *mode;   /* The mode of the new cluster. NULL means FIPS. */
	bool is_strict;
	/*
	 * True if the snapshot is of the user's own account, and the user's client configuration
	 * has already been copied to the temporary directory.
	 */
	bool has_users_client;
};

/*
 * Both of the following functions leave the simulated account open, and set LOCALHSM_HOME to its
 * path.
 */

/*
 * Opens the user's own simulated account, and creates it if necessary. Fails with ERR_RUN if the
 * account's database requires network access and 'keeps_network' is false.
 */
MUST_CHECK int run_use_estate(struct host *host, bool keeps_network, struct error *err);
/* Creates a simulated account and a client configuration in the temporary directory. */
MUST_CHECK int run_make_estate(struct command_context *context, const struct scratch *scratch,
    const struct fresh_contents *contents, struct error *err);

#endif
