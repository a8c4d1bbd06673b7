/*
 * Looks up the simulated failures that were injected into an HSM. Some failures expire after a
 * number of requests, so this file also counts those requests.
 */
#include "localhsm/fault.h"

#include "store/rows/estate.h"
#include "topology/topology.h"

#include <stdlib.h>
#include <string.h>

static const char *const names[FAULT_KINDS] = {
    [FAULT_UNREACHABLE] = "unreachable",
    [FAULT_LOST_WRITE] = "lost-write",
    [FAULT_SLOW] = "slow",
    [FAULT_TAMPER] = "tamper",
    [FAULT_THROTTLED] = "throttled",
    [FAULT_LOST_ANSWER] = "lost-answer",
    [FAULT_REFUSES] = "refuses",
};

const char *fault_kind_name(enum fault_kind kind)
{
	return names[kind];
}

bool fault_kind_is_counted(enum fault_kind kind)
{
	return kind == FAULT_THROTTLED || kind == FAULT_LOST_ANSWER || kind == FAULT_REFUSES;
}

bool faults_allow_requests(const struct hsm_faults *faults)
{
	return !faults->has[FAULT_UNREACHABLE] && !faults->has[FAULT_TAMPER];
}

bool faults_allow_changes(const struct hsm_faults *faults)
{
	return faults_allow_requests(faults) && !faults->has[FAULT_LOST_WRITE];
}

int topology_faults(
    struct store *store, const char *hsm_id, struct hsm_faults *faults, struct error *err)
{
	struct fault_row *rows = NULL;
	size_t count = 0;
	int rc = store_fault_list(store, hsm_id, &rows, &count, err);

	memset(faults, 0, sizeof(*faults));
	for (size_t i = 0; rc == 0 && i < count; i++) {
		for (enum fault_kind kind = 0; kind < FAULT_KINDS; kind++) {
			if (strcmp(rows[i].kind, names[kind]) != 0)
				continue;
			faults->has[kind] = true;
			faults->amount[kind] = rows[i].amount;
		}
	}
	free(rows);
	return rc;
}

static int count_on_hsm(struct store *store, const char *hsm_id, enum fault_kind kind,
    bool *is_triggered, struct error *err)
{
	struct hsm_faults faults;
	int rc = topology_faults(store, hsm_id, &faults, err);

	if (rc != 0 || !faults.has[kind])
		return rc;
	*is_triggered = true;
	if (faults.amount[kind] == 0)
		return 0;
	if (faults.amount[kind] == 1)
		return store_fault_remove(store, hsm_id, names[kind], err);
	return store_fault_put(store, hsm_id, names[kind], faults.amount[kind] - 1, err);
}

int topology_count_request(struct store *store, const char *cluster_id, enum fault_kind kind,
    bool *is_triggered, struct error *err)
{
	struct hsm_row *hsms = NULL;
	size_t count = 0;
	int rc = store_hsm_list(store, cluster_id, &hsms, &count, err);

	*is_triggered = false;
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = count_on_hsm(store, hsms[i].hsm_id, kind, is_triggered, err);
	free(hsms);
	return rc;
}
