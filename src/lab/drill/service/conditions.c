/*
 * Applies the scenarios' conditions to the trial's estate. The estate is open only during each
 * change, because the supervisor forks at other times.
 */
#include "lab/drill/service/private.h"

#include "base/secret.h"
#include "localhsm/fault.h"
#include "partition/partition.h"
#include "store/store.h"
#include "topology/topology.h"

#include <stdlib.h>

typedef int estate_step_fn(struct estate *estate, void *context, struct error *err);

static void with_estate(struct supervisor *supervisor, estate_step_fn *step, void *context)
{
	const char *home = pool_format(&supervisor->pool, "%s" TRIAL_ESTATE, supervisor->directory);
	struct error *err = &supervisor->failure;
	struct estate *estate = NULL;

	if (err->code == 0 &&
	    estate_open(home, false, NULL, supervisor->request->ports, &estate, err) == 0)
		(void)step(estate, context, err);
	estate_close(estate);
}

static int switch_fault(struct estate *estate, void *context, struct error *err)
{
	const enum fault_switch change = *(const enum fault_switch *)context;
	const enum fault_kind kind = change < OUTAGE_BEGINS ? FAULT_THROTTLED : FAULT_UNREACHABLE;
	size_t n_cleared;

	if (change == THROTTLING_BEGINS || change == OUTAGE_BEGINS)
		return estate_fault_add(estate, &(struct fault_request){.kind = kind}, err);
	return estate_fault_clear(estate, NULL, kind, &n_cleared, err);
}

void condition_switch(struct supervisor *supervisor, enum fault_switch change)
{
	with_estate(supervisor, switch_fault, &change);
}

struct replacement {
	const char *cluster_id;
	struct cluster_view *clusters; /* The cluster as it was before the first replacement. */
	size_t n_clusters;
	const struct hsm_view *hsm;
	bool is_deleted;
};

static int find_region(
    struct estate *estate, const char *cluster_id, struct estate **regional, struct error *err)
{
	char region[REGION_MAX + 1];
	const int rc = estate_region_of(estate, cluster_id, region, err);

	return rc == 0 ? estate_in_region(estate, region, regional, err) : rc;
}

static int describe_cluster(struct estate *estate, void *context, struct error *err)
{
	struct replacement *replacement = context;
	const struct describe_clusters_request request = {
	    .cluster_ids = &replacement->cluster_id, .n_cluster_ids = 1};
	char *next_token = NULL;
	int rc = find_region(estate, replacement->cluster_id, &estate, err);

	if (rc == 0)
		rc = estate_describe_clusters(estate, &request, &replacement->clusters,
		    &replacement->n_clusters, &next_token, err);
	free(next_token);
	return rc;
}

/*
 * Deletes the HSM, or creates its successor. The successor gets the same address, so that the
 * scenario tests the service and not whether its client configuration has been updated.
 */
static int advance_replacement(struct estate *estate, void *context, struct error *err)
{
	const struct replacement *replacement = context;
	const struct hsm_view *old = replacement->hsm;
	struct hsm_view result;
	int rc = find_region(estate, old->cluster_id, &estate, err);

	if (rc == 0)
		rc = estate_bundle_begin(estate, err);
	if (rc != 0)
		return rc;
	estate_skip_lag(estate);
	if (replacement->is_deleted)
		rc = estate_create_hsm(
		    estate, old->cluster_id, old->availability_zone, old->eni_ip, &result, err);
	else
		rc = estate_delete_hsm(
		    estate, old->cluster_id, old->hsm_id, NULL, NULL, result.hsm_id, err);
	rc = estate_bundle_end(estate, rc, err);
	return rc == 0 ? estate_settle(estate, err) : rc;
}

void condition_replace_hsms(struct supervisor *supervisor, void (*between)(struct supervisor *))
{
	for (size_t i = 0; i < supervisor->activity.clusters.count; i++) {
		struct replacement replacement = {supervisor->activity.clusters.items[i]};
		size_t n_hsms;

		with_estate(supervisor, describe_cluster, &replacement);
		n_hsms = replacement.n_clusters > 0 ? replacement.clusters->n_hsms : 0;
		supervisor->trial.scenario.facts.has_few_hsms |= n_hsms < 3;
		for (size_t step = 0; step < 2 * n_hsms; step++) {
			replacement.hsm = &replacement.clusters->hsms[step / 2];
			replacement.is_deleted = step % 2 == 1;
			with_estate(supervisor, advance_replacement, &replacement);
			between(supervisor);
		}
		cluster_views_free(replacement.clusters, replacement.n_clusters);
	}
}

/* A pass over the accounts that the service has logged in to, on every HSM. */
struct account_pass {
	struct supervisor *supervisor;
	bool changes_passwords;
};

static int visit_accounts(
    const struct account_pass *pass, struct store *store, int64_t partition, struct error *err)
{
	struct supervisor *supervisor = pass->supervisor;
	const struct drill_names *users = &supervisor->activity.users;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < users->count; i++) {
		struct user_row user;
		bool exists = false;

		rc = store_user_get(store, partition, users->items[i], &user, &exists, err);
		if (rc == 0 && exists && pass->changes_passwords) {
			/* The drill knows no password, so it alters the stored hash instead. */
			user.verifier.hash[0] ^= 1;
			rc = store_user_update(store, partition, &user, err);
		} else if (rc == 0 && exists && partition_user_is_locked(&user)) {
			supervisor->trial.scenario.locked_user = users->items[i];
		}
		secret_wipe(&user, sizeof(user));
	}
	return rc;
}

static int visit_clusters(struct estate *estate, void *context, struct error *err)
{
	const struct account_pass *pass = context;
	const struct drill_names *clusters = &pass->supervisor->activity.clusters;
	struct store *store = estate_store(estate);
	int rc = store_begin(store, STORE_NO_FLUSH, err);

	if (rc != 0)
		return rc;
	for (size_t i = 0; rc == 0 && i < clusters->count; i++) {
		struct topology_cluster cluster = {.n_hsms = 0};
		bool exists = false;

		rc = topology_find(store, clusters->items[i], NULL, 0, &cluster, &exists, err);
		for (size_t hsm = 0; rc == 0 && exists && hsm < cluster.n_hsms; hsm++)
			rc = visit_accounts(pass, store, cluster.hsms[hsm].partition, err);
		topology_cluster_done(&cluster);
	}
	return store_end(store, rc, err);
}

void condition_change_passwords(struct supervisor *supervisor)
{
	with_estate(supervisor, visit_clusters, &(struct account_pass){supervisor, true});
}

bool condition_find_lockout(struct supervisor *supervisor)
{
	with_estate(supervisor, visit_clusters, &(struct account_pass){supervisor, false});
	return supervisor->trial.scenario.locked_user[0] != '\0';
}
