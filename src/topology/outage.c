/*
 * Tracks cluster outages, which are periods with no reachable HSM. For each cluster, we store which
 * HSM ended the most recent outage.
 */
#include "topology/topology.h"

#include "base/error.h"
#include "store/store.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define PREFIX "served-since:"
#define SETTING_NAME_SIZE (sizeof(PREFIX) + RESOURCE_ID_MAX)

static void setting_name(const char *cluster_id, char name[SETTING_NAME_SIZE])
{
	(void)snprintf(name, SETTING_NAME_SIZE, PREFIX "%s", cluster_id);
}

int topology_record_arrival(
    struct store *store, const char *cluster_id, int64_t partition, struct error *err)
{
	char name[SETTING_NAME_SIZE], value[24];
	struct topology_cluster cluster;
	bool found = false, is_alone = true;
	int rc = topology_find(store, cluster_id, NULL, 0, &cluster, &found, err);

	if (rc != 0 || !found)
		return rc;
	for (size_t i = 0; i < cluster.n_hsms; i++) {
		if (cluster.hsms[i].reachable && cluster.hsms[i].partition != partition)
			is_alone = false;
	}
	topology_cluster_done(&cluster);
	if (!is_alone)
		return 0;
	setting_name(cluster_id, name);
	(void)snprintf(value, sizeof(value), "%" PRId64, partition);
	return store_setting_set(store, name, value, err);
}

/*
 * Checks whether the HSM that ended the last outage is newer than the given HSM. Partition IDs
 * increase and are never reused, so a greater ID means a newer HSM.
 */
int topology_had_outage(struct store *store, const char *cluster_id, int64_t partition,
    bool *had_outage, struct error *err)
{
	char name[SETTING_NAME_SIZE], *value = NULL;
	int rc;

	setting_name(cluster_id, name);
	rc = store_setting_get(store, name, &value, err);
	*had_outage = value && strtoll(value, NULL, 10) > partition;
	free(value);
	return rc;
}

int topology_forget_outages(struct store *store, const char *cluster_id, struct error *err)
{
	char name[SETTING_NAME_SIZE];

	setting_name(cluster_id, name);
	return store_setting_remove(store, name, err);
}
