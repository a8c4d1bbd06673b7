/* Reads the KMS resources and the Luna appliances for the status output. */
#include "lab/status/read/private.h"

#include "kms/kms.h"
#include "store/rows/summary.h"

#include <stdlib.h>
#include <string.h>

static int count_keys(struct store *store, struct status_kms *kms, struct error *err)
{
	struct kms_key *keys = NULL;
	size_t count = 0;
	int rc =
	    kms_key_list(store, &(struct kms_range){.region = kms->region}, &keys, &count, err);

	if (rc != 0)
		return rc;
	kms->keys = count;
	for (size_t i = 0; rc == 0 && i < count; i++) {
		rc = kms_check_key_store(store, &keys[i], err);
		kms->enabled_keys += kms_state(&keys[i]) == KMS_ENABLED;
	}
	kms_keys_free(keys, count);
	return rc;
}

static int add_key_store(
    struct collector *collector, const struct key_store *row, struct error *err)
{
	struct status *status = collector->status;
	struct status_key_store *added =
	    POOL_ADD(&status->pool, status->key_stores, status->n_key_stores);
	char region[REGION_MAX + 1];
	const int rc = status_locate_cluster(collector->store, row->cluster_id, region, err);

	SET_TEXT(added->key_store_id, row->id);
	SET_TEXT(added->region, row->region);
	SET_TEXT(added->name, row->name);
	SET_TEXT(added->cluster_id, row->cluster_id);
	SET_TEXT(added->error, row->error);
	added->state = key_store_state_name(row->state);
	added->is_orphaned = region[0] == '\0';
	return rc;
}

static int add_key_stores(struct collector *collector, const char *region, struct error *err)
{
	struct key_store *rows = NULL;
	size_t count = 0;
	int rc = key_store_list(collector->store, region, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = add_key_store(collector, &rows[i], err);
	key_stores_free(rows, count);
	return rc;
}

int status_add_kms(struct collector *collector, struct error *err)
{
	struct status *status = collector->status;
	struct kms_region_row *rows = NULL;
	size_t count = 0;
	int rc = store_kms_regions(collector->store, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct status_kms *kms = POOL_ADD(&status->pool, status->kms, status->n_kms);

		SET_TEXT(kms->region, rows[i].region);
		kms->aliases = rows[i].aliases;
		rc = count_keys(collector->store, kms, err);
		if (rc == 0)
			rc = add_key_stores(collector, kms->region, err);
	}
	free(rows);
	return rc;
}

const char *status_appliance_state(const struct luna_appliance *appliance)
{
	if (!appliance->is_reachable)
		return appliance->is_cut_off ? "UNREACHABLE" : "STARTING";
	return appliance->is_initialized ? "INITIALIZED" : "ZEROIZED";
}

int status_add_appliances(struct collector *collector, struct error *err)
{
	struct status *status = collector->status;
	struct luna_appliance *all = NULL;
	size_t count = 0;
	int rc = luna_appliance_list(collector->store, &all, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct status_appliance *appliance =
		    POOL_ADD(&status->pool, status->appliances, status->n_appliances);

		appliance->luna = all[i];
		appliance->state = status_appliance_state(&all[i]);
		rc = pool_check(&status->pool, err);
		if (rc == 0)
			rc = luna_partition_list(collector->store, all[i].serial,
			    &appliance->partitions, &appliance->n_partitions, err);
	}
	free(all);
	return rc;
}
