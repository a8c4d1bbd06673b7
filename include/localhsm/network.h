/*
 * The networks that a user declares, so that new clusters have ids that EC2 or its emulator knows.
 * Every function here has a transaction of its own, unless it says otherwise.
 */
#ifndef LOCALHSM_NETWORK_H
#define LOCALHSM_NETWORK_H

#include "base/attributes.h"
#include "localhsm/estate.h"

#include <stdbool.h>
#include <stddef.h>

#define CLUSTER_SUBNETS_MAX 10

/* Gives the region of a zone such as "us-east-1a". False unless it is a region and a letter. */
bool network_region_of_zone(const char *zone, char region[REGION_MAX + 1]);
/* The letter of the region's last zone. */
char network_last_zone(const char *region);

/*
 * The ids are well formed, and the zone is one of a region. ERR_LAB if the estate has the subnet
 * in another zone or VPC, or the VPC in another region.
 */
MUST_CHECK int network_declare_subnet(struct estate *estate, const char *subnet_id,
    const char *zone, const char *vpc_id, bool *is_new, struct error *err);
/*
 * Gives the group to the clusters that are made in a declared VPC from now on. before is the group
 * that they would have got; "": a new one each. ERR_LAB if it is the group of another VPC.
 */
MUST_CHECK int network_declare_group(struct estate *estate, const char *vpc_id, const char *group,
    char before[32], struct error *err);

/* Whether it is a standard subnet, a declared one, or one that a cluster has named. */
MUST_CHECK int network_knows_subnet(
    struct estate *estate, const char *subnet_id, bool *is_known, struct error *err);
/* ERR_API_NOT_FOUND, as AWS refuses a subnet. */
int network_refuse_missing(const char *subnet_id, struct error *err);

/* Subnets that a cluster can span: they are in one VPC, and each is in another zone. */
struct subnet_choice {
	char ids[CLUSTER_SUBNETS_MAX][32];
	size_t count;
};
/*
 * Chooses them for a cluster whose maker names none. They are those of the VPC, if the region has
 * it as a declared one; else those of the VPC that was declared last there; else the standard ones.
 * vpc_id may be NULL. Call it in a transaction or a bundle.
 */
MUST_CHECK int network_choose_subnets(
    struct estate *estate, const char *vpc_id, struct subnet_choice *choice, struct error *err);

#endif
