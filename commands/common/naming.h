/* Gives a cluster that was configured by address its id: without one it can stand beside no other.
 */
#ifndef LOCALHSM_COMMANDS_COMMON_NAMING_H
#define LOCALHSM_COMMANDS_COMMON_NAMING_H

#include "base/attributes.h"

#include <stdbool.h>

struct config;
struct error;
struct estate;

enum naming {
	NAMING_NEEDLESS, /* every cluster has an id, or none is configured */
	NAMING_DONE,     /* it has one now, and its addresses as before */
	NAMING_UNKNOWN,  /* no HSM of the estate has any of its addresses; nothing was changed */
};

/* Whether there is a cluster without an id at all. */
bool naming_is_due(const struct config *config);
/* estate may be NULL for none. ERR_CONFIG_MIXED, for addresses of several clusters. */
MUST_CHECK int naming_carry_out(
    struct config *config, struct estate *estate, enum naming *naming, struct error *err);

#endif
