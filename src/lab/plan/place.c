/* What the control plane knows of a cluster, and what a new cluster takes over from the source. */
#include "lab/plan/private.h"

#include "kms/kms.h"
#include "localhsm/api-kms.h"
#include "localhsm/network.h"
#include "localhsm/resource.h"
#include "store/rows/estate.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define HSMS_MIN 2 /* the client uses only keys that are on two */

static void add_key_store(struct plan_side *side, const char *id, const char *name)
{
	char text[96];

	if (!name_is_plain(id))
		id = "of an unknown id";
	(void)snprintf(text, sizeof(text), "%.40s (%.40s)", id, name);
	name_list_add(&side->key_stores, name_is_plain(name) ? text : id);
}

static int find_key_stores(
    struct store *store, struct plan_side *side, const struct plan_place *place, struct error *err)
{
	struct key_store *rows = NULL;
	size_t count = 0;
	int rc = key_store_list(store, place->region, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (strcmp(rows[i].cluster_id, place->cluster_id) == 0)
			add_key_store(side, rows[i].id, rows[i].name);
	}
	key_stores_free(rows, count);
	return rc;
}

/* Replaces what the twin has made up. */
static void take_facts(struct plan_side *side, struct plan_place *place)
{
	const struct twin_record *record = side->record;

	place->is_twin = true;
	memcpy(place->certificate_sha256, record->certificate_sha256, TWIN_SHA256_SIZE);
	if (!twin_record_shows(record, SHOWN_RETENTION))
		side->retention_days = 0;
	if (!twin_record_shows(record, SHOWN_SECURITY_GROUP) ||
	    !name_is_plain(side->security_group))
		side->security_group[0] = '\0';
	if (side->mtls_level == MTLS_NONE)
		side->mtls_level = record->mtls_level;
	for (size_t i = 0; i < record->n_key_stores; i++)
		add_key_store(side, record->key_stores[i].id, record->key_stores[i].name);
}

int plan_read_place(
    struct store *store, struct plan_side *side, struct plan_place *place, struct error *err)
{
	const struct topology_cluster *cluster = &side->open.cluster;
	struct cluster_row row;
	bool found = false;
	int rc = store_cluster_get(store, cluster->cluster_id, &row, &found, err);

	if (rc != 0 || !found)
		return rc;
	memcpy(place->cluster_id, cluster->cluster_id, sizeof(place->cluster_id));
	place->type = cluster->type;
	place->mode = cluster->mode;
	place->n_hsms = cluster->n_hsms;
	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++)
		place->quorum[service] = side->hsms->row.quorum[service];
	side->retention_days = row.retention_days;
	side->mtls_level = side->hsms->row.mtls_level;
	memcpy(side->security_group, row.security_group, sizeof(side->security_group));
	memcpy(side->vpc_id, row.vpc_id, sizeof(side->vpc_id));
	if (side->record)
		take_facts(side, place);
	else if (row.cluster_certificate)
		rc = twin_certificate_sha256(
		    row.cluster_certificate, place->certificate_sha256, err);
	cluster_row_done(&row);
	return rc == 0 ? find_key_stores(store, side, place, err) : rc;
}

bool plan_may_have_key_store(const struct plan_side *side)
{
	if (side->key_stores.count > 0)
		return true;
	return !twin_record_shows(side->record, SHOWN_KEY_STORES) &&
	       (plan_find_user(side, KMS_USER) || !twin_record_shows(side->record, SHOWN_USERS));
}

void plan_find_presumed(struct planner *planner)
{
	const unsigned of_both = SHOWN_TYPE | SHOWN_MODE | SHOWN_REGION | SHOWN_HSMS | SHOWN_USERS |
				 SHOWN_QUORUM | SHOWN_MTLS;
	struct plan *plan = planner->plan;
	unsigned of_source = of_both | SHOWN_KEY_STORES, of_destination = of_both;

	if (plan_makes_cluster(plan))
		of_source |= SHOWN_RETENTION | (plan->n_tags == 0 ? SHOWN_TAGS : 0);
	if (plan->kind == DESTINATION_NEW_CLONE)
		of_source |= SHOWN_SUBNETS;
	if (plan->kind == DESTINATION_CLONE)
		of_destination |= SHOWN_CLONES;
	if (planner->source.record)
		plan->source.presumed = of_source & ~planner->source.record->shown;
	if (planner->destination.record)
		plan->destination.presumed = of_destination & ~planner->destination.record->shown;
}

/* AWS's own tags cannot be set. One place is kept for the runbook's tag. */
static int take_tags(struct planner *planner, struct error *err)
{
	struct plan *plan = planner->plan;
	size_t count = 0;
	int rc = store_tag_list(
	    estate_store(planner->estate), plan->source.cluster_id, &plan->tags, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		const char *key = plan->tags[i].key;

		if (strncasecmp(key, "aws:", strlen("aws:")) == 0 || strcmp(key, RUNBOOK_MARK) == 0)
			continue;
		if (plan->n_tags < RESOURCE_TAGS_MAX - 1)
			plan->tags[plan->n_tags++] = plan->tags[i];
		else
			planner->tally.tags_left++;
	}
	return rc;
}

static int choose_extra_hsm(struct planner *planner, struct error *err)
{
	struct hsm_row first;
	bool found = false;
	int rc = store_hsm_get(estate_store(planner->estate),
	    planner->source.open.cluster.hsms[0].hsm_id, &first, &found, err);

	if (rc == 0 && found)
		memcpy(planner->plan->extra_hsm_zone, first.zone, sizeof(first.zone));
	return rc;
}

/* In the VPC of the source, if that is a declared one of the destination's region. */
static int choose_subnets(struct planner *planner, struct error *err)
{
	struct plan *plan = planner->plan;
	struct subnet_choice choice;
	int rc = network_choose_subnets(planner->estate, planner->source.vpc_id, &choice, err);

	for (size_t i = 0; rc == 0 && i < choice.count && i < PLAN_SUBNETS_MAX; i++)
		memcpy(plan->subnets[plan->n_subnets++], choice.ids[i], sizeof(choice.ids[i]));
	return rc;
}

int plan_shape_new_cluster(struct planner *planner, struct error *err)
{
	struct plan *plan = planner->plan;
	int rc = take_tags(planner, err);

	if (plan->destination.n_hsms < HSMS_MIN)
		plan->destination.n_hsms = HSMS_MIN;
	plan->retention_days = planner->source.retention_days;
	if (rc == 0)
		rc = choose_subnets(planner, err);
	return rc == 0 && plan->kind == DESTINATION_NEW_CLONE ? choose_extra_hsm(planner, err) : rc;
}
