/*
 * Creates the VPCs, subnets, and security groups that a 'localhsm apply' file declares. A dry run
 * detects conflicts before anything is changed.
 */
#include "lab/apply/network.h"

#include "base/error.h"
#include "lab/apply/kms.h"
#include "localhsm/api-kms.h"
#include "localhsm/network.h"

#include <string.h>

const char *apply_cluster_vpc(const struct lab_plan *plan)
{
	for (size_t i = plan->n_networks; i > 0; i--) {
		if (strcmp(plan->networks[i - 1].region, plan->region) == 0)
			return plan->networks[i - 1].vpc_id;
	}
	return NULL;
}

static int declare_group(struct estate *estate, struct declared_network *network, struct error *err)
{
	char before[32];

	if (network_declare_group(estate, network->vpc_id, network->group, before, err) != 0)
		return place_blame(&network->place, "security-group", err);
	if (before[0] == '\0')
		network->group_action = LAB_CREATED;
	else
		network->group_action =
		    strcmp(before, network->group) == 0 ? LAB_UNCHANGED : LAB_CHANGED;
	return 0;
}

static int declare_network(
    struct estate *estate, struct declared_network *network, struct error *err)
{
	for (size_t i = 0; i < network->n_subnets; i++) {
		struct planned_subnet *subnet = &network->subnets[i];
		bool is_new = false;

		if (network_declare_subnet(estate, subnet->subnet_id, subnet->zone, network->vpc_id,
			&is_new, err) != 0)
			return place_blame(&subnet->place, NULL, err);
		subnet->action = is_new ? LAB_CREATED : LAB_UNCHANGED;
	}
	return network->group ? declare_group(estate, network, err) : 0;
}

static int declare_all(struct estate *estate, const struct lab_plan *plan, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < plan->n_networks; i++)
		rc = declare_network(estate, &plan->networks[i], err);
	return rc;
}

/*
 * Checks that each new cluster with a key store will span enough Availability Zones. KMS would
 * detect this problem only after the cluster had been created.
 */
static int check_zones(const struct lab *lab, const struct lab_plan *plan, struct error *err)
{
	struct subnet_choice choice;
	int rc = network_choose_subnets(lab->estate, apply_cluster_vpc(plan), &choice, err);

	for (size_t i = 0; rc == 0 && i < plan->kms->n_stores; i++) {
		const struct declared_store *store = &plan->kms->stores[i];

		if (!store->cluster->is_there && choice.count < KMS_STORE_HSMS_MIN)
			rc = place_refuse_member(&store->place, "cluster", err,
			    "a key store needs HSMs in %d Availability Zones, but cluster %s would "
			    "have only one subnet, %s. Add a subnet in another Availability Zone "
			    "to the same VPC",
			    KMS_STORE_HSMS_MIN, store->cluster->name, choice.ids[0]);
	}
	return rc;
}

int apply_find_networks(const struct lab *lab, struct lab_plan *plan, struct error *err)
{
	const bool has_stores = plan->kms && plan->kms->n_stores > 0;
	int rc;

	if (plan->n_networks == 0 && !has_stores)
		return 0;
	rc = estate_bundle_begin(lab->estate, err);
	if (rc != 0)
		return rc;
	rc = declare_all(lab->estate, plan, err);
	if (rc == 0 && has_stores)
		rc = check_zones(lab, plan, err);
	estate_bundle_undo(lab->estate);
	return rc;
}

static int report(
    const struct apply_job *job, const struct declared_network *network, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < network->n_subnets; i++)
		rc = apply_report_item(job, NULL, LAB_SUBNET, network->subnets[i].subnet_id,
		    network->subnets[i].action, err);
	if (rc == 0 && network->group)
		rc = apply_report_item(
		    job, NULL, LAB_SECURITY_GROUP, network->group, network->group_action, err);
	return rc;
}

int apply_make_networks(const struct apply_job *job, struct error *err)
{
	struct estate *estate = job->lab->estate;
	const struct lab_plan *plan = job->plan;
	int rc;

	if (plan->n_networks == 0)
		return 0;
	rc = estate_bundle_begin(estate, err);
	if (rc == 0)
		rc = estate_bundle_end(estate, declare_all(estate, plan, err), err);
	for (size_t i = 0; rc == 0 && i < plan->n_networks; i++)
		rc = report(job, &plan->networks[i], err);
	return rc;
}
