/* The estate that the command and the endpoint use: the user's, or a throw-away one. */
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

/* The initial contents of a temporary estate. Unused fields are NULL or zero. */
struct fresh_contents {
	const char *snapshot;
	const char *plan_path;
	struct lab_plan *plan; /* applied after the snapshot is loaded */
	/*
	 * If there are crypto users, a cluster is created for them. Its admin's password is
	 * LOCALHSM_ADMIN_PASSWORD, which is set to a random password if it is empty.
	 */
	const struct lab_user *crypto_users;
	size_t n_crypto_users;
	const char *region; /* the Region of that cluster */
	const char *mode;   /* its mode; NULL means FIPS */
	bool is_strict;
	/* The directory has a copy of the user's client host, and the snapshot is the user's. */
	bool has_users_client;
};

/* Both functions leave the estate open in the host, and name it in the environment. */

/* Creates the user's estate if there is none. ERR_RUN if it needs a network that is not kept. */
MUST_CHECK int run_use_estate(struct host *host, bool keeps_network, struct error *err);
/* Makes an estate and its client host in the scratch directory. */
MUST_CHECK int run_make_estate(struct command_context *context, const struct scratch *scratch,
    const struct fresh_contents *contents, struct error *err);

#endif
