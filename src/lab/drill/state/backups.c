/* Postpones daily backups, so that the drill's own waits don't cause one. */
#include "lab/drill/state/private.h"

#include "localhsm/estate.h"
#include "store/rows/estate.h"

int drill_postpone_backups(struct estate *estate, int64_t by, struct error *err)
{
	struct store *store = estate_store(estate);
	struct cluster_row *clusters = NULL;
	size_t count = 0;
	int rc = store_begin(store, STORE_FLUSH, err);

	if (rc != 0)
		return rc;
	rc = store_cluster_list(store, &clusters, &count, err);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		const char *id = clusters[i].cluster_id;
		struct task_row task;
		bool found = false;

		rc = store_task_get(store, TASK_CLUSTER_BACKUP, id, &task, &found, err);
		if (rc == 0 && found)
			rc = store_task_put(store, TASK_CLUSTER_BACKUP, id, task.due + by, err);
	}
	cluster_rows_free(clusters, count);
	return store_end(store, rc, err);
}
