/* Runs the rules of 'localhsm check' on simulated clusters. */
#include "lab/check/checker.h"

#include "base/error.h"
#include "localhsm/cluster-name.h"
#include "localhsm/config.h"
#include "store/rows/estate.h"

#include <string.h>

static int check_cluster(struct estate *estate, const struct cluster_row *row, bool is_only_cluster,
    const struct check_request *request, struct check_report *report, struct error *err)
{
	struct pool pool = {0};
	struct inventory inventory;
	struct check_repairs repairs = {0};
	int rc =
	    inventory_read(&pool, estate, row, is_only_cluster, request->config, &inventory, err);

	if (rc == 0)
		rc = check_find_repairs(&inventory, &repairs, err);
	if (rc == 0)
		rc = check_apply(&inventory, &repairs, request->min_severity, report, err);
	inventory_done(&inventory);
	pool_done(&pool);
	return rc;
}

static int check_key_stores(struct estate *estate, struct check_report *report, struct error *err)
{
	struct unmatched_key_store *orphans = NULL;
	size_t count = 0;
	const int rc = inventory_read_orphaned_stores(
	    &report->pool, estate_store(estate), &orphans, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		check_add_orphaned_store(report, orphans[i].id, orphans[i].cluster_id);
	return rc;
}

static int check_clusters(struct estate *estate, const struct check_request *request,
    struct check_report *report, struct error *err)
{
	struct cluster_row *rows = NULL;
	size_t count = 0;
	int rc = store_cluster_list(estate_store(estate), &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (rows[i].state == CLUSTER_DELETED ||
		    (request->cluster_id && strcmp(rows[i].cluster_id, request->cluster_id) != 0))
			continue;
		rc = check_cluster(estate, &rows[i], count == 1, request, report, err);
	}
	cluster_rows_free(rows, count);
	return rc;
}

/*
 * Checks one of a client's several clusters without listing the others, because 'localhsm doctor'
 * asks for each in turn. Such a client always needs --cluster-id.
 */
static int check_one_of_several(struct estate *estate, const struct check_request *request,
    struct check_report *report, struct error *err)
{
	struct cluster_row row;
	bool found = false;
	int rc = store_cluster_get(estate_store(estate), request->cluster_id, &row, &found, err);

	if (rc != 0 || !found)
		return rc;
	if (row.state != CLUSTER_DELETED)
		rc = check_cluster(estate, &row, false, request, report, err);
	cluster_row_done(&row);
	return rc;
}

static int check_in_transaction(struct estate *estate, const struct check_request *request,
    struct check_report *report, struct error *err)
{
	int rc;

	report->now = store_now(estate_store(estate));
	if (request->cluster_id && request->config && config_cluster_count(request->config) > 1)
		rc = check_one_of_several(estate, request, report, err);
	else
		rc = check_clusters(estate, request, report, err);
	if (rc == 0 && request->cluster_id && report->n_clusters == 0)
		return cluster_refuse_unknown(request->cluster_id, err);
	if (rc == 0 && !request->cluster_id)
		rc = check_key_stores(estate, report, err);
	return rc == 0 ? check_sort(report, err) : rc;
}

int check_estate(struct estate *estate, const struct check_request *request,
    struct check_report *report, struct error *err)
{
	int rc = store_begin_read(estate_store(estate), err);

	if (rc != 0)
		return rc;
	rc = check_in_transaction(estate, request, report, err);
	store_end_read(estate_store(estate));
	return rc;
}
