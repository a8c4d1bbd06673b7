/*
 * This header declares functions that look up the subnets that the user has defined with 'localhsm
 * apply'.
 */
#ifndef LOCALHSM_ESTATE_CLUSTER_DECLARED_H
#define LOCALHSM_ESTATE_CLUSTER_DECLARED_H

#include "base/attributes.h"

#include <stddef.h>

struct error;
struct estate;

struct declared_subnet {
	char subnet_id[32], zone[32], vpc_id[32];
	/* Security group for new clusters in the VPC, or "" to create one for each cluster. */
	char group[32];
};
struct declared_subnets {
	struct declared_subnet *items;
	size_t count;
};

/*
 * Reads the user-defined subnets of all Regions. Must be called inside a transaction. The caller
 * frees list->items, even on failure.
 */
MUST_CHECK int declared_subnets_read(
    struct estate *estate, struct declared_subnets *list, struct error *err);
/* Returns the user-defined subnet with this ID, or NULL if there is none. */
const struct declared_subnet *declared_subnet_find(
    const struct declared_subnets *list, const char *subnet_id);
/* Returns the ID of the newest user-defined VPC in the Region, or NULL if there is none. */
const char *declared_last_vpc(const struct declared_subnets *list, const char *region);

#endif
