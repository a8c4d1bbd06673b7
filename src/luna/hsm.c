/* Initializes and erases (zeroizes) an appliance's HSM, and changes its policies and firmware. */
#include "luna/record.h"

#include "base/guess.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static int erase_partitions(struct appliance_txn *txn, struct error *err)
{
	int rc = store_luna_clear(txn->store, LUNA_ROW_PARTITION, txn->hsm.view.row, 0, err);

	txn->hsm.view.epoch++;
	txn->partition.view.row = 0;
	return rc == 0 ? luna_clients_revoke(txn, 0, err) : rc;
}

int luna_zeroize(struct appliance_txn *txn, struct error *err)
{
	txn->hsm.so = (struct luna_pin){.cost = 0};
	txn->hsm.view.label[0] = '\0';
	memset(txn->hsm.domain, 0, sizeof(txn->hsm.domain));
	return erase_partitions(txn, err);
}

static int save_label(struct appliance_txn *txn, const char *label, int rc, struct error *err)
{
	(void)snprintf(txn->hsm.view.label, sizeof(txn->hsm.view.label), "%s", label);
	if (rc == 0)
		rc = erase_partitions(txn, err);
	return appliance_txn_save(txn, rc, err, "HSM initialized with the label %s", label);
}

static int reinitialize(struct store *store, uint64_t serial, const char *label,
    const struct secret *password, struct error *err)
{
	struct appliance_txn txn;
	struct luna_so so;
	int rc = luna_so_login(store, serial, password, &so, err);

	if (rc != 0)
		return rc;
	rc = appliance_txn_begin_as_so(store, &so, 0, &txn, err);
	return save_label(&txn, label, rc, err);
}

int luna_hsm_init(struct store *store, uint64_t serial, const char *label,
    const struct secret *password, const struct secret *domain, struct error *err)
{
	struct luna_appliance before;
	struct appliance_txn txn;
	struct luna_pin pin;
	int rc = luna_name_check("label", label, LUNA_LABEL_MAX, LUNA_NAME_PUNCTUATION, err);

	if (rc == 0)
		rc = luna_appliance_get(store, serial, &before, err);
	if (rc == 0 && before.is_initialized)
		return reinitialize(store, serial, label, password, err);
	if (rc == 0)
		rc = luna_pin_hash(store, password, &pin, err);
	if (rc != 0)
		return rc;
	rc = appliance_txn_begin_write(store, serial, &txn, err);
	if (rc == 0 && txn.hsm.view.is_initialized)
		rc = error_raise(
		    err, ERR_LUNA_EXISTS, "Another session has just initialized the HSM");
	if (rc == 0)
		rc = luna_domain_digest(store, domain, txn.hsm.domain, err);
	txn.hsm.so = pin;
	txn.hsm.view.was_reset = false;
	return save_label(&txn, label, rc, err);
}

int luna_hsm_factory_reset(struct store *store, uint64_t serial, struct error *err)
{
	struct appliance_txn txn;
	int rc = appliance_txn_begin_write(store, serial, &txn, err);

	if (rc == 0)
		rc = luna_zeroize(&txn, err);
	txn.hsm.view.was_reset = true;
	return appliance_txn_save(&txn, rc, err, "Factory reset: HSM zeroized");
}

int luna_hsm_set_policy(
    struct store *store, const struct luna_so *so, uint64_t code, uint64_t value, struct error *err)
{
	const struct luna_policy *policy = NULL;
	struct appliance_txn txn;
	int rc = appliance_txn_begin_as_so(store, so, 0, &txn, err);

	if (rc == 0)
		rc = luna_policy_find(luna_hsm_policies, code, value, &policy, err);
	if (rc == 0 && policy->is_destructive && txn.hsm.view.policies[code] == value)
		guess_record(GUESS_LUNA_SAME_POLICY);
	if (rc != 0 || txn.hsm.view.policies[code] == value)
		return appliance_txn_end(&txn, rc, err);
	txn.hsm.view.policies[code] = (unsigned char)value;
	if (policy->is_destructive)
		rc = erase_partitions(&txn, err);
	return appliance_txn_save(&txn, rc, err, "HSM policy %" PRIu64 " set to %" PRIu64 "%s",
	    code, value, policy->is_destructive ? ": all partitions erased" : "");
}

int luna_hsm_set_firmware(
    struct store *store, const struct luna_so *so, enum luna_firmware firmware, struct error *err)
{
	const char *name = luna_firmware_name(firmware);
	struct appliance_txn txn;
	int rc = appliance_txn_begin_as_so(store, so, 0, &txn, err);
	bool is_rollback = firmware < txn.hsm.view.firmware;

	if (rc == 0 && firmware == txn.hsm.view.firmware)
		rc =
		    error_raisef(err, ERR_LUNA_EXISTS, "The HSM has the firmware %s already", name);
	if (rc == 0 && is_rollback)
		rc = luna_zeroize(&txn, err);
	txn.hsm.view.firmware = firmware;
	txn.hsm.view.epoch++;
	return appliance_txn_save(
	    &txn, rc, err, "Firmware changed to %s%s", name, is_rollback ? ": HSM zeroized" : "");
}
