/* Visits every cluster of a Region, in the order of DescribeClusters. */
#include "estate/private.h"

#include "base/error.h"
#include "base/guess.h"

#include <stdlib.h>
#include <string.h>

/* The caller frees *views with cluster_views_free(), even on failure. */
static int view_all(
    struct estate *estate, struct cluster_view **views, size_t *n_views, struct error *err)
{
	struct cluster_row *rows = NULL;
	size_t count = 0;
	int rc = store_cluster_list(estate->store, &rows, &count, err);
	const bool ascends = count < 2 || guess_holds(GUESS_LIST_ORDER);

	if (rc != 0)
		return rc;
	*views = calloc(count + 1, sizeof(**views));
	if (!*views)
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; *views && rc == 0 && i < count; i++) {
		struct cluster_row *row = &rows[ascends ? i : count - 1 - i];

		if (row->state == CLUSTER_DELETED || strcmp(row->region, estate->region) != 0)
			continue;
		rc = estate_view_cluster(estate, row, &(*views)[*n_views], err);
		*n_views += rc == 0;
	}
	cluster_rows_free(rows, count);
	return rc;
}

int estate_each_cluster(
    struct estate *estate, estate_visit_cluster_fn *visit, void *context, struct error *err)
{
	struct cluster_view *views = NULL;
	size_t count = 0;
	int rc = store_begin_read(estate->store, err);

	if (rc != 0)
		return rc;
	rc = view_all(estate, &views, &count, err);
	store_end_read(estate->store);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = visit(context, &views[i], err);
	cluster_views_free(views, count);
	return rc;
}
