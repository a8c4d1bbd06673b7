/*
 * Lets users add their own VPCs, subnets, and security groups to the simulation. New clusters can
 * then use the IDs of resources that exist in EC2 or in an EC2 emulator. Each function runs in its
 * own transaction, unless its comment says otherwise.
 */
#ifndef LOCALHSM_NETWORK_H
#define LOCALHSM_NETWORK_H

#include "base/attributes.h"
#include "localhsm/estate.h"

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
 * Adds a user-defined subnet to the simulation. The caller must have validated the IDs and the
 * Availability Zone. Returns ERR_LAB if the subnet already exists in another zone or VPC, or if the
 * VPC is in another Region.
 */
MUST_CHECK int network_declare_subnet(struct estate *estate, const char *subnet_id,
    const char *zone, const char *vpc_id, bool *is_new, struct error *err);
/*
 * Sets the security group for new clusters in a VPC that the user has added. 'before' receives the
 * ID of the VPC's previous security group, or "" if there was none. Returns ERR_LAB if the group
 * belongs to another VPC.
 */
MUST_CHECK int network_declare_group(struct estate *estate, const char *vpc_id, const char *group,
    char before[32], struct error *err);

/*
 * Sets *is_known to true if the subnet is predefined, was added by the user, or has been used by a
 * cluster.
 */
MUST_CHECK int network_knows_subnet(
    struct estate *estate, const char *subnet_id, bool *is_known, struct error *err);
/*
 * Sets 'err' to ERR_API_NOT_FOUND, with AWS's message for a subnet that doesn't exist. Returns the
 * error code.
 */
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
 * Chooses subnets for a new cluster when the user hasn't specified any. The subnets come from the
 * first of these sources that exists in the Region:
 * 1. The user-defined VPC 'vpc_id', unless 'vpc_id' is NULL
 * 2. The VPC that the user added most recently
 * 3. The predefined subnets
 *
 * Must be called inside a transaction, such as one that estate_bundle_begin() started.
 */
MUST_CHECK int network_choose_subnets(
    struct estate *estate, const char *vpc_id, struct subnet_choice *choice, struct error *err);

#endif
