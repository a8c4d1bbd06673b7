/*
 * Applies the scenarios' conditions to the trial's estate. The estate is open only during each
 * change, because the supervisor forks at other times.
 */
#include "lab/drill/service/private.h"

#include "base/secret.h"
#include "partition/partition.h"
#include "store/store.h"
#include "topology/topology.h"

#include <stdlib.h>

/* Returns NULL if this call or an earlier step has failed. The caller must close the estate. */
static struct estate *open_estate(struct supervisor *supervisor)
{
	const char *home = pool_format(&supervisor->pool, "%s" TRIAL_ESTATE, supervisor->directory);
	struct error *err = &supervisor->failure;
	struct estate *estate = NULL;

	if (err->code == 0)
		(void)!estate_open(home, false, NULL, supervisor->request->ports, &estate, err);
	return estate;
}

void condition_switch(struct supervisor *supervisor, enum fault_kind kind, bool is_on)
{
	struct estate *estate = open_estate(supervisor);
	struct error *err = &supervisor->failure;
	size_t n_cleared;

	if (estate && is_on)
		(void)!estate_fault_add(estate, &(struct fault_request){.kind = kind}, err);
	else if (estate)
		(void)!estate_fault_clear(estate, NULL, kind, &n_cleared, err);
	estate_close(estate);
}

static int find_region(
    struct estate *estate, const char *cluster_id, struct estate **regional, struct error *err)
{
	char region[REGION_MAX + 1];
	const int rc = estate_region_of(estate, cluster_id, region, err);

	return rc == 0 ? estate_in_region(estate, region, regional, err) : rc;
}

/* Returns the number of clusters in '*clusters', which is 0 after a failure. */
static size_t describe_cluster(
    struct supervisor *supervisor, const char *cluster_id, struct cluster_view **clusters)
{
	const struct describe_clusters_request request = {
	    .cluster_ids = &cluster_id, .n_cluster_ids = 1};
	struct estate *estate = open_estate(supervisor), *regional = NULL;
	struct error *err = &supervisor->failure;
	char *next_token = NULL;
	size_t count = 0;

	if (estate && find_region(estate, cluster_id, &regional, err) == 0)
		(void)!estate_describe_clusters(
		    regional, &request, clusters, &count, &next_token, err);
	free(next_token);
	estate_close(estate);
	return count;
}

/*
 * Deletes the HSM, or creates its successor. The successor gets the same address, so that the
 * scenario tests the service and not whether its client configuration has been updated.
 */
static int advance_replacement(
    struct estate *estate, const struct hsm_view *old, bool is_deleted, struct error *err)
{
	struct hsm_view result;
	int rc = find_region(estate, old->cluster_id, &estate, err);

	if (rc == 0)
		rc = estate_bundle_begin(estate, err);
	if (rc != 0)
		return rc;
	estate_skip_lag(estate);
	if (is_deleted)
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
		struct cluster_view *clusters = NULL;
		const size_t n_clusters =
		    describe_cluster(supervisor, supervisor->activity.clusters.items[i], &clusters);
		const size_t n_hsms = n_clusters > 0 ? clusters->n_hsms : 0;

		supervisor->trial.scenario.facts.has_few_hsms |= n_hsms < 3;
		for (size_t step = 0; step < 2 * n_hsms; step++) {
			struct estate *estate = open_estate(supervisor);

			if (estate)
				(void)advance_replacement(estate, &clusters->hsms[step / 2],
				    step % 2 == 1, &supervisor->failure);
			estate_close(estate);
			between(supervisor);
		}
		cluster_views_free(clusters, n_clusters);
	}
}

static int visit_accounts(struct supervisor *supervisor, struct store *store, int64_t partition,
    bool changes_passwords, struct error *err)
{
	const struct drill_names *users = &supervisor->activity.users;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < users->count; i++) {
		struct user_row user;
		bool exists = false;

		rc = store_user_get(store, partition, users->items[i], &user, &exists, err);
		if (rc == 0 && exists && changes_passwords) {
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

/* Visits the accounts that the service has logged in to, on every HSM. */
static void visit_clusters(struct supervisor *supervisor, bool changes_passwords)
{
	const struct drill_names *clusters = &supervisor->activity.clusters;
	struct estate *estate = open_estate(supervisor);
	struct store *store = estate ? estate_store(estate) : NULL;
	struct error *err = &supervisor->failure;
	int rc = 0;

	if (!store || store_begin(store, STORE_NO_FLUSH, err) != 0) {
		estate_close(estate);
		return;
	}
	for (size_t i = 0; rc == 0 && i < clusters->count; i++) {
		struct topology_cluster cluster = {.n_hsms = 0};
		bool exists = false;

		rc = topology_find(store, clusters->items[i], NULL, 0, &cluster, &exists, err);
		for (size_t hsm = 0; rc == 0 && exists && hsm < cluster.n_hsms; hsm++)
			rc = visit_accounts(
			    supervisor, store, cluster.hsms[hsm].partition, changes_passwords, err);
		topology_cluster_done(&cluster);
	}
	(void)!store_end(store, rc, err);
	estate_close(estate);
}

void condition_change_passwords(struct supervisor *supervisor)
{
	visit_clusters(supervisor, true);
}

bool condition_find_lockout(struct supervisor *supervisor)
{
	visit_clusters(supervisor, false);
	return supervisor->trial.scenario.locked_user[0] != '\0';
}
