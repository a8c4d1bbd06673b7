/* This file updates the logins of idle clients when an HSM becomes reachable or is deleted. */
#include "estate/private.h"

#include "localhsm/hsm-rules.h"
#include "partition/user/login-record.h"
#include "topology/topology.h"

#include <string.h>

static int connect_clients(struct store *store, const struct topology_cluster *cluster,
    const char *hsm_id, struct error *err)
{
	struct partition members[CLUSTER_HSMS_MAX];
	const struct partition *target = NULL;
	size_t count = 0, n_reachable = 0;
	int rc = 0;

	for (; rc == 0 && count < cluster->n_hsms && count < CLUSTER_HSMS_MAX; count++) {
		const struct topology_hsm *hsm = &cluster->hsms[count];

		rc = partition_open(store, hsm->partition, &members[count], err);
		n_reachable += hsm->reachable;
		if (hsm->reachable && strcmp(hsm->hsm_id, hsm_id) == 0)
			target = &members[count];
	}
	if (rc != 0 || !target)
		return rc;
	if (n_reachable > 1)
		return partition_extend_logins(members, count, target, err);
	/* The HSM ends an outage of the whole cluster, in which every client lost its login. */
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = partition_end_logins(&members[i], err);
	return rc;
}

int estate_connect_clients(
    struct estate *estate, const char *cluster_id, const char *hsm_id, struct error *err)
{
	struct topology_cluster cluster;
	bool found = false;
	int rc = topology_find(estate->store, cluster_id, NULL, 0, &cluster, &found, err);

	if (rc != 0 || !found)
		return rc;
	rc = connect_clients(estate->store, &cluster, hsm_id, err);
	topology_cluster_done(&cluster);
	return rc;
}

int estate_disconnect_clients(struct estate *estate, const struct hsm_row *hsm, struct error *err)
{
	struct partition partition;
	const int rc = partition_open(estate->store, hsm->partition, &partition, err);

	return rc != 0 ? rc : partition_end_logins(&partition, err);
}
