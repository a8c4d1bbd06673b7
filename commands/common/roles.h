/* Defines the flags for the 'needs' and 'roles' fields of struct command. */
#ifndef LOCALHSM_COMMANDS_COMMON_ROLES_H
#define LOCALHSM_COMMANDS_COMMON_ROLES_H

enum command_needs {
	/* Opens the estate, and stores it in 'app->host.estate'. */
	NEEDS_ESTATE = 1U << 0,
	/* Connects 'app->connection' to the cluster that --cluster-id selects. */
	NEEDS_CLUSTER = 1U << 1,
	/* Requires a logged-in user who has one of the roles in 'command->roles'. */
	NEEDS_LOGIN = 1U << 2,
	/* Logs in if the environment contains credentials, but doesn't require a login. */
	MAY_LOGIN = 1U << 4,
	/* Requires a login on both the source cluster and the destination cluster. */
	NEEDS_TWO_CLUSTERS = 1U << 5,
	/* Creates the estate if it doesn't exist. Use this flag with NEEDS_ESTATE. */
	MAY_CREATE_ESTATE = 1U << 6,
};

enum command_roles {
	BY_ADMIN = 1U << 0,
	BY_CRYPTO_USER = 1U << 1,
};

#endif
