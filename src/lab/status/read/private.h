/* What the files that collect a status share. All of them run in its transaction. */
#ifndef LOCALHSM_LAB_STATUS_READ_PRIVATE_H
#define LOCALHSM_LAB_STATUS_READ_PRIVATE_H

#include "base/error.h"
#include "lab/inventory/inventory.h"
#include "lab/status.h"
#include "partition/partition.h"

struct collector {
	struct estate *estate;
	struct store *store;
	const struct status_query *query;
	struct status *status;
	bool has_one_cluster; /* the estate never had another */
};

/* Each of these fills in its part of the status. */
MUST_CHECK int status_add_clusters(struct collector *collector, struct error *err);
MUST_CHECK int status_add_backups(struct collector *collector, struct error *err);
MUST_CHECK int status_add_tasks(struct collector *collector, struct error *err);
MUST_CHECK int status_add_events(struct collector *collector, struct error *err);
MUST_CHECK int status_add_kms(struct collector *collector, struct error *err);
MUST_CHECK int status_add_appliances(struct collector *collector, struct error *err);
/* These add those of one cluster. */
void status_add_items(struct collector *collector, const struct status_cluster *cluster,
    const struct inventory *inventory);
MUST_CHECK int status_add_tokens(struct collector *collector, const struct status_cluster *cluster,
    const struct inventory *inventory, struct error *err);
/* After the last cluster: keeps only the range. */
void status_cut_list(struct status_list *list, const struct status_range *range, bool sorts);

#endif
