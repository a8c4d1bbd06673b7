/*
 * Implements the operations that AWS performs on a Luna appliance, such as creating it, deleting
 * it, and changing its address. Also looks up appliances and injects failures.
 */
#include "luna/record.h"

#include "base/time.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SERIAL_BASE 150000
#define TAMPER_RESTART_US (10 * USEC_PER_MINUTE)

static int set_address(struct luna_appliance *view, const char *address, struct error *err)
{
	(void)snprintf(view->address, sizeof(view->address), "%s", address);
	return luna_name_check("network address", address, LUNA_ADDRESS_MAX, ".", err);
}

int luna_appliance_create(struct store *store, const char *address, int64_t ready,
    struct luna_appliance *appliance, struct error *err)
{
	struct appliance_txn txn = {.store = store, .hsm.unreachable_until = ready};
	struct luna_appliance *view = &txn.hsm.view;
	uint64_t number = 0;
	int rc = store_luna_begin(store, LUNA_WRITE, &txn.base, err);

	if (rc == 0)
		rc = set_address(view, address, err);
	if (rc == 0)
		rc = store_luna_count(store, 0, "appliance", &number, err);
	view->serial = SERIAL_BASE + number;
	view->firmware = LUNA_FIRMWARE_6_20_2;
	view->epoch = 1;
	luna_policies_reset(luna_hsm_policies, view->policies);
	rc = appliance_txn_save(&txn, rc, err, "Appliance started");
	*appliance = *view;
	return rc;
}

int luna_appliance_delete(struct store *store, uint64_t serial, struct error *err)
{
	struct appliance_txn txn;
	int rc = appliance_txn_begin(store, LUNA_WRITE, serial, &txn, err);

	if (rc == 0)
		rc = store_luna_remove(store, txn.hsm.view.row, err);
	return appliance_txn_end(&txn, rc, err);
}

int luna_appliance_move(
    struct store *store, uint64_t serial, const char *address, struct error *err)
{
	struct appliance_txn txn;
	int rc = appliance_txn_begin(store, LUNA_WRITE, serial, &txn, err);

	if (rc == 0 && strcmp(txn.hsm.view.address, address) == 0)
		return appliance_txn_end(&txn, 0, err);
	if (rc == 0)
		rc = set_address(&txn.hsm.view, address, err);
	txn.hsm.view.epoch++;
	return appliance_txn_save(&txn, rc, err, "Address changed to %s", address);
}

int luna_appliance_get(
    struct store *store, uint64_t serial, struct luna_appliance *appliance, struct error *err)
{
	struct appliance_txn txn;
	int rc = appliance_txn_begin(store, LUNA_READ, serial, &txn, err);

	*appliance = txn.hsm.view;
	return appliance_txn_end(&txn, rc, err);
}

static int read_item(
    const struct appliance_txn *txn, const struct luna_row *row, void *item, struct error *err)
{
	struct appliance_record hsm;
	int rc = luna_appliance_read(txn->store, row, &hsm, err);

	*(struct luna_appliance *)item = hsm.view;
	return rc;
}

int luna_appliance_list(
    struct store *store, struct luna_appliance **appliances, size_t *count, struct error *err)
{
	static const struct luna_lister lister = {
	    LUNA_ROW_APPLIANCE, sizeof(**appliances), read_item};
	void *items = NULL;
	int rc = appliance_txn_list(store, 0, &lister, &items, count, err);

	*appliances = items;
	return rc;
}

/*
 * Scores how well 'name' identifies an appliance:
 *
 * - 2: 'name' is the serial number or the address, or is NULL.
 * - 1: 'name' is the label.
 * - 0: 'name' doesn't match.
 *
 * Labels score lower because a user could set a label to another appliance's serial number or
 * address.
 */
static int match_score(const struct luna_appliance *appliance, const char *name)
{
	char serial[24];

	(void)snprintf(serial, sizeof(serial), "%" PRIu64, appliance->serial);
	if (!name || strcmp(name, serial) == 0 || strcmp(name, appliance->address) == 0)
		return 2;
	return *name && strcmp(name, appliance->label) == 0;
}

static int raise_no_unique_match(const char *name, size_t matches, struct error *err)
{
	if (name)
		return error_raisef(err, ERR_LUNA_MISSING,
		    "%s appliance has the address, serial number or label '%s'",
		    matches ? "More than one" : "No", name);
	return error_raise(err, ERR_LUNA_MISSING,
	    matches ? "There are several appliances. To select one, set LOCALHSM_LUNA to its "
		      "address, serial number, or label"
		    : "There is no appliance. To create one, run 'localhsm up --hsm-type luna'");
}

int luna_appliance_find(
    struct store *store, const char *name, struct luna_appliance *appliance, struct error *err)
{
	struct luna_appliance *all = NULL;
	size_t count = 0, matches = 0;
	int best = 1, rc = luna_appliance_list(store, &all, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		int score = match_score(&all[i], name);

		if (score < best)
			continue;
		matches = score > best ? 1 : matches + 1;
		best = score;
		*appliance = all[i];
	}
	free(all);
	return rc == 0 && matches != 1 ? raise_no_unique_match(name, matches, err) : rc;
}

int luna_appliance_check_reachable(const struct luna_appliance *appliance, struct error *err)
{
	return appliance->is_reachable ? 0
				       : error_raise(err, ERR_LUNA_UNREACHABLE, appliance->address);
}

static int tamper(struct appliance_txn *txn, struct error *err)
{
	int64_t restart = store_monotonic_now(txn->store) + TAMPER_RESTART_US;

	if (txn->hsm.unreachable_until < restart)
		txn->hsm.unreachable_until = restart;
	return appliance_txn_save(
	    txn, luna_zeroize(txn, err), err, "Tamper detected: HSM zeroized, appliance restarted");
}

int luna_appliance_fault(
    struct store *store, uint64_t serial, enum luna_fault fault, struct error *err)
{
	struct appliance_txn txn;
	bool is_unreachable = fault == LUNA_FAULT_UNREACHABLE;
	int rc = appliance_txn_begin(store, LUNA_WRITE, serial, &txn, err);

	if (rc == 0 && fault == LUNA_FAULT_TAMPER)
		return tamper(&txn, err);
	txn.hsm.view.is_cut_off = is_unreachable;
	if (is_unreachable)
		txn.hsm.view.epoch++;
	return appliance_txn_save(
	    &txn, rc, err, "Network link is %s", is_unreachable ? "down" : "up");
}
