/*
 * Manages the clients that are registered on an appliance, and the partitions that are assigned to
 * each client.
 */
#include "luna/record.h"

#include "base/array.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static int save(
    const struct appliance_txn *txn, const struct luna_client *client, struct error *err)
{
	struct luna_row row = {
	    .number = client->row, .kind = LUNA_ROW_CLIENT, .owner = txn->hsm.view.row};
	struct bytes record = BYTES_INIT;

	memcpy(row.name, client->name, sizeof(client->name));
	bytes_append_text_blob(&record, client->host);
	bytes_append_u32(&record, (uint32_t)client->n_partitions);
	for (size_t i = 0; i < client->n_partitions; i++)
		bytes_append_u64(&record, client->partitions[i]);
	return store_luna_write(txn->store, &row, &record, err);
}

static int read_item(const struct appliance_txn *txn UNUSED, const struct luna_row *row, void *item,
    struct error *err)
{
	struct luna_client *client = item;
	struct bytes_reader reader;

	*client = (struct luna_client){.row = row->number};
	memcpy(client->name, row->name, LUNA_NAME_MAX);
	bytes_reader_init(&reader, row->record.data, row->record.len);
	bytes_read_text(&reader, client->host, sizeof(client->host));
	client->n_partitions = bytes_read_u32(&reader);
	if (client->n_partitions > LUNA_PARTITIONS_MAX)
		reader.failed = true;
	for (size_t i = 0; !reader.failed && i < client->n_partitions; i++)
		client->partitions[i] = bytes_read_u64(&reader);
	return luna_record_check(&reader, err);
}

int luna_client_list(struct store *store, uint64_t appliance, struct luna_client **clients,
    size_t *count, struct error *err)
{
	static const struct luna_lister lister = {LUNA_ROW_CLIENT, sizeof(**clients), read_item};
	void *items = NULL;
	int rc = appliance_txn_list(store, appliance, &lister, &items, count, err);

	*clients = items;
	return rc;
}

static int load(const struct appliance_txn *txn, const char *name, struct luna_client *client,
    struct error *err)
{
	struct luna_row row;
	bool found = false;
	int rc =
	    store_luna_get(txn->store, LUNA_ROW_CLIENT, txn->hsm.view.row, name, &row, &found, err);

	if (rc == 0 && found) {
		rc = read_item(txn, &row, client, err);
	} else if (rc == 0) {
		rc = error_raisef(err, ERR_LUNA_MISSING, "No client '%s' is registered", name);
		error_advise(err,
		    "The command 'client list' in lunash shows the clients that are registered.");
	}
	luna_row_done(&row);
	return rc;
}

int luna_client_get(struct store *store, uint64_t appliance, const char *name,
    struct luna_client *client, struct error *err)
{
	struct appliance_txn txn;
	int rc = appliance_txn_begin(store, LUNA_READ, appliance, &txn, err);

	if (rc == 0)
		rc = load(&txn, name, client, err);
	return appliance_txn_end(&txn, rc, err);
}

static const char *canonical(const char *host)
{
	return strcmp(host, "127.0.0.1") == 0 ? LUNA_LOCAL_CLIENT : host;
}

static bool has_host(const struct luna_client *client, const char *host)
{
	return strcasecmp(canonical(client->host), canonical(host)) == 0;
}

/*
 * Rejects a client whose host or name is already registered. If both are, we report the duplicate
 * host, because existing scripts look for that message to detect a repeated registration.
 */
static int check_unique(const struct luna_client *all, size_t count, const char *name,
    const char *host, struct error *err)
{
	const bool is_address = host[strspn(host, "0123456789.")] == '\0';

	for (size_t i = 0; i < count; i++) {
		if (has_host(&all[i], host))
			return error_raisef(err, ERR_LUNA_EXISTS,
			    "A client with the same %s has already been registered: '%s'",
			    is_address ? "IP address" : "hostname", all[i].name);
	}
	for (size_t i = 0; i < count; i++) {
		if (strcmp(all[i].name, name) == 0)
			return error_raisef(err, ERR_LUNA_EXISTS,
			    "The client '%s' is registered for %s already", name, all[i].host);
	}
	return 0;
}

int luna_client_register(
    struct store *store, uint64_t appliance, const char *name, const char *host, struct error *err)
{
	struct luna_client client = {.row = 0}, *all = NULL;
	struct appliance_txn txn;
	size_t count = 0;
	int rc = appliance_txn_begin_write(store, appliance, &txn, err);

	if (rc == 0)
		rc = luna_name_check("client name", name, LUNA_NAME_MAX, "-._", err);
	if (rc == 0)
		rc = luna_name_check("host name", host, LUNA_HOST_MAX, "-._", err);
	if (rc == 0)
		rc = luna_client_list(store, appliance, &all, &count, err);
	if (rc == 0)
		rc = check_unique(all, count, name, host, err);
	free(all);
	(void)snprintf(client.name, sizeof(client.name), "%s", name);
	(void)snprintf(client.host, sizeof(client.host), "%s", host);
	if (rc == 0)
		rc = save(&txn, &client, err);
	return appliance_txn_save(&txn, rc, err, "Client %s registered for %s", name, host);
}

int luna_client_delete(struct store *store, uint64_t appliance, const char *name, struct error *err)
{
	struct luna_client client = {.row = 0};
	struct appliance_txn txn;
	int rc = appliance_txn_begin_write(store, appliance, &txn, err);

	if (rc == 0)
		rc = load(&txn, name, &client, err);
	if (rc == 0)
		rc = store_luna_remove(store, client.row, err);
	return appliance_txn_save(&txn, rc, err, "Client %s deleted", name);
}

/*
 * Removes a partition from the client's list, or all partitions if 'partition' is 0. Returns true
 * if the list changed.
 */
static bool remove_partition(struct luna_client *client, uint64_t partition)
{
	size_t before = client->n_partitions;

	client->n_partitions = 0;
	for (size_t i = 0; partition != 0 && i < before; i++) {
		if (client->partitions[i] != partition)
			client->partitions[client->n_partitions++] = client->partitions[i];
	}
	return client->n_partitions < before;
}

static int set_access(
    struct store *store, const char *name, uint64_t partition, bool is_grant, struct error *err)
{
	struct luna_client client = {.row = 0};
	struct appliance_txn txn;
	int rc = appliance_txn_begin_partition(store, partition, &txn, err);

	if (rc == 0)
		rc = load(&txn, name, &client, err);
	if (rc == 0 && remove_partition(&client, partition) == is_grant)
		rc = is_grant ? error_raise(err, ERR_LUNA_EXISTS,
				    "The client already has access to the specified partition")
			      : error_raisef(err, ERR_LUNA_MISSING,
				    "The partition '%s' is not assigned to the client '%s'",
				    txn.partition.view.name, name);
	if (rc == 0 && is_grant && client.n_partitions == LUNA_PARTITIONS_MAX)
		rc = error_raise(err, ERR_ESTATE_ALTERED,
		    "a Luna client is assigned to partitions that no longer exist");
	else if (rc == 0 && is_grant)
		client.partitions[client.n_partitions++] = partition;
	if (rc == 0)
		rc = save(&txn, &client, err);
	return appliance_txn_save(&txn, rc, err, "Partition %s %s client %s",
	    txn.partition.view.name, is_grant ? "assigned to" : "revoked from", name);
}

int luna_client_assign(struct store *store, const char *name, uint64_t partition, struct error *err)
{
	return set_access(store, name, partition, true, err);
}

int luna_client_revoke(struct store *store, const char *name, uint64_t partition, struct error *err)
{
	return set_access(store, name, partition, false, err);
}

int luna_clients_revoke(const struct appliance_txn *txn, uint64_t partition, struct error *err)
{
	struct luna_client *all = NULL;
	size_t count = 0;
	int rc = luna_client_list(txn->store, txn->hsm.view.serial, &all, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (remove_partition(&all[i], partition))
			rc = save(txn, &all[i], err);
	}
	free(all);
	return rc;
}

struct slots {
	struct luna_partition *at;
	size_t count;
};

static int add_slot(struct store *store, uint64_t partition, struct slots *slots, struct error *err)
{
	struct luna_partition *grown = array_add(slots->at, &slots->count, sizeof(*grown));

	if (!grown)
		return error_raise(err, ERR_MEMORY);
	slots->at = grown;
	return luna_partition_get(store, partition, &grown[slots->count - 1], err);
}

static int add_slots(struct store *store, uint64_t appliance, const char *host, struct slots *slots,
    struct error *err)
{
	struct luna_client *all = NULL;
	size_t count = 0;
	int rc = luna_client_list(store, appliance, &all, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		for (size_t j = 0; rc == 0 && has_host(&all[i], host) && j < all[i].n_partitions;
		    j++)
			rc = add_slot(store, all[i].partitions[j], slots, err);
	}
	free(all);
	return rc;
}

static int add_all(struct store *store, uint64_t appliance, struct slots *slots, struct error *err)
{
	struct luna_partition *all = NULL;
	size_t count = 0;
	int rc = luna_partition_list(store, appliance, &all, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = add_slot(store, all[i].serial, slots, err);
	free(all);
	return rc;
}

int luna_client_slots(struct store *store, const char *host, struct luna_partition **partitions,
    size_t *count, struct error *err)
{
	struct luna_appliance *all = NULL;
	struct slots slots = {NULL, 0};
	struct luna_transaction tx;
	size_t n = 0;
	int rc = store_luna_begin(store, LUNA_READ, &tx, err);

	if (rc == 0)
		rc = luna_appliance_list(store, &all, &n, err);
	for (size_t i = 0; rc == 0 && i < n; i++) {
		if (all[i].is_reachable)
			rc = host ? add_slots(store, all[i].serial, host, &slots, err)
				  : add_all(store, all[i].serial, &slots, err);
	}
	free(all);
	if (rc == 0) {
		*partitions = slots.at;
		*count = slots.count;
	} else {
		free(slots.at);
	}
	return store_luna_end(&tx, rc, err);
}
