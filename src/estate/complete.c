/* This file lists resource IDs for shell completion. */
#include "estate/private.h"

#include <stdlib.h>

static int complete_clusters(struct estate *estate, estate_id_fn *add, void *to, struct error *err)
{
	struct cluster_row *rows = NULL;
	size_t count = 0;
	int rc = store_cluster_list(estate->store, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (rows[i].state != CLUSTER_DELETED)
			add(to, rows[i].cluster_id);
	}
	cluster_rows_free(rows, count);
	return rc;
}

static int complete_hsms(struct estate *estate, estate_id_fn *add, void *to, struct error *err)
{
	struct hsm_row *rows = NULL;
	size_t count = 0;
	int rc = store_hsm_list(estate->store, NULL, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (rows[i].state != HSM_DELETED)
			add(to, rows[i].hsm_id);
	}
	free(rows);
	return rc;
}

/* Includes backups that are pending deletion, because they can still be restored. */
static int complete_backups(struct estate *estate, estate_id_fn *add, void *to, struct error *err)
{
	struct backup_row *rows = NULL;
	size_t count = 0;
	int rc = store_backup_list(estate->store, &rows, &count, err);

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (rows[i].state != BACKUP_DELETED)
			add(to, rows[i].backup_id);
	}
	free(rows);
	return rc;
}

int estate_complete(struct estate *estate, enum estate_resource resource, estate_id_fn *add,
    void *to, struct error *err)
{
	int rc = store_begin_read(estate->store, err);

	if (rc != 0)
		return rc;
	switch (resource) {
	case ESTATE_CLUSTERS:
		rc = complete_clusters(estate, add, to, err);
		break;
	case ESTATE_HSMS:
		rc = complete_hsms(estate, add, to, err);
		break;
	case ESTATE_BACKUPS:
		rc = complete_backups(estate, add, to, err);
		break;
	}
	store_end_read(estate->store);
	return rc;
}
