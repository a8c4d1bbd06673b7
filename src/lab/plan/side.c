/*
 * Reads the source and destination clusters of a migration, and decides whether to migrate in
 * place, clone the source, or create an empty cluster.
 */
#include "lab/plan/private.h"

#include "base/region.h"
#include "localhsm/config.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

/* Leaves the Region empty if the destination is a cluster that doesn't exist. */
static int locate_destination(struct planner *planner, struct error *err)
{
	const struct plan_request *request = planner->request;
	struct plan *plan = planner->plan;
	int rc;

	if (request->destination_id)
		return estate_region_of(
		    planner->estate, request->destination_id, plan->destination.region, err);
	rc = estate_in_region(planner->estate,
	    request->region ? request->region : plan->source.region, &planner->estate, err);
	if (rc == 0)
		SET_TEXT(plan->destination.region, estate_chosen_region(planner->estate));
	return rc;
}

static int check_aws_partition(const struct plan *plan, struct error *err)
{
	const char *from = plan->source.region, *to = plan->destination.region;

	if (*to == '\0' || region_same_partition(from, to))
		return 0;
	return error_raisef(err, ERR_PLAN,
	    "Can't migrate from Region %s to Region %s, which is in another AWS partition. The "
	    "runbook uses the same AWS credentials for both Regions, but credentials are valid in "
	    "only one partition. Choose a destination in the '%s' partition",
	    from, to, region_partition(from));
}

int plan_locate(struct planner *planner, struct error *err)
{
	const struct plan_request *request = planner->request;
	struct plan_endpoint *source = &planner->plan->source;
	struct estate *at_source = NULL;
	int rc = estate_settle(planner->estate, err);

	if (rc == 0)
		rc = estate_region_of(planner->estate, request->source_id, source->region, err);
	/*
	 * The Region is empty if the source cluster doesn't exist. open_side() reports that error
	 * later.
	 */
	if (rc != 0 || source->region[0] == '\0')
		return rc;
	rc = locate_destination(planner, err);
	if (rc == 0)
		rc = check_aws_partition(planner->plan, err);
	if (rc != 0 || request->destination_id || request->to_kms)
		return rc;
	rc = estate_quotas(planner->estate, &planner->quotas, err);
	if (rc == 0)
		rc = estate_in_region(planner->estate, source->region, &at_source, err);
	if (rc == 0)
		rc = estate_quotas(at_source, &planner->source_quotas, err);
	return rc != 0 ? rc
		       : estate_check_migration(
			     planner->estate, request->source_id, &planner->in_place_refusal, err);
}

/* Records the first problem that prevents the client from using the cluster's keys. */
static void find_obstacle(struct planner *planner, const struct plan_side *side)
{
	const struct inventory *cluster = &side->cluster;
	const struct inventory_hsm *faulty = inventory_faulty_hsm(cluster);
	const struct client_entry *entry = &cluster->client;
	char *obstacle = planner->obstacle;
	const struct config *config = planner->request->config;
	/*
	 * The advice below depends on the number of clusters in the client configuration, because
	 * configure-cli can't change settings if there are several.
	 */
	const bool has_several = config && config_cluster_count(config) > 1;
	bool is_mutual;

	if (!*obstacle && faulty)
		(void)snprintf(obstacle, sizeof(planner->obstacle),
		    "The migration requires all HSMs to be healthy, but a simulated fault is "
		    "active on HSM %s. To see the fault, run 'localhsm fault list'.",
		    faulty->hsm_id);
	if (!*obstacle && check_find(&side->checks, RULE_ONE_HSM, NULL) && entry->is_known &&
	    !entry->takes_one_hsm)
		(void)snprintf(obstacle, sizeof(planner->obstacle),
		    "Cluster %s has only one HSM, but the client requires each key to exist on at "
		    "least two HSMs. Add an HSM, and then create a new plan.",
		    cluster->cluster_id);
	if (!*obstacle && entry->is_known && !entry->has_certificate &&
	    partition_admit(side->cluster.partitions, NULL, &is_mutual, NULL) != 0)
		(void)snprintf(obstacle, sizeof(planner->obstacle),
		    has_several ? "Cluster %s enforces mutual TLS, but no client certificate is "
				  "configured. Run 'configure-cli remove-cluster --cluster-id "
				  "<CLUSTER ID>', and then run 'configure-cli add-cluster' "
				  "with --client-cert-hsm-tls-file and --client-key-hsm-tls-file."
				: "Cluster %s enforces mutual TLS, but no client certificate is "
				  "configured. Run configure-cli with --client-cert-hsm-tls-file "
				  "and --client-key-hsm-tls-file.",
		    cluster->cluster_id);
}

/*
 * Opens a cluster and reads its settings. The data is allocated from the plan's pool, because the
 * finished plan points to the key records.
 */
static int open_side(struct planner *planner, const char *id, struct plan_side *side,
    struct plan_endpoint *endpoint, struct error *err)
{
	struct inventory *cluster = &side->cluster;
	int rc = inventory_open_active(
	    &planner->plan->pool, planner->estate, id, "used in a plan", false, cluster, err);

	if (rc == 0)
		rc = inventory_read_settings(
		    cluster, planner->estate, planner->request->config, err);
	if (rc == 0)
		rc = inventory_read_dependents(cluster, planner->request->config, err);
	if (rc != 0)
		return rc;
	inventory_use_facts(cluster, &planner->facts);
	planner->plan->gaps += cluster->gaps.count;
	plan_fill_endpoint(side, endpoint);
	return 0;
}

/*
 * Returns true if the planner needs key fingerprints, which are slow to compute. Fingerprints are
 * used to find existing copies, and to match public and private keys for KMS.
 */
static bool needs_fingerprints(const struct planner *planner)
{
	const struct inventory *source = &planner->source.cluster;

	for (size_t i = 0; planner->request->to_kms && i < source->n_partitions; i++) {
		if (source->key_counts[i].asymmetric > 0)
			return true;
	}
	return planner->destination.cluster.merged_keys.count > 0;
}

/*
 * Replaces a twin's trust anchors with those of the real cluster. The twin omits any certificate
 * that a simulated HSM rejects, although the real cluster has that certificate.
 */
static void use_real_anchors(struct inventory *replica, const struct inventory *real)
{
	replica->anchors = NULL;
	replica->n_anchors = 0;
	for (size_t i = 0; i < real->n_anchors; i++)
		*POOL_ADD(replica->pool, replica->anchors, replica->n_anchors) = real->anchors[i];
}

/*
 * Runs the 'localhsm check' rules on the inventory. The temporary twin isn't sufficient, because it
 * doesn't have the real cluster's states, backups, or certificates.
 */
static int check_listed(const struct planner *planner, struct plan_side *side, struct error *err)
{
	const struct saved_inventory *saved = planner->request->saved;
	const struct listed_cluster *listed =
	    saved ? saved_inventory_find_cluster(saved, side->cluster.cluster_id) : NULL;
	struct pool pool = {0};
	struct inventory cluster;
	int rc;

	if (!listed)
		return 0;
	rc = inventory_from_saved(&pool, saved, listed, planner->plan->date, &cluster, err);
	if (rc == 0) {
		use_real_anchors(&side->cluster, &cluster);
		side->lacks_admin_list = !cluster.saved.has_admin_list;
		rc = check_apply(&cluster, NULL, SEVERITY_ADVICE, &side->listed_checks, err);
	}
	pool_done(&pool);
	return rc == 0 ? check_sort(&side->listed_checks, err) : rc;
}

static int read_side(struct planner *planner, struct plan_side *side, struct error *err)
{
	struct inventory *cluster = &side->cluster;
	int rc =
	    inventory_read_keys(cluster, needs_fingerprints(planner) ? cluster->store : NULL, err);

	if (rc == 0)
		rc = inventory_read_history(cluster, err);
	side->checks.is_brief = side->listed_checks.is_brief = true;
	if (rc == 0)
		rc = check_apply(cluster, NULL,
		    planner->request->saved ? SEVERITY_WARNING : SEVERITY_ADVICE, &side->checks,
		    err);
	if (rc == 0)
		rc = check_sort(&side->checks, err);
	side->has_no_admin = check_find(&side->checks, RULE_ADMINS_LOCKED, NULL) != NULL;
	find_obstacle(planner, side);
	return rc == 0 ? check_listed(planner, side, err) : rc;
}

void plan_side_done(struct plan_side *side)
{
	inventory_done(&side->cluster);
	check_report_done(&side->checks);
	check_report_done(&side->listed_checks);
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

	memcpy(hsm.row.lineage, planner->source.cluster.lineage, sizeof(hsm.row.lineage));
	return hsm;
}

/*
 * Determines whether a backup of the source can be restored to the destination. Checks every HSM,
 * because AWS could create the backup from any of them.
 */
static int can_restore(const struct planner *planner, bool *can, struct error *err)
{
	const struct plan_endpoint *to = &planner->plan->destination;
	struct error refusal = ERROR_INIT;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < planner->source.cluster.n_partitions; i++)
		rc = estate_check_restore(planner->estate,
		    planner->source.cluster.partitions[i].row.id, to->type, to->mode, &refusal);
	*can = rc == 0;
	return plan_internal_error(rc, &refusal, err);
}

/*
 * Chooses the type of destination that preserves the most data. In order of preference, the options
 * are an in-place migration, a clone of the source cluster, and an empty cluster.
 */
static int choose_new_cluster(struct planner *planner, struct error *err)
{
	const struct plan_request *request = planner->request;
	struct plan *plan = planner->plan;
	struct plan_endpoint *to = &plan->destination;
	bool is_clone = false;
	int rc = 0;

	if (request->type == HSM_TYPE_HSM1_MEDIUM)
		return error_raisef(err, ERR_PLAN,
		    "AWS doesn't allow new hsm1.medium clusters. Omit --hsm-type, or migrate to an "
		    "existing cluster with --destination-cluster-id");
	to->type = request->type;
	to->mode = request->has_mode ? request->mode : plan->source.mode;
	to->n_hsms = plan->source.n_hsms;
	to->is_dual_stack = plan->source.is_dual_stack;
	to->knows_network_type = plan->source.knows_network_type;
	planner->destination.new_hsm = plan_new_hsm(planner, to->type, to->mode);
	planner->destination.cluster.partitions = &planner->destination.new_hsm;
	planner->destination.cluster.n_partitions = 1;
	if (!request->is_unrelated)
		rc = can_restore(planner, &is_clone, err);
	planner->could_be_in_place = is_clone && to->type != plan->source.type && !request->region;
	if (planner->could_be_in_place && planner->in_place_refusal.code == ERR_OK) {
		plan->kind = DESTINATION_IN_PLACE;
		memcpy(to->cluster_id, plan->source.cluster_id, sizeof(to->cluster_id));
		return rc;
	}
	plan->kind = is_clone ? DESTINATION_NEW_CLONE : DESTINATION_NEW_CLUSTER;
	return rc == 0 ? plan_configure_new_cluster(planner, err) : rc;
}

/* An address with the time 0 belongs to a request that created no HSM. */
static bool is_recorded(struct planner *planner, const char *word)
{
	const char *records = planner->request->temporary_hsms;

	return records && *word &&
	       fnmatch(pool_format(&planner->scratch, "*\n%s[ \n][!0]*", word), records, 0) == 0;
}

static void omit_temporary_hsm(struct planner *planner, const struct inventory *source)
{
	for (size_t i = 0; i < source->n_partitions && planner->plan->source.n_hsms > 1; i++) {
		const struct inventory_hsm *hsm = &source->hsms[source->hsm_indexes[i]];

		if (!is_recorded(planner, hsm->hsm_id) && !is_recorded(planner, hsm->address))
			continue;
		planner->plan->source.n_hsms--;
		if (planner->quotas.hsms_used > 0 && !plan_changes_region(planner->plan))
			planner->quotas.hsms_used--;
		plan_note(planner, NOTE_METHOD,
		    "The plan doesn't count the runbook's temporary HSM, %s.", hsm->hsm_id);
	}
}

int plan_open_sides(struct planner *planner, struct error *err)
{
	const struct plan_request *request = planner->request;
	struct plan_side *source = &planner->source, *destination = &planner->destination;
	struct plan *plan = planner->plan;
	const bool has_cluster = request->destination_id && !request->to_kms;
	int rc = twin_facts_read(estate_store(planner->estate), &plan->pool, &planner->facts, err);

	plan->kind = DESTINATION_KMS;
	if (rc == 0)
		rc = open_side(planner, request->source_id, source, &plan->source, err);
	if (rc == 0 && has_cluster)
		rc = open_side(
		    planner, request->destination_id, destination, &plan->destination, err);
	if (rc == 0 && has_cluster && inventory_are_clones(&source->cluster, &destination->cluster))
		inventory_share_keys(&source->cluster, &destination->cluster);
	if (rc == 0)
		rc = read_side(planner, source, err);
	plan->source.listed_at = source->cluster.saved.saved_at;
	plan->source.lacks_admin_list = source->lacks_admin_list;
	plan->total_keys = source->cluster.n_keys;
	if (rc != 0 || request->to_kms)
		return rc;
	omit_temporary_hsm(planner, &source->cluster);
	if (!has_cluster)
		return choose_new_cluster(planner, err);
	plan->kind = inventory_are_clones(&source->cluster, &destination->cluster)
			 ? DESTINATION_CLONE
			 : DESTINATION_CLUSTER;
	rc = read_side(planner, destination, err);
	plan->destination.listed_at = destination->cluster.saved.saved_at;
	return rc;
}
