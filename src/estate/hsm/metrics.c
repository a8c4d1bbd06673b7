/*
 * This file computes the CloudWatch metrics of each HSM, such as its numbers of keys, users, and
 * sessions.
 */
#include "localhsm/hsm-metrics.h"

#include "base/bytes.h"
#include "base/error.h"
#include "estate/private.h"
#include "localhsm/hsm-rules.h"
#include "store/rows/partition.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum metric {
	METRIC_UNHEALTHY,
	METRIC_TEMPERATURE,
	METRIC_SESSION_KEYS,
	METRIC_TOKEN_KEYS,
	METRIC_TLS,
	METRIC_SESSIONS,
	METRIC_USERS,
	METRIC_USERS_MAX,
	METRIC_INPUT,
	METRIC_OUTPUT,
	METRICS
};

static const struct {
	const char *name, *help;
} metrics[METRICS] = {
    [METRIC_UNHEALTHY] = {"HsmUnhealthy",
	"1 if the HSM is degraded or unreachable, and 0 otherwise"},
    [METRIC_TEMPERATURE] = {"HsmTemperature", "Not simulated"},
    [METRIC_SESSION_KEYS] = {"HsmKeysSessionOccupied", "Session keys in use"},
    [METRIC_TOKEN_KEYS] = {"HsmKeysTokenOccupied", "Token keys in use"},
    [METRIC_TLS] = {"HsmSslCtxsOccupied", "Encrypted channels to the HSM"},
    [METRIC_SESSIONS] = {"HsmSessionCount", "Open connections to the HSM"},
    [METRIC_USERS] = {"HsmUsersAvailable", "Number of users that can still be created"},
    [METRIC_USERS_MAX] = {"HsmUsersMax", "Maximum number of users on the HSM"},
    [METRIC_INPUT] = {"InterfaceEth2OctetsInput", "Not simulated"},
    [METRIC_OUTPUT] = {"InterfaceEth2OctetsOutput", "Not simulated"},
};

struct hsm_metrics {
	const struct hsm_row *hsm;
	const struct cluster_row *cluster;
	uint64_t values[METRICS];
};

static int measure(struct store *store, struct hsm_metrics *row, struct error *err)
{
	const struct hsm_limits *limits = hsm_limits(row->cluster->type);
	struct key_counts token = {0}, session = {0};
	int64_t partition = row->hsm->partition;
	size_t users = 0, sessions = 0;
	bool is_unreachable = false;
	int rc = store_fault_exists(store, row->hsm->hsm_id, "unreachable", &is_unreachable, err);

	if (rc == 0 && partition != 0)
		rc = store_key_count(store, partition, &token, err);
	if (rc == 0 && partition != 0)
		rc = store_login_count_keys(store, partition, 0, &session, err);
	if (rc == 0 && partition != 0)
		rc = store_user_count(store, partition, &users, err);
	if (rc == 0 && partition != 0)
		rc = store_login_count(store, partition, &sessions, err);
	row->values[METRIC_UNHEALTHY] = is_unreachable || row->hsm->state == HSM_DEGRADED;
	row->values[METRIC_TOKEN_KEYS] = token.total;
	row->values[METRIC_SESSION_KEYS] = session.total;
	row->values[METRIC_TLS] = row->values[METRIC_SESSIONS] = sessions;
	row->values[METRIC_USERS_MAX] = limits->users;
	row->values[METRIC_USERS] = users < limits->users ? limits->users - users : 0;
	return rc;
}

static void print(
    const struct hsm_metrics *rows, size_t count, bool includes_reserved, struct bytes *text)
{
	for (size_t i = 0; i < METRICS; i++) {
		bytes_append_format(text, "# TYPE %s gauge\n# HELP %s %s%s.\n", metrics[i].name,
		    metrics[i].name, metrics[i].help,
		    includes_reserved && i == METRIC_SESSION_KEYS
			? ", including capacity that sessions have reserved because 'logs' is set "
			  "to 'changes'"
			: "");
		for (size_t j = 0; j < count; j++)
			bytes_append_format(text,
			    "%s{Region=\"%s\",ClusterId=\"%s\",HsmId=\"%s\"} %" PRIu64 "\n",
			    metrics[i].name, rows[j].cluster->region, rows[j].cluster->cluster_id,
			    rows[j].hsm->hsm_id, rows[j].values[i]);
	}
	bytes_append_text(text, "# EOF\n");
}

static const struct cluster_row *cluster_of(
    const struct hsm_row *hsm, const struct cluster_row *clusters, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (strcmp(clusters[i].cluster_id, hsm->cluster_id) == 0)
			return &clusters[i];
	}
	return NULL;
}

static int measure_all(struct store *store, struct bytes *text, struct error *err)
{
	struct cluster_row *clusters = NULL;
	struct hsm_row *hsms = NULL;
	struct hsm_metrics *rows = NULL;
	size_t n_clusters = 0, n_hsms = 0, count = 0;
	int rc = store_cluster_list(store, &clusters, &n_clusters, err);

	if (rc == 0)
		rc = store_hsm_list(store, NULL, &hsms, &n_hsms, err);
	if (rc == 0) {
		rows = calloc(n_hsms + 1, sizeof(*rows));
		rc = rows ? 0 : error_raise(err, ERR_MEMORY);
	}
	for (size_t i = 0; rc == 0 && i < n_hsms; i++) {
		rows[count].hsm = &hsms[i];
		rows[count].cluster = cluster_of(&hsms[i], clusters, n_clusters);
		if (rows[count].cluster && hsms[i].state != HSM_DELETED)
			rc = measure(store, &rows[count++], err);
	}
	if (rc == 0)
		print(rows, count, store_logs_only_changes(store), text);
	free(rows);
	free(hsms);
	cluster_rows_free(clusters, n_clusters);
	return rc == 0 && bytes_failed(text) ? error_raise(err, ERR_MEMORY) : rc;
}

int estate_metrics(struct estate *estate, struct bytes *text, struct error *err)
{
	int rc = store_begin_read(estate->store, err);

	if (rc != 0)
		return rc;
	rc = measure_all(estate->store, text, err);
	store_end_read(estate->store);
	return rc;
}
