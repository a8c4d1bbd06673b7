/* The HSM of an appliance: initialized and zeroized, its policies and its firmware. */
#include "luna/record.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static int erase_partitions(struct luna_visit *visit, struct error *err)
{
	int rc = store_luna_clear(visit->store, LUNA_ROW_PARTITION, visit->hsm.view.row, 0, err);

	visit->hsm.view.epoch++;
	visit->partition.view.row = 0;
	return rc == 0 ? luna_clients_forget(visit, 0, err) : rc;
}

int luna_zeroize(struct luna_visit *visit, struct error *err)
{
	visit->hsm.so = (struct luna_pin){.cost = 0};
	visit->hsm.view.label[0] = '\0';
	memset(visit->hsm.domain, 0, sizeof(visit->hsm.domain));
	return erase_partitions(visit, err);
}

static int save_label(struct luna_visit *visit, const char *label, int rc, struct error *err)
{
	(void)snprintf(visit->hsm.view.label, sizeof(visit->hsm.view.label), "%s", label);
	if (rc == 0)
		rc = erase_partitions(visit, err);
	return luna_visit_save(visit, rc, err, "HSM initialized with the label %s", label);
}

static int init_again(struct store *store, uint64_t serial, const char *label,
    const struct secret *password, struct error *err)
{
	struct luna_visit visit;
	struct luna_so so;
	int rc = luna_so_login(store, serial, password, &so, err);

	if (rc != 0)
		return rc;
	rc = luna_visit_as_so(store, &so, 0, &visit, err);
	return save_label(&visit, label, rc, err);
}

int luna_hsm_init(struct store *store, uint64_t serial, const char *label,
    const struct secret *password, const struct secret *domain, struct error *err)
{
	struct luna_appliance before;
	struct luna_visit visit;
	struct luna_pin pin;
	int rc = luna_name_check("label", label, LUNA_LABEL_MAX, LUNA_NAME_SIGNS, err);

	if (rc == 0)
		rc = luna_appliance_get(store, serial, &before, err);
	if (rc == 0 && before.is_initialized)
		return init_again(store, serial, label, password, err);
	if (rc == 0)
		rc = luna_pin_make(store, password, &pin, err);
	if (rc != 0)
		return rc;
	rc = luna_visit_reach(store, serial, &visit, err);
	if (rc == 0 && visit.hsm.view.is_initialized)
		rc = error_raise(
		    err, ERR_LUNA_EXISTS, "Another session has just initialized the HSM");
	if (rc == 0)
		rc = luna_domain_digest(store, domain, visit.hsm.domain, err);
	visit.hsm.so = pin;
	visit.hsm.view.was_reset = false;
	return save_label(&visit, label, rc, err);
}

int luna_hsm_factory_reset(struct store *store, uint64_t serial, struct error *err)
{
	struct luna_visit visit;
	int rc = luna_visit_reach(store, serial, &visit, err);

	if (rc == 0)
		rc = luna_zeroize(&visit, err);
	visit.hsm.view.was_reset = true;
	return luna_visit_save(&visit, rc, err, "Factory reset: HSM zeroized");
}

int luna_hsm_set_policy(
    struct store *store, const struct luna_so *so, uint64_t code, uint64_t value, struct error *err)
{
	const struct luna_policy *policy = NULL;
	struct luna_visit visit;
	int rc = luna_visit_as_so(store, so, 0, &visit, err);

	if (rc == 0)
		rc = luna_policy_find(luna_hsm_policies, code, value, &policy, err);
	if (rc != 0 || visit.hsm.view.policies[code] == value)
		return luna_visit_end(&visit, rc, err);
	visit.hsm.view.policies[code] = (unsigned char)value;
	if (policy->is_destructive)
		rc = erase_partitions(&visit, err);
	return luna_visit_save(&visit, rc, err, "HSM policy %" PRIu64 " set to %" PRIu64 "%s", code,
	    value, policy->is_destructive ? ": all partitions erased" : "");
}

int luna_hsm_set_firmware(
    struct store *store, const struct luna_so *so, enum luna_firmware firmware, struct error *err)
{
	const char *name = luna_firmware_name(firmware);
	struct luna_visit visit;
	int rc = luna_visit_as_so(store, so, 0, &visit, err);
	bool goes_back = firmware < visit.hsm.view.firmware;

	if (rc == 0 && firmware == visit.hsm.view.firmware)
		rc =
		    error_raisef(err, ERR_LUNA_EXISTS, "The HSM has the firmware %s already", name);
	if (rc == 0 && goes_back)
		rc = luna_zeroize(&visit, err);
	visit.hsm.view.firmware = firmware;
	visit.hsm.view.epoch++;
	return luna_visit_save(
	    &visit, rc, err, "Firmware changed to %s%s", name, goes_back ? ": HSM zeroized" : "");
}
