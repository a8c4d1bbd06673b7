/* Finds the cluster that an option specifies, or defaults to the only cluster. */
#include "commands/localhsm/cluster-choice.h"

#include "base/error.h"

#include <stdio.h>

static int check_is_one(
    const struct cluster_search *clusters, const char *option, struct error *err)
{
	if (bytes_failed(&clusters->ids))
		return error_raise(err, ERR_MEMORY);
	if (clusters->count == 0)
		return error_raise(
		    err, ERR_LAB, "There are no clusters. Run 'localhsm up' to create one");
	if (clusters->count == 1)
		return 0;
	return error_raisef(err, ERR_USAGE,
	    "there are %zu clusters, so you must choose one with the %s option. The cluster IDs "
	    "are %s",
	    clusters->count, option, bytes_text(&clusters->ids));
}

int cluster_choose(struct estate *estate, const char *option, struct cluster_choice *choice,
    const char **cluster_id, struct error *err)
{
	struct cluster_search clusters = {.ids = BYTES_INIT};
	int rc;

	if (*cluster_id)
		return estate_resolve_name(estate, choice, cluster_id, err);
	rc = estate_complete(estate, ESTATE_CLUSTERS, cluster_search_add, &clusters, err);
	if (rc == 0)
		rc = check_is_one(&clusters, option, err);
	if (rc == 0) {
		(void)snprintf(choice->id, sizeof(choice->id), "%s", bytes_text(&clusters.ids));
		*cluster_id = choice->id;
	}
	bytes_done(&clusters.ids);
	return rc;
}
