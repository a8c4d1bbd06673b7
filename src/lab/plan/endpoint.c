/*
 * Reads the settings of an existing cluster, and chooses the settings for a new cluster based on
 * the migration's source cluster.
 */
#include "lab/plan/private.h"

#include "localhsm/api-kms.h"
#include "localhsm/network.h"
#include "localhsm/resource.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define HSMS_MIN 2 /* By default, clients use a key only if at least two HSMs have it. */

static void add_key_store(struct plan_side *side, const char *id, const char *name)
{
	char text[96];

	if (!plan_name_is_plain(id))
		id = "(unknown ID)";
	(void)snprintf(text, sizeof(text), "%.40s (%.40s)", id, name);
	name_list_add(&side->key_stores, plan_name_is_plain(name) ? text : id);
}

void plan_fill_endpoint(struct plan_side *side, struct plan_endpoint *endpoint)
{
	const struct inventory *cluster = &side->cluster;

	memcpy(endpoint->cluster_id, cluster->cluster_id, sizeof(endpoint->cluster_id));
	memcpy(endpoint->certificate_sha256, cluster->certificate_sha256, TWIN_SHA256_SIZE);
	memcpy(endpoint->quorum, cluster->quorum, sizeof(endpoint->quorum));
	endpoint->type = cluster->type;
	endpoint->mode = cluster->mode;
	endpoint->is_dual_stack = cluster->is_dual_stack;
	endpoint->knows_network_type =
	    cluster->type == HSM_TYPE_HSM1_MEDIUM || inventory_shows(cluster, SHOWN_NETWORK_TYPE);
	endpoint->n_hsms = cluster->n_partitions;
	endpoint->is_twin = cluster->twin != NULL;
	for (size_t i = 0; i < cluster->n_key_stores; i++)
		add_key_store(side, cluster->key_stores[i].id, cluster->key_stores[i].name);
}

bool plan_may_have_key_store(const struct plan_side *side)
{
	if (side->key_stores.count > 0)
		return true;
	return !inventory_shows(&side->cluster, SHOWN_KEY_STORES) &&
	       (plan_find_user(side, KMS_USER) || !inventory_shows(&side->cluster, SHOWN_USERS));
}

void plan_find_assumed_settings(struct planner *planner)
{
	const unsigned common_settings = SHOWN_TYPE | SHOWN_MODE | SHOWN_REGION | SHOWN_HSMS |
					 SHOWN_USERS | SHOWN_QUORUM | SHOWN_MTLS;
	struct plan *plan = planner->plan;
	unsigned source_settings = common_settings | SHOWN_KEY_STORES,
		 destination_settings = common_settings;

	if (plan_creates_cluster(plan))
		source_settings |= SHOWN_RETENTION | (plan->n_tags == 0 ? SHOWN_TAGS : 0);
	if (plan->kind == DESTINATION_NEW_CLONE)
		source_settings |= SHOWN_SUBNETS;
	if (plan->kind == DESTINATION_CLONE)
		destination_settings |= SHOWN_CLONES;
	if (planner->source.cluster.twin)
		plan->source.presumed = source_settings & ~planner->source.cluster.twin->shown;
	if (planner->destination.cluster.twin)
		plan->destination.presumed =
		    destination_settings & ~planner->destination.cluster.twin->shown;
}

/*
 * Copies the source's tags to the plan, and reserves one tag for the runbook. Skips tags that start
 * with "aws:", because users can't set them.
 */
static void copy_tags(struct planner *planner)
{
	const struct inventory *source = &planner->source.cluster;
	struct plan *plan = planner->plan;

	for (size_t i = 0; i < source->n_tags; i++) {
		const char *key = source->tags[i].key;

		if (strncasecmp(key, "aws:", strlen("aws:")) == 0 || strcmp(key, RUNBOOK_MARK) == 0)
			continue;
		if (plan->n_tags < RESOURCE_TAGS_MAX - 1)
			*POOL_ADD(&plan->pool, plan->tags, plan->n_tags) = source->tags[i];
		else
			planner->tally.dropped_tags++;
	}
}

/*
 * Chooses simulated subnets for the new cluster. Prefers the source cluster's VPC if that VPC
 * exists in the destination Region.
 */
static int choose_subnets(struct planner *planner, struct error *err)
{
	struct plan *plan = planner->plan;
	struct subnet_choice choice;
	int rc =
	    network_choose_subnets(planner->estate, planner->source.cluster.vpc_id, &choice, err);

	for (size_t i = 0; rc == 0 && i < choice.count && i < PLAN_SUBNETS_MAX; i++)
		memcpy(plan->subnets[plan->n_subnets++], choice.ids[i], sizeof(choice.ids[i]));
	return rc;
}

int plan_configure_new_cluster(struct planner *planner, struct error *err)
{
	const struct inventory *source = &planner->source.cluster;
	struct plan *plan = planner->plan;

	copy_tags(planner);
	if (plan->destination.n_hsms < HSMS_MIN)
		plan->destination.n_hsms = HSMS_MIN;
	plan->retention_days =
	    inventory_shows(source, SHOWN_RETENTION) ? source->retention_days : 0;
	if (plan->kind == DESTINATION_NEW_CLONE)
		SET_TEXT(plan->extra_hsm_zone, source->hsms[source->hsm_indexes[0]].zone);
	return choose_subnets(planner, err);
}
