/* Parses and validates the "networks" field of a 'localhsm apply' file. */
#include "base/error.h"
#include "lab/apply/network.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/network.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS_MIN 8
#define DIGITS_MAX 17

static int check_id(const struct place *place, const char *member, const char *prefix,
    const char *id, struct error *err)
{
	const size_t len = strlen(prefix);
	const size_t digits =
	    strncmp(id, prefix, len) == 0 ? strspn(id + len, "0123456789abcdefABCDEF") : 0;

	if (digits >= DIGITS_MIN && digits <= DIGITS_MAX && id[len + digits] == '\0')
		return 0;
	return place_refuse_member(place, member, err,
	    "the ID must be %s followed by %d to %d hexadecimal digits", prefix, DIGITS_MIN,
	    DIGITS_MAX);
}

/* The fields of one entry in a network's "subnets" array. */

static const struct json_field subnet_fields[] = {
    {"subnet-id", JSON_STRING, JSON_REQUIRED, offsetof(struct planned_subnet, subnet_id)},
    {"availability-zone", JSON_STRING, JSON_REQUIRED, offsetof(struct planned_subnet, zone)},
};

/*
 * Returns true if the subnet is already declared in an earlier network or in the current network.
 */
static bool has_subnet(const struct lab_plan *plan, const char *subnet_id)
{
	for (size_t i = 0; i <= plan->n_networks; i++) {
		for (size_t j = 0; j < plan->networks[i].n_subnets; j++) {
			if (strcmp(plan->networks[i].subnets[j].subnet_id, subnet_id) == 0)
				return true;
		}
	}
	return false;
}

static int read_subnet(const struct lab_plan *plan, struct declared_network *network,
    const struct json *value, struct error *err)
{
	struct planned_subnet *subnet = &network->subnets[network->n_subnets];
	const struct place *place = &subnet->place;
	char region[REGION_MAX + 1];
	int rc;

	assert(network->n_subnets < PLAN_VPC_SUBNETS_MAX);
	subnet->place =
	    (struct place){.within = &network->subnets_place, .index = network->n_subnets};
	rc = place_read_object(
	    place, value, subnet_fields, ARRAY_LENGTH(subnet_fields), subnet, err);
	if (rc == 0)
		rc = check_id(place, "subnet-id", "subnet-", subnet->subnet_id, err);
	if (rc != 0)
		return rc;
	if (has_subnet(plan, subnet->subnet_id))
		return place_refuse_member(
		    place, "subnet-id", err, "the subnet %s is declared twice", subnet->subnet_id);
	if (!network_region_of_zone(subnet->zone, region))
		return place_refuse_member(place, "availability-zone", err,
		    "the Availability Zone must be a Region name followed by a letter, such as "
		    "us-east-1a");
	if (subnet->zone[strlen(region)] > network_last_zone(region))
		return place_refuse_member(place, "availability-zone", err,
		    "this Availability Zone doesn't exist. The first zone in the Region is %sa, "
		    "and the last is %s%c",
		    region, region, network_last_zone(region));
	if (network->n_subnets > 0 && strcmp(region, network->region) != 0)
		return place_refuse_member(place, "availability-zone", err,
		    "the Availability Zone must be in Region %s, like the VPC's other subnets",
		    network->region);
	memcpy(network->region, region, strlen(region) + 1);
	network->n_subnets++;
	return 0;
}

/* The fields of one entry in the "networks" array. */

static const struct json_field network_fields[] = {
    {"vpc-id", JSON_STRING, JSON_REQUIRED, offsetof(struct declared_network, vpc_id)},
    {"security-group", JSON_STRING, 0, offsetof(struct declared_network, group)},
    {"subnets", JSON_ARRAY, JSON_REQUIRED, JSON_NOWHERE, .min = 1, .max = PLAN_VPC_SUBNETS_MAX,
	.reason = "the number of subnets must be from 1 to " DIGITS_OF(PLAN_VPC_SUBNETS_MAX)},
};

static int check_ids(
    const struct lab_plan *plan, const struct declared_network *network, struct error *err)
{
	int rc = check_id(&network->place, "vpc-id", "vpc-", network->vpc_id, err);

	if (rc == 0 && network->group)
		rc = check_id(&network->place, "security-group", "sg-", network->group, err);
	for (size_t i = 0; rc == 0 && i < plan->n_networks; i++) {
		if (strcmp(plan->networks[i].vpc_id, network->vpc_id) == 0)
			rc = place_refuse_member(&network->place, "vpc-id", err,
			    "the network %s is declared twice", network->vpc_id);
	}
	return rc;
}

static int read_network(struct lab_plan *plan, const struct json *value, struct error *err)
{
	struct declared_network *network = &plan->networks[plan->n_networks];
	const struct json *subnets = json_member(value, "subnets");
	int rc;

	network->place = (struct place){.within = &plan->networks_place, .index = plan->n_networks};
	network->subnets_place = (struct place){.within = &network->place, .name = "subnets"};
	rc = place_read_object(
	    &network->place, value, network_fields, ARRAY_LENGTH(network_fields), network, err);
	if (rc == 0)
		rc = check_ids(plan, network, err);
	for (const struct json *at = json_first(subnets); rc == 0 && at; at = json_next(at))
		rc = read_subnet(plan, network, at, err);
	plan->n_networks++;
	return rc;
}

int apply_read_networks(struct lab_plan *plan, const struct json *array, struct error *err)
{
	int rc = 0;

	plan->networks_place = (struct place){.within = &plan->place, .name = "networks"};
	plan->networks = calloc(json_count(array) + 1, sizeof(*plan->networks));
	if (!plan->networks)
		return error_raise(err, ERR_MEMORY);
	for (const struct json *at = json_first(array); rc == 0 && at; at = json_next(at))
		rc = read_network(plan, at, err);
	if (rc == 0 && plan->has_region && plan->n_networks > 0 && !apply_cluster_vpc(plan))
		rc = place_refuse(&plan->networks_place, err,
		    "none of the networks is in the file's Region, which is %s. Use Availability "
		    "Zones such as %sa, or change the 'region' field",
		    plan->region, plan->region);
	return rc;
}

void apply_warn_of_networks(const struct lab_plan *plan, lab_warning_fn *warn, void *context)
{
	struct error located = ERROR_INIT;

	if (plan->n_networks == 0 || apply_cluster_vpc(plan))
		return;
	(void)place_refuse(&plan->networks_place, &located,
	    "none of the networks is in the file's Region, which defaults to %s. To create the "
	    "file's resources in %s, add \"region\": \"%s\" at the top level. That field doesn't "
	    "move existing resources, so if the file has created clusters, first delete them with "
	    "'localhsm down'",
	    plan->region, plan->networks[0].region, plan->networks[0].region);
	warn(context, located.text);
}
