/*
 * Creates the VPCs, subnets, and security groups in the "networks" field of a 'localhsm apply'
 * file.
 */
#ifndef LOCALHSM_LAB_APPLY_NETWORK_H
#define LOCALHSM_LAB_APPLY_NETWORK_H

#include "lab/apply/make.h"

/* Keep these limits in sync with estate.schema.json. */
#define PLAN_NETWORKS_MAX 16
#define PLAN_VPC_SUBNETS_MAX 200

struct declared_network {
	struct place place, subnets_place;
	/* 'group' is the security group ID, or NULL. The parsed JSON owns both strings. */
	const char *vpc_id, *group;
	char region[REGION_MAX + 1];
	struct planned_subnet {
		struct place place;
		const char *subnet_id, *zone;
		enum lab_action action; /* Whether the subnet is new or already existed. */
	} subnets[PLAN_VPC_SUBNETS_MAX];
	size_t n_subnets;
	/* Whether the security group is new, changed, or unchanged. */
	enum lab_action group_action;
};

/* Parses the "networks" array into plan->networks. */
MUST_CHECK int apply_read_networks(
    struct lab_plan *plan, const struct json *array, struct error *err);
/*
 * Calls 'warn' if all of the networks are outside the default Region of a file that has no "region"
 * field. If the file has that field, apply_read_networks() rejects the mismatch instead.
 */
void apply_warn_of_networks(const struct lab_plan *plan, lab_warning_fn *warn, void *context);

/*
 * Returns the ID of the VPC in which to create clusters. This is the last VPC that the 'localhsm
 * apply' file declares for its Region. Returns NULL if there is none.
 */
const char *apply_cluster_vpc(const struct lab_plan *plan);
/*
 * Checks that the declared networks don't conflict with existing ones. The declared clusters must
 * already have been matched with the existing clusters.
 */
MUST_CHECK int apply_find_networks(const struct lab *lab, struct lab_plan *plan, struct error *err);
/* Creates the networks in one transaction, and adds them to the report. */
MUST_CHECK int apply_make_networks(const struct apply_job *job, struct error *err);

#endif
