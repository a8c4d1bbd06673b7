/*
 * Tracks cluster outages, which are periods with no reachable HSM. An outage ends when a new HSM
 * arrives or when an unreachable HSM returns, and each cluster has one record for each case.
 */
#include "topology/topology.h"

#include "base/bytes.h"
#include "base/error.h"
#include "store/store.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The value is the partition ID of the last new HSM that ended an outage. */
#define ARRIVAL_PREFIX "served-since:"
/* The value is the number of outages, followed by " PARTITION_ID=RETURNS" for each HSM. */
#define RETURNS_PREFIX "returns:"
#define SETTING_NAME_SIZE (sizeof(ARRIVAL_PREFIX) + RESOURCE_ID_MAX)

static void setting_name(const char *prefix, const char *cluster_id, char name[SETTING_NAME_SIZE])
{
	(void)snprintf(name, SETTING_NAME_SIZE, "%s%s", prefix, cluster_id);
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
	setting_name(ARRIVAL_PREFIX, cluster_id, name);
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

	setting_name(ARRIVAL_PREFIX, cluster_id, name);
	rc = store_setting_get(store, name, &value, err);
	*had_outage = value && strtoll(value, NULL, 10) > partition;
	free(value);
	return rc;
}

void topology_expect_returns(struct store *store, const char *cluster_id)
{
	char name[SETTING_NAME_SIZE];

	setting_name(RETURNS_PREFIX, cluster_id, name);
	store_setting_expect(store, name);
}

int topology_read_returns(struct store *store, struct topology_cluster *cluster, struct error *err)
{
	char name[SETTING_NAME_SIZE], *value = NULL;
	int rc;

	setting_name(RETURNS_PREFIX, cluster->cluster_id, name);
	rc = store_setting_get(store, name, &value, err);
	if (rc != 0 || !value)
		return rc;
	cluster->n_outages = strtoull(value, NULL, 10);
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		char key[24];
		const char *found;

		(void)snprintf(key, sizeof(key), " %" PRId64 "=", cluster->hsms[i].partition);
		found = strstr(value, key);
		cluster->hsms[i].n_returns = found ? strtoull(found + strlen(key), NULL, 10) : 0;
	}
	free(value);
	return 0;
}

/* Only the cluster's current HSMs are written, so the record doesn't grow over time. */
static int write_returns(
    struct store *store, const struct topology_cluster *cluster, struct error *err)
{
	char name[SETTING_NAME_SIZE];
	struct bytes value = BYTES_INIT;
	int rc;

	bytes_append_format(&value, "%" PRIu64, cluster->n_outages);
	for (size_t i = 0; i < cluster->n_hsms; i++)
		bytes_append_format(&value, " %" PRId64 "=%" PRIu64, cluster->hsms[i].partition,
		    cluster->hsms[i].n_returns);
	setting_name(RETURNS_PREFIX, cluster->cluster_id, name);
	rc = bytes_failed(&value) ? error_raise(err, ERR_MEMORY)
				  : store_setting_set(store, name, bytes_text(&value), err);
	bytes_done(&value);
	return rc;
}

int topology_record_return(
    struct store *store, const char *cluster_id, const char *hsm_id, struct error *err)
{
	struct topology_cluster cluster;
	bool found = false, is_outage = true;
	int rc = topology_find(store, cluster_id, NULL, 0, &cluster, &found, err);

	if (rc != 0 || !found)
		return rc;
	for (size_t i = 0; i < cluster.n_hsms; i++) {
		if (cluster.hsms[i].reachable)
			is_outage = false;
		if (strcmp(cluster.hsms[i].hsm_id, hsm_id) == 0)
			cluster.hsms[i].n_returns++;
	}
	cluster.n_outages += is_outage;
	rc = write_returns(store, &cluster, err);
	topology_cluster_done(&cluster);
	return rc;
}

int topology_forget_outages(struct store *store, const char *cluster_id, struct error *err)
{
	char name[SETTING_NAME_SIZE];
	int rc;

	setting_name(ARRIVAL_PREFIX, cluster_id, name);
	rc = store_setting_remove(store, name, err);
	setting_name(RETURNS_PREFIX, cluster_id, name);
	return rc == 0 ? store_setting_remove(store, name, err) : rc;
}
