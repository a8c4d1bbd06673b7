/* Writes the JSON output of 'localhsm twin'. */
#include "lab/twin.h"

#include "lab/document/columns.h"

#define CLUSTER(X, IF)                                                                             \
	X(TEXT, "cluster-id", cluster->cluster_id)                                                 \
	X(TEXT, "region", cluster->region)                                                         \
	X(TEXT, "hsm-type", hsm_type_name(cluster->type))                                          \
	X(TEXT, "mode", cluster_mode_name(cluster->mode))                                          \
	X(NUMBER, "hsms", cluster->n_hsms)                                                         \
	X(NUMBER, "users", cluster->n_users)                                                       \
	X(NUMBER, "keys", cluster->n_keys - cluster->n_refused)                                    \
	X(NUMBER, "backups", cluster->n_backups)                                                   \
	X(BOOL, "complete", saved_inventory_count_gaps(twin, cluster) == 0)
JSON_ROW(
    put_cluster, CLUSTER, const struct saved_inventory *twin, const struct listed_cluster *cluster)

#define NOTE(X, IF)                                                                                \
	X(NONEMPTY, "cluster-id", note->cluster_id)                                                \
	X(TEXT, "what", note->what)                                                                \
	X(TEXT, "reason", note->reason)                                                            \
	X(BOOL, "gap", note->is_gap)
JSON_ROW(put_note, NOTE, const struct reader_note *note)

/* Visits the notes about missing data first, and then the other notes. */
#define EACH_NOTE                                                                                  \
	for (int pass = 0; pass < 2; pass++)                                                       \
	EACH_IF(twin->n_notes, twin->notes[i].is_gap == (pass == 0))

#define TWIN(X, IF)                                                                                \
	X(BOOL, "complete", saved_inventory_count_gaps(twin, NULL) == 0)                           \
	X(LIST, "clusters", EACH(twin->n_clusters), put_cluster, twin, &twin->clusters[i])         \
	X(LIST, "differences", EACH_NOTE, put_note, &twin->notes[i])                               \
	IF(user_keys, TEXT, "user-keys", user_keys)                                                \
	X(TEXT, "config", config)
JSON_ANSWER(twin_reply, twin_write_json, TWIN, const struct saved_inventory *twin,
    const char *user_keys, const char *config)
