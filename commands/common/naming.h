/*
 * Fills in the cluster ID for a cluster that was configured only by IP address. A configuration
 * file can contain several clusters only if each has an ID.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_NAMING_H
#define LOCALHSM_COMMANDS_COMMON_NAMING_H

#include "base/attributes.h"

struct config;
struct error;
struct estate;

enum naming {
	NAMING_NEEDLESS, /* Every configured cluster already has an ID. */
	NAMING_DONE,     /* The missing cluster ID was added to the configuration. */
	/* No simulated HSM has any of the configured addresses, so nothing was changed. */
	NAMING_UNKNOWN,
};

/* Returns true if the configuration contains a cluster without an ID. */
bool naming_is_due(const struct config *config);
/*
 * Adds the missing cluster ID to 'config', by finding the cluster that has the configured HSM
 * addresses. Stores the outcome in '*naming'. 'estate' is NULL if there is no estate. Returns
 * ERR_CONFIG_MIXED if the addresses belong to different clusters.
 */
MUST_CHECK int naming_carry_out(
    struct config *config, struct estate *estate, enum naming *naming, struct error *err);

#endif
