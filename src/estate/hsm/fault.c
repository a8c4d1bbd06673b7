/* Faults of HSMs are set, listed and cleared. */
#include "estate/private.h"

#include "base/error.h"
#include "localhsm/fault.h"
#include "store/rows/estate.h"
#include "topology/topology.h"
#include "localhsm/cluster-name.h"

#include <stdlib.h>
#include <string.h>

static int find_hsm(
    struct estate *estate, const char *hsm_id, struct hsm_row *row, struct error *err)
{
	bool found = false;
	int rc = store_hsm_get(estate->store, hsm_id, row, &found, err);

	if (rc != 0 || found)
		return rc;
	return error_raisef(err, ERR_LAB,
	    "There is no HSM %s in this estate. Run 'localhsm status --region REGION' to list the "
	    "HSMs in a Region",
	    hsm_id);
}

/* In a transaction. Nobody can tamper twice with what is wiped. */
static int add_to_hsm(struct estate *estate, const char *hsm_id,
    const struct fault_request *request, struct error *err)
{
	enum fault_kind kind = request->kind;
	struct hsm_faults before;
	int rc = topology_faults(estate->store, hsm_id, &before, err);

	if (rc != 0 || (before.has[kind] && before.amount[kind] == request->amount))
		return rc;
	rc = store_fault_put(estate->store, hsm_id, fault_kind_name(kind), request->amount, err);
	return rc == 0 && kind == FAULT_TAMPER ? estate_hsm_tampered(estate, hsm_id, err) : rc;
}

static int add_to_all(struct estate *estate, const struct fault_request *request, struct error *err)
{
	struct hsm_row *rows = NULL;
	size_t count = 0;
	int rc = store_hsm_list(estate->store, request->cluster_id, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = add_to_hsm(estate, rows[i].hsm_id, request, err);
	free(rows);
	if (rc != 0 || count > 0)
		return rc;
	return error_raisef(err, ERR_LAB,
	    "There is no HSM in %s. Run 'localhsm status --region REGION' to list the HSMs in a "
	    "Region",
	    request->cluster_id ? request->cluster_id : "this estate");
}

static int add(struct estate *estate, const struct fault_request *request, struct error *err)
{
	struct hsm_row row;
	int rc;

	if (!request->hsm_id)
		return add_to_all(estate, request, err);
	rc = find_hsm(estate, request->hsm_id, &row, err);
	return rc != 0 ? rc : add_to_hsm(estate, request->hsm_id, request, err);
}

int estate_fault_add(struct estate *estate, const struct fault_request *request, struct error *err)
{
	int rc = store_begin(estate->store, STORE_FLUSH, err);

	return rc != 0 ? rc : estate_finish(estate, add(estate, request, err), err);
}

static int list_hsm(struct estate *estate, const struct hsm_row *row, struct fault_view *faults,
    size_t *count, struct error *err)
{
	struct hsm_faults own;
	int rc = topology_faults(estate->store, row->hsm_id, &own, err);

	for (enum fault_kind kind = FAULT_UNREACHABLE; rc == 0 && kind < FAULT_KINDS; kind++) {
		struct fault_view *fault = &faults[*count];

		if (!own.has[kind])
			continue;
		memcpy(fault->hsm_id, row->hsm_id, sizeof(fault->hsm_id));
		memcpy(fault->cluster_id, row->cluster_id, sizeof(fault->cluster_id));
		fault->kind = kind;
		fault->amount = own.amount[kind];
		(*count)++;
	}
	return rc;
}

/* In a transaction. */
static int list_faults(
    struct estate *estate, struct fault_view **faults, size_t *count, struct error *err)
{
	struct hsm_row *rows = NULL;
	size_t n = 0;
	int rc = store_hsm_list(estate->store, NULL, &rows, &n, err);

	*count = 0;
	*faults = rc != 0 ? NULL : calloc(n * FAULT_KINDS + 1, sizeof(**faults));
	if (rc == 0 && !*faults)
		rc = error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < n; i++)
		rc = list_hsm(estate, &rows[i], *faults, count, err);
	free(rows);
	if (rc != 0) {
		free(*faults);
		*faults = NULL;
	}
	return rc;
}

int estate_fault_list(
    struct estate *estate, struct fault_view **faults, size_t *count, struct error *err)
{
	int rc = store_begin_read(estate->store, err);

	if (rc != 0)
		return rc;
	rc = list_faults(estate, faults, count, err);
	store_end_read(estate->store);
	return rc;
}

static bool is_meant(const struct fault_view *fault, const struct fault_request *request)
{
	return fault->kind != FAULT_TAMPER &&
	       (request->kind == FAULT_KINDS || fault->kind == request->kind) &&
	       (!request->hsm_id || strcmp(fault->hsm_id, request->hsm_id) == 0) &&
	       (!request->cluster_id || strcmp(fault->cluster_id, request->cluster_id) == 0);
}

static int clear(
    struct estate *estate, const struct fault_request *request, size_t *cleared, struct error *err)
{
	struct fault_view *faults = NULL;
	size_t count = 0;
	int rc = list_faults(estate, &faults, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (!is_meant(&faults[i], request))
			continue;
		if (faults[i].kind == FAULT_UNREACHABLE)
			rc = topology_record_return(
			    estate->store, faults[i].cluster_id, faults[i].hsm_id, err);
		if (rc == 0)
			rc = store_fault_remove(
			    estate->store, faults[i].hsm_id, fault_kind_name(faults[i].kind), err);
		if (rc == 0 && faults[i].kind == FAULT_UNREACHABLE)
			rc = estate_connect_clients(
			    estate, faults[i].cluster_id, faults[i].hsm_id, err);
		*cleared += rc == 0;
	}
	free(faults);
	return rc;
}

static int check_and_clear(
    struct estate *estate, const struct fault_request *request, size_t *cleared, struct error *err)
{
	struct hsm_row row;
	int rc;

	*cleared = 0;
	if (request->kind == FAULT_TAMPER)
		return error_raisef(err, ERR_LAB,
		    "A tamper fault can't be cleared, because the HSM has erased its users and "
		    "keys. The HSM is replaced automatically, unless it was still being created");
	rc = store_begin(estate->store, STORE_FLUSH, err);
	if (rc != 0)
		return rc;
	rc = request->hsm_id ? find_hsm(estate, request->hsm_id, &row, err) : 0;
	if (rc == 0)
		rc = clear(estate, request, cleared, err);
	return estate_finish(estate, rc, err);
}

int estate_fault_clear(struct estate *estate, const char *hsm_id, enum fault_kind kind,
    size_t *cleared, struct error *err)
{
	return check_and_clear(
	    estate, &(struct fault_request){.hsm_id = hsm_id, .kind = kind}, cleared, err);
}

int estate_fault_clear_cluster(struct estate *estate, const char *cluster_id, enum fault_kind kind,
    size_t *cleared, struct error *err)
{
	char region[REGION_MAX + 1];
	int rc = estate_region_of(estate, cluster_id, region, err);

	if (rc != 0)
		return rc;
	if (region[0] == '\0')
		return cluster_refuse_unknown(cluster_id, err);
	return check_and_clear(
	    estate, &(struct fault_request){.cluster_id = cluster_id, .kind = kind}, cleared, err);
}
