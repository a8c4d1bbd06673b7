/* Opens a cluster to look into it. */
#include "lab/compare/cluster.h"

#include "base/error.h"

#include <stdlib.h>

static int open_hsms(struct store *store, struct compared_cluster *side, struct error *err)
{
	int rc = 0;

	side->hsms = calloc(side->cluster.n_hsms, sizeof(*side->hsms));
	side->keys = calloc(side->cluster.n_hsms, sizeof(*side->keys));
	if (!side->hsms || !side->keys)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < side->cluster.n_hsms; i++) {
		rc = partition_open(store, side->cluster.hsms[i].partition, &side->hsms[i], err);
		if (rc == 0)
			rc = partition_count_keys(&side->hsms[i], NULL, &side->keys[i], err);
	}
	return rc;
}

int compare_open_cluster(struct store *store, const char *id, const char *purpose, bool in_snapshot,
    struct compared_cluster *side, struct error *err)
{
	bool found = false;
	int rc = *id ? topology_find(store, id, NULL, 0, &side->cluster, &found, err) : 0;

	if (rc != 0)
		return rc;
	if (in_snapshot && (!found || side->cluster.state == CLUSTER_DELETED))
		return error_raisef(err, ERR_LAB, "There is no cluster %s in the snapshot", id);
	if (!found || side->cluster.state == CLUSTER_DELETED)
		return error_raisef(err, ERR_LAB,
		    "There is no cluster %s in this estate: localhsm status shows those that there"
		    " are",
		    id);
	if (side->cluster.state != CLUSTER_ACTIVE)
		return error_raisef(err, ERR_LAB,
		    "Cluster %s cannot be %s: it is %s, and not ACTIVE", id, purpose,
		    cluster_state_name(side->cluster.state));
	if (side->cluster.n_hsms == 0)
		return error_raisef(err, ERR_LAB,
		    "Cluster %s cannot be %s: it has no HSM. Run 'localhsm cloudhsmv2 "
		    "create-hsm' first",
		    id, purpose);
	return open_hsms(store, side, err);
}

void compare_close_cluster(struct compared_cluster *side)
{
	topology_cluster_done(&side->cluster);
	free(side->hsms);
	free(side->keys);
}

bool compare_is_sound(const struct topology_hsm *hsm)
{
	return hsm->reachable && !hsm->loses_writes;
}
