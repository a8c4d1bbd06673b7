/*
 * This header lets users declare their own VPCs, subnets, and security groups. New clusters then
 * use IDs that also exist in EC2 or in an EC2 emulator. Each function runs in its own transaction,
 * unless its comment says otherwise.
 */
#ifndef LOCALHSM_NETWORK_H
#define LOCALHSM_NETWORK_H

#include "base/attributes.h"
#include "localhsm/estate.h"

#include <stdbool.h>
#include <stddef.h>

#define CLUSTER_SUBNETS_MAX 10

/*
 * Extracts the Region from an Availability Zone name such as "us-east-1a". Returns false unless the
 * name is a supported Region followed by one letter.
 */
bool network_region_of_zone(const char *zone, char region[REGION_MAX + 1]);
/* Returns the letter of the Region's last Availability Zone. */
char network_last_zone(const char *region);

/*
 * Declares a subnet. The caller must have validated the IDs and the zone. Returns ERR_LAB if the
 * subnet already exists in another zone or VPC, or if the VPC is in another Region.
 */
MUST_CHECK int network_declare_subnet(struct estate *estate, const char *subnet_id,
    const char *zone, const char *vpc_id, bool *is_new, struct error *err);
/*
 * Sets the security group for future clusters in a declared VPC. 'before' receives the previous
 * group, or "" if each cluster got a new group. Returns ERR_LAB if the group belongs to another
 * VPC.
 */
MUST_CHECK int network_declare_group(struct estate *estate, const char *vpc_id, const char *group,
    char before[32], struct error *err);

/* Sets *is_known if the subnet is predefined, was declared, or has been used by a cluster. */
MUST_CHECK int network_knows_subnet(
    struct estate *estate, const char *subnet_id, bool *is_known, struct error *err);
/* Raises ERR_API_NOT_FOUND with AWS's message for a subnet that doesn't exist. */
int network_refuse_missing(const char *subnet_id, struct error *err);

/*
 * A valid set of subnets for one cluster. They are in the same VPC and in different Availability
 * Zones.
 */
struct subnet_choice {
	char ids[CLUSTER_SUBNETS_MAX][32];
	size_t count;
};
/*
 * Chooses subnets for a new cluster when the user hasn't specified any. Uses 'vpc_id' if that VPC
 * is declared in the Region, then the Region's most recently declared VPC, and then the predefined
 * subnets. 'vpc_id' can be NULL. Must be called inside a transaction or a bundle.
 */
MUST_CHECK int network_choose_subnets(
    struct estate *estate, const char *vpc_id, struct subnet_choice *choice, struct error *err);

#endif
