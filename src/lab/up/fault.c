/* Injects and clears simulated failures in CloudHSM Classic (Luna) appliances and cluster HSMs. */
#include "lab/luna.h"

#include "base/error.h"
#include "localhsm/estate.h"

#include <stdlib.h>

int lab_fault_set(struct estate *estate, const struct fault_request *request, struct error *err)
{
	enum fault_kind kind = request->kind;
	struct luna_appliance appliance;
	int rc = request->hsm_id
		     ? luna_appliance_find(estate_store(estate), request->hsm_id, &appliance, err)
		     : ERR_LUNA_MISSING;

	if (rc == ERR_LUNA_MISSING) {
		error_clear(err);
		return estate_fault_add(estate, request, err);
	}
	if (rc != 0)
		return rc;
	if (kind != FAULT_TAMPER && kind != FAULT_UNREACHABLE)
		return error_raise(err, ERR_LAB,
		    "A Luna appliance supports only the 'unreachable' and 'tamper' faults");
	return luna_appliance_fault(estate_store(estate), appliance.serial,
	    kind == FAULT_TAMPER ? LUNA_FAULT_TAMPER : LUNA_FAULT_UNREACHABLE, err);
}

static int reconnect(struct store *store, const struct luna_appliance *appliance,
    enum fault_kind kind, size_t *cleared, struct error *err)
{
	if (!appliance->is_cut_off || (kind != FAULT_KINDS && kind != FAULT_UNREACHABLE))
		return 0;
	++*cleared;
	return luna_appliance_fault(store, appliance->serial, LUNA_FAULT_NONE, err);
}

static int clear_all(
    struct estate *estate, enum fault_kind kind, size_t *cleared, struct error *err)
{
	struct luna_appliance *all = NULL;
	size_t count = 0;
	int rc = estate_fault_clear(estate, NULL, kind, cleared, err);

	if (rc == 0)
		rc = luna_appliance_list(estate_store(estate), &all, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = reconnect(estate_store(estate), &all[i], kind, cleared, err);
	free(all);
	return rc;
}

int lab_fault_clear(struct estate *estate, const char *hsm, enum fault_kind kind, size_t *cleared,
    struct error *err)
{
	struct luna_appliance appliance;
	int rc;

	*cleared = 0;
	if (!hsm)
		return clear_all(estate, kind, cleared, err);
	rc = luna_appliance_find(estate_store(estate), hsm, &appliance, err);
	if (rc == ERR_LUNA_MISSING) {
		error_clear(err);
		return estate_fault_clear(estate, hsm, kind, cleared, err);
	}
	if (rc == 0 && kind == FAULT_TAMPER)
		return error_raise(err, ERR_LAB,
		    "A 'tamper' fault can't be cleared, because the keys were erased. The "
		    "appliance restarts 10 minutes after the fault. To skip the wait, run "
		    "'localhsm clock advance --by 10m'");
	return rc == 0 ? reconnect(estate_store(estate), &appliance, kind, cleared, err) : rc;
}
