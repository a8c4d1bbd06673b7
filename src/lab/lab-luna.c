/* Makes Luna appliances that are ready for use. */
#include "lab-luna.h"

#include "error.h"
#include "estate.h"
#include "ports.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static int order(struct estate *estate, size_t index, uint64_t *serial, struct error *err)
{
	struct luna_appliance appliance;
	char address[32];
	int rc;

	(void)snprintf(address, sizeof(address), "10.0.9.%zu", index + 10);
	rc = luna_appliance_create(estate_store(estate), address, 0, &appliance, err);
	*serial = appliance.serial;
	return rc;
}

/* Leaves the SO logged in. */
static int initialize(struct store *store, const struct lab_luna_request *request, uint64_t serial,
    struct luna_so *so, struct error *err)
{
	char label[LUNA_LABEL_MAX + 1];
	int rc;

	(void)snprintf(label, sizeof(label), "luna%" PRIu64, serial);
	rc = luna_hsm_init(store, serial, label, request->so_password, request->domain, err);
	if (rc == 0)
		rc = luna_so_login(store, serial, request->so_password, so, err);
	if (rc != 0 || !request->is_fips)
		return rc;
	rc = luna_hsm_set_policy(store, so, LUNA_ALLOW_NON_FIPS, 0, err);
	return rc == 0 ? luna_so_login(store, serial, request->so_password, so, err) : rc;
}

static int set_up(
    struct store *store, const struct lab_luna_request *request, uint64_t serial, struct error *err)
{
	char name[LUNA_NAME_MAX + 1];
	const struct luna_new_partition wanted = {.name = name, .password = request->pin};
	struct luna_partition partition;
	struct luna_so so;
	int rc = initialize(store, request, serial, &so, err);

	if (rc == 0)
		rc = luna_client_register(store, serial, request->client, request->client, err);
	for (size_t i = 0; rc == 0 && i < request->partitions; i++) {
		(void)snprintf(name, sizeof(name), "partition%zu", i + 1);
		rc = luna_partition_create(store, &so, &wanted, &partition, err);
		if (rc == 0)
			rc = luna_client_assign(store, request->client, partition.serial, err);
	}
	return rc;
}

int lab_make_luna(struct estate *estate, const struct ports *ports,
    const struct lab_luna_request *request, uint64_t *serials, struct error *err)
{
	int rc = estate_bundle_begin(estate, err);

	if (rc != 0)
		return rc;
	estate_skip_lag(estate);
	for (size_t i = 0; rc == 0 && i < request->appliances; i++) {
		ports_progress(ports, "Making appliances", i, request->appliances);
		rc = order(estate, i, &serials[i], err);
		if (rc == 0)
			rc = set_up(estate_store(estate), request, serials[i], err);
		if (rc == 0)
			rc = ports_check_interrupt(ports, err);
	}
	return estate_bundle_end(estate, rc, err);
}
