/* Finds what has expired in a snapshot, by comparing its contents before and after settling. */
#include "localhsm/snapshot.h"

#include "base/error.h"
#include "estate/private.h"
#include "kms/kms.h"
#include "store/rows/summary.h"

#include <stdlib.h>
#include <string.h>

static int list_kms_keys(
    struct store *store, const char *region, struct bytes *lines, struct error *err)
{
	struct kms_key *keys = NULL;
	size_t count = 0;
	const int rc =
	    kms_key_list(store, &(struct kms_range){.region = region}, &keys, &count, err);

	if (rc != 0)
		return rc;
	for (size_t i = 0; i < count; i++) {
		if (keys[i].deletion != 0 || keys[i].deletion_days != 0)
			bytes_append_format(lines, "KMS key %s in %s\n", keys[i].id, region);
		else if (keys[i].origin == KMS_ORIGIN_EXTERNAL && keys[i].has_material)
			bytes_append_format(
			    lines, "The key material of KMS key %s in %s\n", keys[i].id, region);
	}
	kms_keys_free(keys, count);
	return 0;
}

/*
 * Appends one line for each resource that exists and can expire. Text after a tab is compared, but
 * isn't reported.
 */
static int list_expirable(struct store *store, struct bytes *lines, struct error *err)
{
	struct kms_region_row *regions = NULL;
	struct backup_row *backups = NULL;
	size_t n_regions = 0, n_backups = 0;
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = store_kms_regions(store, &regions, &n_regions, err);
	for (size_t i = 0; rc == 0 && i < n_regions; i++)
		rc = list_kms_keys(store, regions[i].region, lines, err);
	if (rc == 0)
		rc = store_backup_list(store, &backups, &n_backups, err);
	for (size_t i = 0; rc == 0 && i < n_backups; i++) {
		if (backups[i].state != BACKUP_DELETED)
			bytes_append_format(lines, "Backup %s\t%s\n", backups[i].backup_id,
			    backups[i].state == BACKUP_PENDING_DELETION ? "pending" : "kept");
	}
	store_end_read(store);
	free(regions);
	free(backups);
	return rc == 0 && bytes_failed(lines) ? error_raise(err, ERR_MEMORY) : rc;
}

int snapshot_list_expired(struct estate *estate, struct bytes *lines, struct error *err)
{
	const struct store_settling settling = {estate->whole, estate_next_due, estate_settle_all};
	struct bytes before = BYTES_INIT, after = BYTES_INIT;
	char *rest;
	int rc;

	store_set_settling(estate->store, &(struct store_settling){NULL});
	rc = list_expirable(estate->store, &before, err);
	store_set_settling(estate->store, &settling);
	if (rc == 0)
		rc = list_expirable(estate->store, &after, err);
	rest = (char *)before.data;
	for (const char *line = strsep(&rest, "\n"); rc == 0 && line; line = strsep(&rest, "\n")) {
		if (line[0] != '\0' && !strstr(bytes_text(&after), line))
			bytes_append_format(lines, "%.*s\n", (int)strcspn(line, "\t"), line);
	}
	bytes_done(&before);
	bytes_done(&after);
	return rc;
}
