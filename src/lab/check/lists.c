/* Runs the rules of 'localhsm check' on an inventory. */
#include "lab/check/checker.h"

#include "base/error.h"
#include "localhsm/cluster-name.h"

#include <string.h>

static int check_cluster(const struct saved_inventory *saved, const struct listed_cluster *cluster,
    enum severity min_severity, struct check_report *report, struct error *err)
{
	struct pool pool = {0};
	struct inventory inventory;
	int rc = inventory_from_saved(&pool, saved, cluster, report->now, &inventory, err);

	inventory.saved.is_first_cluster = report->n_clusters == 0;
	if (rc == 0)
		rc = check_apply(&inventory, NULL, min_severity, report, err);
	pool_done(&pool);
	return rc;
}

/*
 * Reports the clusters that were skipped because they aren't active. Also reports each KMS key
 * store that doesn't belong to any of the checked clusters.
 */
static void report_left_out(struct check_report *report, const struct saved_inventory *saved)
{
	for (size_t i = 0; i < saved->n_idle; i++)
		check_omit(report, RULE_COUNT, saved->idle[i], true,
		    "The cluster wasn't checked because it hasn't been activated yet or is being "
		    "deleted.");
	for (size_t i = 0; i < saved->n_unmatched_stores; i++) {
		const struct unmatched_key_store *store = &saved->unmatched_stores[i];

		if (store->is_orphaned)
			check_add_orphaned_store(report, store->id, store->cluster_id);
		else
			check_add_undescribed_cluster(report, store->id, store->cluster_id);
	}
}

int check_lists(const char *directory, int64_t now, const struct check_request *request,
    struct check_report *report, struct error *err)
{
	const char *id = request->cluster_id;
	struct saved_inventory saved = SAVED_INVENTORY_INIT;
	struct cluster_choice choice;
	int rc = saved_inventory_read(directory, &saved, err);

	if (rc == 0)
		rc = saved_inventory_resolve_name(&saved, &choice, &id, err);
	if (rc == 0)
		rc = saved_inventory_require_cluster(&saved, id, ERR_LAB, err);
	report->is_from_lists = true;
	report->now = now;
	for (size_t i = 0; rc == 0 && i < saved.n_clusters; i++) {
		if (!id || strcmp(saved.clusters[i].cluster_id, id) == 0)
			rc = check_cluster(
			    &saved, &saved.clusters[i], request->min_severity, report, err);
	}
	if (rc == 0 && !id)
		report_left_out(report, &saved);
	saved_inventory_done(&saved);
	return rc == 0 ? check_sort(report, err) : rc;
}
