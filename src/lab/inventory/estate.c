/*
 * Reads a simulated cluster's control plane data and client configuration into a struct inventory.
 */
#include "lab/inventory/private.h"

#include "base/array.h"
#include "base/time.h"
#include "kms/kms.h"
#include "localhsm/cluster-name.h"
#include "localhsm/config.h"
#include "localhsm/quota.h"
#include "store/rows/estate.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

static int find_failed_creation(struct store *store, struct inventory_hsm *hsm, struct error *err)
{
	struct task_row task;
	bool is_replaced = false;
	const int rc =
	    store_task_get(store, TASK_HSM_REPLACED, hsm->hsm_id, &task, &is_replaced, err);

	hsm->has_failed_creation = !is_replaced;
	return rc;
}

static int read_hsms(struct inventory *inventory, struct error *err)
{
	struct hsm_row *rows = NULL;
	size_t count = 0;
	int rc = store_hsm_list(inventory->store, inventory->cluster_id, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		store_fault_expect(inventory->store, rows[i].hsm_id);
		if (rows[i].partition != 0 && rows[i].state == HSM_ACTIVE)
			store_partition_expect(inventory->store, rows[i].partition);
	}
	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct inventory_hsm *hsm =
		    POOL_ADD(inventory->pool, inventory->hsms, inventory->n_hsms);

		SET_TEXT(hsm->hsm_id, rows[i].hsm_id);
		SET_TEXT(hsm->zone, rows[i].zone);
		SET_TEXT(hsm->address, rows[i].ip);
		hsm->state = rows[i].state;
		hsm->state_message = pool_text(inventory->pool, rows[i].state_message);
		hsm->partition = rows[i].partition;
		hsm->created = store_shown(inventory->store, rows[i].created);
		rc = topology_faults(inventory->store, hsm->hsm_id, &hsm->faults, err);
		if (rc == 0 && hsm->state == HSM_DEGRADED)
			rc = find_failed_creation(inventory->store, hsm, err);
	}
	free(rows);
	return rc;
}

/* Returns how much older a resource is by the calendar than by the estate's monotonic clock. */
static int64_t time_paused(struct store *store, int64_t created)
{
	return store_now(store) - store_shown(store, created) -
	       (store_monotonic_now(store) - created);
}

int inventory_open(struct pool *pool, struct estate *estate, const struct cluster_row *row,
    struct inventory *inventory, struct error *err)
{
	struct store *store = estate_store(estate);
	int rc;

	*inventory = (struct inventory){.pool = pool,
	    .type = row->type,
	    .mode = row->mode,
	    .state = row->state,
	    .state_message = pool_text(pool, row->state_message),
	    .now = store_now(store),
	    .created = store_shown(store, row->created),
	    .paused = time_paused(store, row->created),
	    .shown = UINT_MAX,
	    .name = "",
	    .is_dual_stack = row->dual_stack,
	    .retention_days = row->retention_days,
	    .certificate = pool_text(pool, row->cluster_certificate),
	    .ca_certificate = pool_text(pool, row->trust_anchor),
	    .store = store,
	    .step = INVENTORY_OPENED};
	SET_TEXT(inventory->cluster_id, row->cluster_id);
	SET_TEXT(inventory->region, row->region);
	SET_TEXT(inventory->vpc_id, row->vpc_id);
	SET_TEXT(inventory->security_group, row->security_group);
	SET_TEXT(inventory->backups.source.backup_id, row->source_backup_id);
	memcpy(inventory->lineage, row->lineage, sizeof(inventory->lineage));
	rc = read_hsms(inventory, err);
	if (rc == 0)
		rc = inventory_open_hsms(inventory, err);
	if (rc == 0)
		rc = twin_gaps_read(store, row->cluster_id, &inventory->gaps, err);
	inventory->is_twin = inventory->gaps.is_twin;
	return rc == 0 ? pool_check(pool, err) : rc;
}

static int count_keys(struct inventory *inventory, struct error *err)
{
	int rc;

	inventory->key_counts =
	    pool_array(inventory->pool, inventory->n_partitions, sizeof(*inventory->key_counts));
	rc = pool_check(inventory->pool, err);
	for (size_t i = 0; rc == 0 && i < inventory->n_partitions; i++)
		rc = partition_count_keys(
		    &inventory->partitions[i], NULL, &inventory->key_counts[i], err);
	return rc;
}

int inventory_open_active(struct pool *pool, struct estate *estate, const char *id,
    const char *purpose, bool in_snapshot, struct inventory *inventory, struct error *err)
{
	struct cluster_row row;
	bool found = false;
	int rc = *id ? store_cluster_get(estate_store(estate), id, &row, &found, err) : 0;

	*inventory = (struct inventory){.state = CLUSTER_DELETED};
	if (rc == 0 && found) {
		inventory->state = row.state;
		if (row.state == CLUSTER_ACTIVE)
			rc = inventory_open(pool, estate, &row, inventory, err);
		cluster_row_done(&row);
	}
	if (rc != 0)
		return rc;
	if (inventory->state == CLUSTER_DELETED && in_snapshot)
		return error_raisef(
		    err, ERR_LAB, "The --source-snapshot file doesn't contain cluster %s", id);
	if (inventory->state == CLUSTER_DELETED)
		return cluster_refuse_unknown(id, err);
	if (inventory->state != CLUSTER_ACTIVE)
		return error_raisef(err, ERR_LAB,
		    "Cluster %s is in the %s state. Only an ACTIVE cluster can be %s", id,
		    cluster_state_name(inventory->state), purpose);
	if (inventory->n_partitions == 0)
		return error_raisef(err, ERR_LAB,
		    "Cluster %s has no HSMs that are ready. If 'localhsm status' shows that one is "
		    "being created, wait for it. Otherwise, run 'localhsm cloudhsmv2 create-hsm "
		    "--cluster-id %s --availability-zone <ZONE> --region %s'",
		    id, id, inventory->region);
	return count_keys(inventory, err);
}

static int read_tags(struct inventory *inventory, struct error *err)
{
	struct tag *rows = NULL, *tags = NULL;
	size_t count = 0, n_tags = 0;
	int rc = store_tag_list(inventory->store, inventory->cluster_id, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++)
		*POOL_ADD(inventory->pool, tags, n_tags) = rows[i];
	inventory_set_tags(inventory, tags, n_tags);
	free(rows);
	return rc;
}

static int read_subnets(struct inventory *inventory, struct error *err)
{
	struct subnet_row *rows = NULL;
	size_t count = 0;
	int rc =
	    store_cluster_subnet_list(inventory->store, inventory->cluster_id, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct subnet_view *subnet =
		    POOL_ADD(inventory->pool, inventory->subnets, inventory->n_subnets);

		SET_TEXT(subnet->zone, rows[i].zone);
		SET_TEXT(subnet->subnet_id, rows[i].subnet_id);
	}
	free(rows);
	return rc;
}

static struct listed_backup describe_backup(
    const struct inventory *inventory, const struct backup_row *row)
{
	struct listed_backup backup = {.created = store_shown(inventory->store, row->created),
	    .paused = time_paused(inventory->store, row->created),
	    .never_expires = row->never_expires,
	    .is_copy = strcmp(row->region, inventory->region) != 0};

	SET_TEXT(backup.backup_id, row->backup_id);
	SET_TEXT(backup.region, row->region);
	return backup;
}

/* Sets *found to true if the cluster that 'backup' was taken from has a newer READY backup. */
static int find_newer_backup(
    struct store *store, const struct backup_row *backup, bool *found, struct error *err)
{
	struct backup_row newest = {.state = BACKUP_DELETED};
	int rc = 0;

	*found = true;
	for (size_t skipped = 0; rc == 0 && *found && newest.state != BACKUP_READY; skipped++) {
		rc =
		    store_backup_newest_of(store, backup->cluster_id, skipped, &newest, found, err);
		*found = rc == 0 && *found && newest.created > backup->created;
	}
	return rc;
}

/*
 * Records the backup that the cluster was restored from, and when that backup expires. The backup
 * follows the retention policy of the cluster that it was taken from. A cluster's most recent
 * backup never expires.
 */
static int read_source_backup(struct inventory *inventory, struct error *err)
{
	struct listed_backup *listed = &inventory->backups.source;
	struct backup_row source;
	struct cluster_row owner;
	bool found = false, may_expire = false;
	int rc = listed->backup_id[0] != '\0'
		     ? store_backup_get(inventory->store, listed->backup_id, &source, &found, err)
		     : 0;

	*listed = (struct listed_backup){.created = 0};
	if (rc == 0 && found && source.state == BACKUP_PENDING_DELETION)
		inventory->backups.deleted_source = describe_backup(inventory, &source);
	if (rc != 0 || !found || source.state != BACKUP_READY)
		return rc;
	*listed = describe_backup(inventory, &source);
	if (!source.never_expires && source.copied == 0)
		rc = find_newer_backup(inventory->store, &source, &may_expire, err);
	if (rc != 0 || !may_expire)
		return rc;
	rc = store_cluster_get(inventory->store, source.cluster_id, &owner, &found, err);
	if (rc == 0 && found) {
		inventory->backups.source_expires =
		    listed->created + listed->paused + owner.retention_days * USEC_PER_DAY;
		cluster_row_done(&owner);
	}
	return rc;
}

static void record_own_backup(struct inventory *inventory, const struct backup_row *row)
{
	const struct listed_backup backup = describe_backup(inventory, row);
	struct inventory_backups *backups = &inventory->backups;

	if (row->state == BACKUP_READY)
		inventory_record_backup(inventory, &backup);
	if (backup.is_copy)
		return;
	backups->has_unfinished |= row->state == BACKUP_CREATE_IN_PROGRESS;
	if (row->state == BACKUP_PENDING_DELETION && backup.created >= backups->deleted.created)
		backups->deleted = backup;
}

static int read_backups(struct inventory *inventory, struct error *err)
{
	struct backup_row *rows = NULL;
	size_t count = 0;
	int rc = store_backup_list_with_copies(
	    inventory->store, inventory->cluster_id, &rows, &count, err);

	inventory->shows_backups = true;
	for (size_t i = 0; rc == 0 && i < count; i++)
		record_own_backup(inventory, &rows[i]);
	free(rows);
	return rc;
}

static int read_key_stores(struct inventory *inventory, struct error *err)
{
	struct key_store *rows = NULL;
	size_t count = 0;
	int rc = key_store_list(inventory->store, inventory->region, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct listed_key_store *store;

		if (strcmp(rows[i].cluster_id, inventory->cluster_id) != 0)
			continue;
		store = POOL_ADD(inventory->pool, inventory->key_stores, inventory->n_key_stores);
		SET_TEXT(store->id, rows[i].id);
		SET_TEXT(store->name, rows[i].name);
		SET_TEXT(store->state, key_store_state_name(rows[i].state));
		SET_TEXT(store->error, rows[i].error);
	}
	key_stores_free(rows, count);
	return rc;
}

static int read_certificates(struct inventory *inventory, struct error *err)
{
	inventory->certificate_expires =
	    inventory_certificate_expiry(inventory->pool, inventory->certificate);
	inventory->ca_expires =
	    inventory_certificate_expiry(inventory->pool, inventory->ca_certificate);
	return inventory->certificate ? twin_certificate_sha256(inventory->certificate,
					    inventory->certificate_sha256, err)
				      : 0;
}

static int read_lag(struct inventory *inventory, struct error *err)
{
	char *lag = NULL;
	int rc = store_setting_get(inventory->store, "lag", &lag, err);

	inventory->has_lag = !lag || strcmp(lag, "none") != 0;
	free(lag);
	return rc;
}

/*
 * The quotas of the Regions that have been read. Counting a Region's HSMs reads all of them, so the
 * result is reused for the Region's other clusters until the estate changes.
 */
struct quota_cache {
	struct store_mark mark;
	struct regional_quotas {
		const struct estate *region;
		struct inventory_quotas quotas;
	} *at;
	size_t count;
};

static void quota_cache_done(void *cache)
{
	free(((struct quota_cache *)cache)->at);
}

static int read_quotas(struct inventory *inventory, struct estate *estate, struct error *err)
{
	static const struct attachment_type type = {sizeof(struct quota_cache), quota_cache_done};
	struct quota_cache *cache = estate_attachment(estate, &type);
	struct regional_quotas *all;
	struct estate_quotas quotas;
	uint64_t staying = 0;
	int rc;

	if (!cache)
		return error_raise(err, ERR_MEMORY);
	rc = estate_in_region(estate, inventory->region, &estate, err);
	if (rc != 0)
		return rc;
	if (!store_is_unchanged(inventory->store, &cache->mark))
		cache->count = 0;
	for (size_t i = 0; i < cache->count; i++) {
		if (cache->at[i].region == estate) {
			inventory->quotas = cache->at[i].quotas;
			return 0;
		}
	}
	rc = estate_count_quotas(estate, &quotas, err);
	if (rc == 0)
		rc = estate_count_staying_hsms(estate, &staying, err);
	if (rc != 0)
		return rc;
	inventory->quotas = (struct inventory_quotas){
	    quotas.hsms_per_cluster, quotas.hsms, quotas.hsms_used, staying};
	all = array_add(cache->at, &cache->count, sizeof(*all));
	if (!all)
		return error_raise(err, ERR_MEMORY);
	cache->at = all;
	all[cache->count - 1] = (struct regional_quotas){estate, inventory->quotas};
	return 0;
}

int inventory_read_settings(struct inventory *inventory, struct estate *estate,
    const struct config *config, struct error *err)
{
	static int (*const parts[])(struct inventory *, struct error *) = {read_tags, read_subnets,
	    read_backups, read_source_backup, read_key_stores, read_certificates, read_lag,
	    inventory_read_anchors};
	int rc;

	assert(inventory->step == INVENTORY_OPENED);
	inventory->step = INVENTORY_SETTINGS_READ;
	rc = client_entry_find(
	    inventory->store, config, inventory->cluster_id, &inventory->client, err);
	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(parts); i++)
		rc = parts[i](inventory, err);
	if (rc == 0)
		rc = read_quotas(inventory, estate, err);
	inventory->is_strict = estate_is_strict(estate);
	inventory->client_has_other_clusters =
	    config && !config_is_template(config) &&
	    config_cluster_count(config) > inventory->client.is_known;
	/* A client that was configured with an HSM's IP address rejects --cluster-id. */
	if (rc == 0 && !inventory->client.is_by_address)
		inventory->option_id = pool_text(inventory->pool, inventory->cluster_id);
	return rc == 0 ? pool_check(inventory->pool, err) : rc;
}

void inventory_use_facts(struct inventory *inventory, const struct twin_facts *facts)
{
	const struct twin_record *twin = twin_record_of(facts, inventory->cluster_id);

	assert(inventory->step == INVENTORY_OPENED || inventory->step == INVENTORY_SETTINGS_READ);
	inventory->step = INVENTORY_FACTS_APPLIED;
	inventory->facts = facts;
	inventory->twin = twin;
	if (!twin)
		return;
	for (size_t i = 0; i < inventory->n_users; i++) {
		struct inventory_user *user = &inventory->users[i];

		user->is_disputed = twin_gaps_user_is_inconsistent(&inventory->gaps, user->name);
		user->is_inconsistent |= user->is_disputed;
		user->is_presumed = twin_gaps_user_is_presumed(&inventory->gaps, user->name);
		user->is_unlisted = twin_gaps_user_is_unlisted(&inventory->gaps, user->name);
	}
	for (size_t i = 0; i < twin->n_key_stores; i++)
		*POOL_ADD(inventory->pool, inventory->key_stores, inventory->n_key_stores) =
		    twin->key_stores[i];
	inventory->shown = twin->shown;
	inventory->saved.saved_at = twin->listed_at;
	memcpy(inventory->certificate_sha256, twin->certificate_sha256, TWIN_SHA256_SIZE);
	inventory->certificate_expires = twin->certificate_expires;
	inventory->ca_expires = 0;
	if (twin->mtls_level != MTLS_NONE)
		inventory->mtls_level = twin->mtls_level;
}

int inventory_read(struct pool *pool, struct estate *estate, const struct cluster_row *row,
    bool is_only_cluster, const struct config *config, struct inventory *inventory,
    struct error *err)
{
	int rc = inventory_open(pool, estate, row, inventory, err);

	if (rc == 0)
		rc = inventory_read_settings(inventory, estate, config, err);
	if (is_only_cluster && inventory->client.is_known && !inventory->client_has_other_clusters)
		inventory->option_id = NULL;
	if (rc == 0)
		rc = inventory_read_dependents(inventory, config, err);
	if (rc == 0)
		rc = inventory_read_keys(inventory, NULL, err);
	return rc == 0 ? inventory_read_history(inventory, err) : rc;
}
