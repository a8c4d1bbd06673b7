/*
 * Declares the functions that read the parts of the status. They all run inside the transaction
 * that status_read() starts.
 */
#ifndef LOCALHSM_LAB_STATUS_READ_PRIVATE_H
#define LOCALHSM_LAB_STATUS_READ_PRIVATE_H

#include "base/error.h"
#include "lab/inventory/inventory.h"
#include "lab/status.h"

struct collector {
	struct estate *estate;
	struct store *store;
	const struct status_query *query;
	struct status *status;
	/* True if the estate has only one cluster, counting deleted clusters. */
	bool has_one_cluster;
};

/* Each of these functions fills in one part of 'collector->status'. */
MUST_CHECK int status_add_clusters(struct collector *collector, struct error *err);
MUST_CHECK int status_add_backups(struct collector *collector, struct error *err);
MUST_CHECK int status_add_tasks(struct collector *collector, struct error *err);
MUST_CHECK int status_add_events(struct collector *collector, struct error *err);
MUST_CHECK int status_add_kms(struct collector *collector, struct error *err);
MUST_CHECK int status_add_appliances(struct collector *collector, struct error *err);
/* These functions add the users, keys, and quorum tokens of one cluster. */
void status_add_items(struct collector *collector, const struct status_cluster *cluster,
    const struct inventory *inventory, const struct check_repairs *repairs);
MUST_CHECK int status_add_tokens(struct collector *collector, const struct status_cluster *cluster,
    const struct inventory *inventory, struct error *err);
/*
 * Optionally sorts the list, and then keeps only the items in 'range'. Call this after all clusters
 * have been added.
 */
void status_cut_list(struct status_list *list, const struct status_range *range, bool sorts);

/* Returns true unless the query is limited to another cluster. */
bool status_includes(const struct collector *collector, const char *cluster_id);
/*
 * Finds the Region of a cluster, even if the query hides that cluster. Sets 'region' to "" if the
 * cluster doesn't exist or was deleted.
 */
MUST_CHECK int status_locate_cluster(
    struct store *store, const char *cluster_id, char region[REGION_MAX + 1], struct error *err);

#endif
