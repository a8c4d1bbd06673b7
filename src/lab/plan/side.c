/* Finds the source and the destination, and chooses how a new cluster comes to be. */
#include "lab/plan/private.h"

#include "base/array.h"
#include "localhsm/client-entry.h"
#include "localhsm/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int plan_locate(struct planner *planner, struct error *err)
{
	const struct plan_request *request = planner->request;
	struct plan_place *source = &planner->plan->source, *to = &planner->plan->destination;
	struct estate *at_source = NULL;
	int rc = estate_settle(planner->estate, err);

	if (rc == 0)
		rc = estate_region_of(planner->estate, request->source_id, source->region, err);
	/* Opening a cluster that does not exist gives the error. */
	if (rc != 0 || source->region[0] == '\0')
		return rc;
	if (request->destination_id)
		return estate_region_of(planner->estate, request->destination_id, to->region, err);
	rc = estate_in_region(planner->estate, request->region ? request->region : source->region,
	    &planner->estate, err);
	if (rc != 0)
		return rc;
	(void)snprintf(to->region, sizeof(to->region), "%s", estate_chosen_region(planner->estate));
	if (request->to_kms)
		return 0;
	rc = estate_quotas(planner->estate, &planner->quotas, err);
	if (rc == 0)
		rc = estate_in_region(planner->estate, source->region, &at_source, err);
	if (rc == 0)
		rc = estate_quotas(at_source, &planner->source_quotas, err);
	return rc != 0 ? rc
		       : estate_check_migration(
			     planner->estate, request->source_id, &planner->in_place_refusal, err);
}

/* Keeps the first reason why a client cannot work with the keys of a cluster. */
static void find_obstacle(
    struct planner *planner, const struct plan_side *side, const struct client_entry *entry)
{
	const struct topology_cluster *cluster = &side->open.cluster;
	char *obstacle = planner->obstacle;
	const struct config *config = planner->request->config;
	/* configure-cli changes no setting of a file with several clusters. */
	const bool has_several = config && config_cluster_count(config) > 1;
	bool is_mutual;

	for (size_t i = 0; i < cluster->n_hsms && !*obstacle; i++) {
		if (!compare_is_sound(&cluster->hsms[i]))
			(void)snprintf(obstacle, sizeof(planner->obstacle),
			    "%s has a fault, and the commands must reach every HSM. 'localhsm "
			    "fault list' shows it.",
			    cluster->hsms[i].hsm_id);
	}
	if (!*obstacle && check_find(&side->checks, RULE_ONE_HSM, NULL) && entry->is_known &&
	    !entry->takes_one_hsm)
		(void)snprintf(obstacle, sizeof(planner->obstacle),
		    "%s has one HSM, and the client uses only keys that are on two. Add an HSM, or "
		    "%s.",
		    cluster->cluster_id,
		    has_several ? "set disable_key_availability_check in the configuration file"
				: "run configure-cli with --disable-key-availability-check");
	if (!*obstacle && entry->is_known && !entry->has_certificate &&
	    partition_admit(side->hsms, NULL, &is_mutual, NULL) != 0)
		(void)snprintf(obstacle, sizeof(planner->obstacle),
		    "%s enforces mutual TLS, and the client has no certificate for it. Run "
		    "configure-cli %swith --client-cert-hsm-tls-file and "
		    "--client-key-hsm-tls-file.",
		    cluster->cluster_id, has_several ? "remove-cluster, then add-cluster " : "");
}

static int open_side(struct planner *planner, const char *id, struct plan_side *side,
    struct plan_place *place, struct error *err)
{
	const struct topology_cluster *cluster = &side->open.cluster;
	const struct check_request request = {
	    id, planner->request->config, SEVERITY_WARNING, &planner->facts};
	struct store *store = estate_store(planner->estate);
	struct client_entry entry;
	int rc = compare_open_cluster(store, id, "used in a plan", false, &side->open, err);

	if (rc != 0)
		return rc;
	side->record = twin_record_of(&planner->facts, id);
	side->hsms = side->open.hsms;
	side->n_hsms = cluster->n_hsms;
	rc = check_in_transaction(planner->estate, &request, &side->checks, err);
	if (rc == 0)
		rc = client_entry_find(store, planner->request->config, id, &entry, err);
	if (rc == 0)
		find_obstacle(planner, side, &entry);
	if (rc == 0)
		rc = merged_users_list(side->hsms, side->n_hsms, &side->users, err);
	if (rc == 0)
		rc = merged_keys_list(side->hsms, side->n_hsms, &side->keys, err);
	if (rc == 0)
		rc = twin_gaps_read(store, id, &side->gaps, err);
	planner->plan->gaps += side->gaps.count;
	return rc == 0 ? plan_read_place(store, side, place, err) : rc;
}

void plan_side_done(struct plan_side *side)
{
	compare_close_cluster(&side->open);
	merged_users_done(&side->users);
	free(side->keys.keys);
	twin_gaps_done(&side->gaps);
	check_report_done(&side->checks);
}

const struct merged_key *plan_find_key(const struct plan_side *side, uint64_t handle)
{
	const struct merged_keys *keys = &side->keys;

	return array_find(
	    &handle, keys->keys, keys->count, sizeof(*keys->keys), compare_references);
}

bool plan_key_is_consistent(const struct plan_side *side, const struct merged_key *key)
{
	return key->holders == side->n_hsms && !key->differs &&
	       !twin_gaps_key_is_inconsistent(&side->gaps, key->handle);
}

const struct listed_key *plan_next_omitted_key(const struct plan_side *side, size_t *position)
{
	while (side->record && *position < side->record->n_keys) {
		const struct listed_key *key = &side->record->keys[(*position)++];

		if (key->is_omitted && !plan_find_key(side, key->view.reference))
			return key;
	}
	return NULL;
}

size_t plan_count_known_keys(const struct plan_side *side)
{
	size_t count = side->keys.count;

	for (size_t at = 0; plan_next_omitted_key(side, &at);)
		count++;
	return count;
}

const char *plan_side_name(const struct planner *planner, const struct plan_side *side)
{
	return side == &planner->source ? "source" : "destination";
}

struct partition plan_new_hsm(
    const struct planner *planner, enum hsm_type type, enum cluster_mode mode)
{
	struct partition hsm = {
	    .store = estate_store(planner->estate), .row = {.type = type, .mode = mode}};

	memcpy(hsm.row.lineage, planner->source.open.cluster.lineage, sizeof(hsm.row.lineage));
	return hsm;
}

static int open_destination(struct planner *planner, struct error *err)
{
	const struct topology_cluster *source = &planner->source.open.cluster,
				      *destination = &planner->destination.open.cluster;
	int rc = open_side(planner, planner->request->destination_id, &planner->destination,
	    &planner->plan->destination, err);

	planner->plan->kind =
	    memcmp(source->lineage, destination->lineage, sizeof(source->lineage)) == 0
		? DESTINATION_CLONE
		: DESTINATION_CLUSTER;
	return rc;
}

/* The backup may be of any HSM. */
static int can_restore(const struct planner *planner, bool *can, struct error *err)
{
	const struct plan_place *to = &planner->plan->destination;
	struct error refusal = ERROR_INIT;
	int rc = estate_check_backup_copy(planner->plan->source.region, to->region, &refusal);

	for (size_t i = 0; rc == 0 && i < planner->source.n_hsms; i++)
		rc = estate_check_restore(
		    planner->estate, planner->source.hsms[i].row.id, to->type, to->mode, &refusal);
	*can = rc == 0;
	return plan_fault(rc, &refusal, err);
}

static int check_kind(const struct planner *planner, struct error *err)
{
	const struct plan_place *to = &planner->plan->destination;
	struct error refusal = ERROR_INIT;
	int rc = estate_check_cluster_kind(planner->estate, to->type, to->mode, &refusal);

	if (rc != ERR_API_INVALID_REQUEST)
		return plan_fault(rc, &refusal, err);
	return error_raisef(err, ERR_PLAN,
	    "There can be no new %s cluster in %s mode: %s Choose another --hsm-type or --mode",
	    hsm_type_name(to->type), cluster_mode_name(to->mode), refusal.text);
}

/* The route that carries most comes first: in place, then a clone. */
static int choose_new_cluster(struct planner *planner, struct error *err)
{
	const struct plan_request *request = planner->request;
	struct plan *plan = planner->plan;
	struct plan_place *to = &plan->destination;
	bool is_clone = false;
	int rc;

	to->type = request->type;
	to->mode = request->has_mode ? request->mode : plan->source.mode;
	to->n_hsms = plan->source.n_hsms;
	planner->destination.new_hsm = plan_new_hsm(planner, to->type, to->mode);
	planner->destination.hsms = &planner->destination.new_hsm;
	planner->destination.n_hsms = 1;
	rc = check_kind(planner, err);
	if (rc == 0)
		rc = can_restore(planner, &is_clone, err);
	planner->could_be_in_place = is_clone && to->type != plan->source.type && !request->region;
	if (planner->could_be_in_place && planner->in_place_refusal.code == ERR_OK) {
		plan->kind = DESTINATION_IN_PLACE;
		memcpy(to->cluster_id, plan->source.cluster_id, sizeof(to->cluster_id));
		return rc;
	}
	plan->kind = is_clone ? DESTINATION_NEW_CLONE : DESTINATION_NEW_CLUSTER;
	return rc == 0 ? plan_shape_new_cluster(planner, err) : rc;
}

int plan_open_sides(struct planner *planner, struct error *err)
{
	const struct plan_request *request = planner->request;
	int rc = twin_facts_read(estate_store(planner->estate), &planner->facts, err);

	if (rc == 0)
		rc = open_side(
		    planner, request->source_id, &planner->source, &planner->plan->source, err);
	if (planner->source.record)
		planner->plan->listed_at = planner->source.record->listed_at;
	planner->plan->total_keys = planner->source.keys.count;
	planner->plan->kind = DESTINATION_KMS;
	if (rc != 0 || request->to_kms)
		return rc;
	return request->destination_id ? open_destination(planner, err)
				       : choose_new_cluster(planner, err);
}
