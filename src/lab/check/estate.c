/* Checks the clusters of an estate: reads what the control plane and the client know of each. */
#include "lab/check/contents.h"

#include "kms/kms.h"
#include "localhsm/client-entry.h"
#include "store/rows/estate.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

static int read_name(struct store *store, struct inventory *inventory, struct error *err)
{
	struct tag *tags = NULL;
	size_t count = 0;
	int rc = store_tag_list(store, inventory->cluster.cluster_id, &tags, &count, err);

	if (rc == 0)
		inventory_take_name(inventory, tags, count);
	free(tags);
	return rc;
}

static int read_subnets(struct store *store, struct inventory *inventory, struct error *err)
{
	struct subnet_row *rows = NULL;
	size_t count = 0;
	int rc =
	    store_cluster_subnet_list(store, inventory->cluster.cluster_id, &rows, &count, err);

	inventory->subnets = calloc(count + 1, sizeof(*inventory->subnets));
	for (size_t i = 0; rc == 0 && inventory->subnets && i < count; i++, inventory->n_subnets++)
		SET_TEXT(inventory->subnets[i].zone, rows[i].zone);
	free(rows);
	return rc != 0 || inventory->subnets ? rc : error_raise(err, ERR_MEMORY);
}

static int read_hsms(struct store *store, struct inventory *inventory, struct error *err)
{
	struct hsm_row *rows = NULL;
	size_t count = 0;
	int rc = store_hsm_list(store, inventory->cluster.cluster_id, &rows, &count, err);

	inventory->hsms = calloc(count + 1, sizeof(*inventory->hsms));
	for (size_t i = 0; rc == 0 && inventory->hsms && i < count; i++) {
		struct inventory_hsm *hsm = &inventory->hsms[inventory->n_hsms++];

		SET_TEXT(hsm->hsm_id, rows[i].hsm_id);
		SET_TEXT(hsm->zone, rows[i].zone);
		SET_TEXT(hsm->address, rows[i].ip);
		hsm->state = rows[i].state;
		hsm->partition = rows[i].partition;
		rc = topology_faults(store, hsm->hsm_id, &hsm->faults, err);
	}
	free(rows);
	return rc != 0 || inventory->hsms ? rc : error_raise(err, ERR_MEMORY);
}

static int read_backups(struct store *store, struct inventory *inventory, struct error *err)
{
	struct backup_row *rows = NULL;
	size_t count = 0;
	int rc = store_backup_list(store, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct listed_backup backup = {.created = store_shown(store, rows[i].created),
		    .is_copy = strcmp(rows[i].region, inventory->cluster.region) != 0};

		SET_TEXT(backup.backup_id, rows[i].backup_id);
		if (rows[i].state == BACKUP_READY &&
		    strcmp(rows[i].cluster_id, inventory->cluster.cluster_id) == 0)
			inventory_take_backup(inventory, &backup);
	}
	free(rows);
	return rc;
}

static int read_key_store(struct store *store, struct inventory *inventory, struct error *err)
{
	struct key_store *rows = NULL;
	size_t count = 0;
	int rc = key_store_list(store, inventory->cluster.region, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (strcmp(rows[i].cluster_id, inventory->cluster.cluster_id) != 0)
			continue;
		SET_TEXT(inventory->key_store.id, rows[i].id);
		SET_TEXT(inventory->key_store.state, key_store_state_name(rows[i].state));
	}
	key_stores_free(rows, count);
	return rc;
}

/* Adds what the twin has smoothed over, and marks what it has made up. */
static void see_through(
    struct inventory *inventory, const struct twin_gaps *gaps, const struct twin_record *record)
{
	for (size_t i = 0; i < inventory->n_users; i++) {
		struct inventory_user *user = &inventory->users[i];

		user->is_inconsistent |= twin_gaps_user_is_inconsistent(gaps, user->name);
		user->is_presumed = twin_gaps_user_is_presumed(gaps, user->name);
	}
	for (size_t i = 0; i < inventory->n_keys; i++)
		inventory->keys[i].is_inconsistent |=
		    twin_gaps_key_is_inconsistent(gaps, inventory->keys[i].view.reference);
	inventory->shown = record->shown;
	if (record->mtls_level != MTLS_NONE)
		inventory->mtls_level = record->mtls_level;
}

static int read_twin(struct store *store, const struct twin_facts *twins,
    struct inventory *inventory, struct error *err)
{
	const char *id = inventory->cluster.cluster_id;
	const struct twin_record *record = twins ? twin_record_of(twins, id) : NULL;
	struct twin_gaps gaps = {0};
	int rc = twin_gaps_read(store, id, &gaps, err);

	inventory->is_twin = gaps.is_twin;
	if (rc == 0 && record)
		see_through(inventory, &gaps, record);
	twin_gaps_done(&gaps);
	return rc;
}

int inventory_read(struct estate *estate, const struct cluster_row *row, bool is_only_cluster,
    const struct check_request *request, struct inventory *inventory, struct error *err)
{
	static int (*const parts[])(struct store *, struct inventory *, struct error *) = {
	    read_name, read_subnets, read_hsms, read_backups, read_key_store,
	    inventory_read_contents};
	struct store *store = estate_store(estate);
	struct client_entry entry = {.is_known = false};
	int rc = 0;

	*inventory = (struct inventory){.is_strict = estate_is_strict(estate),
	    /* A client that was configured by an HSM's address refuses --cluster-id. */
	    .option_id = is_only_cluster ? NULL : row->cluster_id,
	    .shown = UINT_MAX,
	    .now = store_now(store),
	    .created = store_shown(store, row->created),
	    .type = row->type,
	    .state = row->state,
	    .retention_days = row->retention_days,
	    .shows_backups = true,
	    .certificate_expires = inventory_expiry(row->cluster_certificate),
	    .ca_expires = inventory_expiry(row->trust_anchor)};
	SET_TEXT(inventory->cluster.cluster_id, row->cluster_id);
	SET_TEXT(inventory->cluster.region, row->region);
	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(parts); i++)
		rc = parts[i](store, inventory, err);
	if (rc == 0)
		rc = client_entry_find(store, request->config, row->cluster_id, &entry, err);
	if (entry.is_by_address)
		inventory->option_id = NULL;
	inventory->takes_one_hsm = entry.takes_one_hsm;
	return rc == 0 ? read_twin(store, request->twins, inventory, err) : rc;
}

int check_in_transaction(struct estate *estate, const struct check_request *request,
    struct check_report *report, struct error *err)
{
	struct cluster_row *rows = NULL;
	size_t count = 0;
	int rc = store_cluster_list(estate_store(estate), &rows, &count, err);

	report->now = store_now(estate_store(estate));
	for (size_t i = 0; rc == 0 && i < count; i++) {
		struct inventory inventory;

		if (rows[i].state == CLUSTER_DELETED ||
		    (request->cluster_id && strcmp(rows[i].cluster_id, request->cluster_id) != 0))
			continue;
		rc = inventory_read(estate, &rows[i], count == 1, request, &inventory, err);
		if (rc == 0)
			rc = check_apply(&inventory, request->least, report, err);
		inventory_done(&inventory);
	}
	cluster_rows_free(rows, count);
	if (rc == 0 && request->cluster_id && report->n_clusters == 0)
		return error_raisef(err, ERR_LAB,
		    "The estate has no cluster %s. 'localhsm status' lists its clusters",
		    request->cluster_id);
	return rc == 0 ? check_sort(report, err) : rc;
}

int check_estate(struct estate *estate, const struct check_request *request,
    struct check_report *report, struct error *err)
{
	int rc = store_begin_read(estate_store(estate), err);

	if (rc != 0)
		return rc;
	rc = check_in_transaction(estate, request, report, err);
	store_end_read(estate_store(estate));
	return rc;
}
