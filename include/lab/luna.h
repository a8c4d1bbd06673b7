/* Creates ready-to-use Luna appliances (CloudHSM Classic), and injects faults into them. */
#ifndef LOCALHSM_LAB_LUNA_H
#define LOCALHSM_LAB_LUNA_H

#include "localhsm/fault.h"
#include "localhsm/luna.h"

struct estate;
struct ports;

struct lab_luna_request {
	size_t appliances;
	size_t partitions; /* Number of partitions to create on each appliance. */
	bool is_fips;
	const struct secret *so_password, *pin, *domain;
	const char *client; /* Name of the client to which all partitions are assigned. */
};
/*
 * Creates appliances through the CloudHSM Classic API in the current Region, and initializes them.
 * Stores their serial numbers in 'serials', which must have one element per appliance. If any step
 * fails, no appliance is created.
 */
MUST_CHECK int lab_make_luna(struct estate *estate, const struct ports *ports,
    const struct lab_luna_request *request, uint64_t *serials, struct error *err);

/*
 * These two functions extend estate_fault_add() and estate_fault_clear() to Luna appliances. In
 * addition to an HSM ID, they accept an appliance's IP address, serial number, or label.
 */
MUST_CHECK int lab_fault_set(
    struct estate *estate, const struct fault_request *request, struct error *err);
MUST_CHECK int lab_fault_clear(struct estate *estate, const char *hsm, enum fault_kind kind,
    size_t *cleared, struct error *err);

#endif
