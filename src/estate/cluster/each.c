/* This file iterates over all clusters in a Region, and handles the pagination. */
#include "localhsm/estate.h"

#include <stdlib.h>

int estate_each_cluster(
    struct estate *estate, estate_visit_cluster_fn *visit, void *context, struct error *err)
{
	struct describe_clusters_request request = {.max_results = 0};
	struct cluster_view *clusters = NULL;
	char *token = NULL, *next = NULL;
	size_t count = 0;
	int rc;

	do {
		request.next_token = token;
		rc = estate_describe_clusters(estate, &request, &clusters, &count, &next, err);
		free(token);
		token = NULL;
		if (rc != 0)
			break;
		for (size_t i = 0; rc == 0 && i < count; i++)
			rc = visit(context, &clusters[i], err);
		cluster_views_free(clusters, count);
		token = next;
	} while (rc == 0 && token);
	free(token);
	return rc;
}
