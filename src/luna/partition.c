/* Manages the partitions of an HSM, and divides the HSM's storage among them. */
#include "luna/record.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEFAULT_SIZE (LUNA_STORAGE / LUNA_PARTITIONS_MAX - LUNA_PARTITION_OVERHEAD)

int luna_partition_get(
    struct store *store, uint64_t serial, struct luna_partition *partition, struct error *err)
{
	struct appliance_txn txn;
	int rc = appliance_txn_begin(store, LUNA_READ, serial / LUNA_SERIAL_SPAN, &txn, err);

	if (rc == 0)
		rc = appliance_txn_load_partition(&txn, serial, err);
	if (rc == 0)
		*partition = txn.partition.view;
	return appliance_txn_end(&txn, rc, err);
}

static int read_item(
    const struct appliance_txn *txn, const struct luna_row *row, void *item, struct error *err)
{
	struct partition_record partition;
	int rc = luna_partition_read(&txn->hsm.view, row, &partition, err);

	*(struct luna_partition *)item = partition.view;
	return rc;
}

int luna_partition_list(struct store *store, uint64_t appliance, struct luna_partition **partitions,
    size_t *count, struct error *err)
{
	static const struct luna_lister lister = {
	    LUNA_ROW_PARTITION, sizeof(**partitions), read_item};
	void *items = NULL;
	int rc = appliance_txn_list(store, appliance, &lister, &items, count, err);

	*partitions = items;
	return rc;
}

int luna_partition_find(struct store *store, uint64_t appliance, const char *name,
    struct luna_partition *partition, struct error *err)
{
	struct luna_partition *all = NULL;
	size_t count = 0, i = 0;
	int rc = luna_partition_list(store, appliance, &all, &count, err);

	if (rc != 0)
		return rc;
	while (i < count && strcmp(all[i].name, name) != 0)
		i++;
	if (i < count)
		*partition = all[i];
	else
		rc = error_raisef(err, ERR_LUNA_MISSING, "The HSM has no partition '%s'", name);
	free(all);
	return rc;
}

int luna_partition_usage(struct store *store, const struct luna_partition *partition,
    uint64_t *objects, uint64_t *bytes, struct error *err)
{
	return store_luna_usage(store, LUNA_ROW_OBJECT, partition->row, objects, bytes, err);
}

/* Sets the size of txn->partition. Fails if the HSM doesn't have enough free storage. */
static int set_size(struct appliance_txn *txn, uint64_t size, struct error *err)
{
	struct luna_partition *view = &txn->partition.view;
	uint64_t count = 0, used_by_others = 0, available;
	int rc = store_luna_usage(
	    txn->store, LUNA_ROW_PARTITION, txn->hsm.view.row, &count, &used_by_others, err);

	if (rc != 0)
		return rc;
	used_by_others =
	    view->row ? used_by_others - view->size : used_by_others + LUNA_PARTITION_OVERHEAD;
	available = used_by_others < LUNA_STORAGE ? LUNA_STORAGE - used_by_others : 0;
	view->size = size == LUNA_ALL_FREE_STORAGE ? available : size;
	if (available == 0 || view->size > available)
		return error_raisef(err, ERR_LUNA_STORAGE,
		    "The HSM has only %" PRIu64 " bytes for this partition", available);
	return 0;
}

/*
 * Assigns a serial number to a new partition. Fails if the name is already in use, or if the HSM
 * has the maximum number of partitions.
 */
static int assign_serial(struct appliance_txn *txn, const char *name, struct error *err)
{
	const struct luna_appliance *hsm = &txn->hsm.view;
	bool is_taken[LUNA_SERIAL_SPAN] = {true};
	struct luna_partition *all = NULL;
	uint64_t number = 0;
	size_t count = 0;
	int rc = luna_partition_list(txn->store, hsm->serial, &all, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		is_taken[all[i].serial % LUNA_SERIAL_SPAN] = true;
		if (strcmp(all[i].name, name) == 0)
			rc = error_raisef(
			    err, ERR_LUNA_EXISTS, "The HSM has a partition '%s' already", name);
	}
	free(all);
	if (rc == 0 && count >= LUNA_PARTITIONS_MAX)
		rc = error_raisef(err, ERR_LUNA_STORAGE, "The HSM is licensed for %d partitions",
		    LUNA_PARTITIONS_MAX);
	while (rc == 0 && is_taken[number % LUNA_SERIAL_SPAN])
		rc = store_luna_count(txn->store, hsm->row, "partition", &number, err);
	txn->partition.view.serial = hsm->serial * LUNA_SERIAL_SPAN + number % LUNA_SERIAL_SPAN;
	return rc;
}

static int add(
    struct appliance_txn *txn, const struct luna_new_partition *wanted, struct error *err)
{
	struct luna_partition *view = &txn->partition.view;
	int rc = assign_serial(txn, wanted->name, err);

	view->appliance = txn->hsm.view;
	(void)snprintf(view->name, sizeof(view->name), "%s", wanted->name);
	luna_policies_reset(luna_partition_policies, view->policies);
	memcpy(view->domain, txn->hsm.domain, sizeof(view->domain));
	if (rc == 0 && wanted->domain)
		rc = luna_domain_digest(txn->store, wanted->domain, view->domain, err);
	if (rc == 0)
		rc = set_size(txn, wanted->size ? wanted->size : DEFAULT_SIZE, err);
	return rc == 0 ? luna_partition_save(txn->store, &txn->partition, err) : rc;
}

int luna_partition_create(struct store *store, const struct luna_so *so,
    const struct luna_new_partition *wanted, struct luna_partition *partition, struct error *err)
{
	struct appliance_txn txn;
	struct luna_pin pin;
	int rc = luna_name_check(
	    "partition name", wanted->name, LUNA_NAME_MAX, LUNA_NAME_PUNCTUATION, err);

	if (rc == 0)
		rc = luna_pin_hash(store, wanted->password, &pin, err);
	if (rc != 0)
		return rc;
	rc = appliance_txn_begin_as_so(store, so, 0, &txn, err);
	txn.partition.officer = pin;
	if (rc == 0)
		rc = add(&txn, wanted, err);
	*partition = txn.partition.view;
	return appliance_txn_save(&txn, rc, err, "Partition %s created", wanted->name);
}

int luna_partition_erase(struct appliance_txn *txn, struct error *err)
{
	int rc = store_luna_remove(txn->store, txn->partition.view.row, err);

	txn->partition.view.row = 0;
	return rc == 0 ? luna_clients_revoke(txn, txn->partition.view.serial, err) : rc;
}

int luna_partition_delete(
    struct store *store, const struct luna_so *so, uint64_t serial, struct error *err)
{
	struct appliance_txn txn;
	int rc = appliance_txn_begin_as_so(store, so, 0, &txn, err);

	if (rc == 0)
		rc = appliance_txn_load_partition(&txn, serial, err);
	if (rc == 0)
		rc = luna_partition_erase(&txn, err);
	return appliance_txn_save(&txn, rc, err, "Partition %s deleted", txn.partition.view.name);
}

int luna_partition_resize(struct store *store, const struct luna_so *so, uint64_t serial,
    uint64_t size, struct error *err)
{
	struct appliance_txn txn;
	uint64_t objects = 0, used = 0;
	int rc = appliance_txn_begin_as_so(store, so, serial, &txn, err);
	const struct luna_partition *view = &txn.partition.view;

	if (rc == 0)
		rc = luna_partition_usage(store, view, &objects, &used, err);
	if (rc == 0 && size < used)
		rc = error_raisef(err, ERR_LUNA_INPUT,
		    "The objects of the partition need %" PRIu64 " bytes", used);
	if (rc == 0)
		rc = set_size(&txn, size, err);
	return appliance_txn_save(
	    &txn, rc, err, "Partition %s resized to %" PRIu64 " bytes", view->name, view->size);
}

int luna_partition_set_policy(struct store *store, const struct luna_so *so, uint64_t serial,
    uint64_t code, uint64_t value, struct error *err)
{
	const struct luna_policy *policy = NULL;
	struct appliance_txn txn;
	int rc = appliance_txn_begin_as_so(store, so, serial, &txn, err);

	if (rc == 0)
		rc = luna_policy_find(luna_partition_policies, code, value, &policy, err);
	if (rc == 0)
		txn.partition.view.policies[code] = (unsigned char)value;
	return appliance_txn_save(&txn, rc, err, "Policy %" PRIu64 " of %s set to %" PRIu64, code,
	    txn.partition.view.name, value);
}

int luna_partition_clear(
    struct store *store, uint64_t serial, const struct secret *password, struct error *err)
{
	struct appliance_txn txn;
	int rc = luna_partition_login(store, serial, LUNA_CRYPTO_OFFICER, password, err);

	if (rc != 0)
		return rc;
	rc = appliance_txn_begin_partition(store, serial, &txn, err);
	if (rc == 0)
		rc = store_luna_clear(store, LUNA_ROW_OBJECT, txn.partition.view.row, 0, err);
	return appliance_txn_save(&txn, rc, err, "Partition %s cleared", txn.partition.view.name);
}
