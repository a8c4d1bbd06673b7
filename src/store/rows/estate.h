/*
 * Stores the control plane's data: clusters, HSMs, backups, subnets, tags, injected faults, and
 * scheduled tasks.
 *
 * A *_get() function returns 0 and sets *found to false if the row doesn't exist. The caller must
 * free the array that a *_list() function returns. Use the row type's *_rows_free() function if
 * there is one, and otherwise use free().
 */
#ifndef LOCALHSM_STORE_ROWS_ESTATE_H
#define LOCALHSM_STORE_ROWS_ESTATE_H

#include "base/attributes.h"
#include "localhsm/estate.h"
#include "store/store.h"

/* The Region of resources that were created before localhsm supported multiple Regions. */
#define STORE_REGION_DEFAULT "us-east-1"

struct cluster_row {
	char cluster_id[RESOURCE_ID_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	enum cluster_state state;
	char state_message[301];
	/*
	 * Creation and deletion times from store_monotonic_now(). 'deleted' is 0 until the cluster
	 * is deleted.
	 */
	int64_t created, deleted;
	unsigned retention_days;
	char source_backup_id[RESOURCE_ID_MAX + 1];
	char security_group[32], vpc_id[32];
	bool dual_stack;
	char region[REGION_MAX + 1];
	/*
	 * The deadline for rolling back an HSM type migration, and the backup that a rollback
	 * restores. The deadline is 0 if there was no migration.
	 */
	int64_t rollback_until;
	char rollback_backup[RESOURCE_ID_MAX + 1];
	unsigned char lineage[16]; /* Identifier that a cluster shares with its clones */
	/* These PEM strings are NULL if absent. cluster_row_done() frees them. */
	char *csr, *hsm_certificate, *aws_hardware_certificate, *manufacturer_hardware_certificate,
	    *cluster_certificate, *trust_anchor;
	void *sealed_key; /* Private key of the cluster certificate, encrypted with store_seal() */
	size_t sealed_key_len;
};
void cluster_row_done(struct cluster_row *row);

/* Inserts a cluster, or replaces the existing cluster that has the same ID. */
MUST_CHECK int store_cluster_put(
    struct store *store, const struct cluster_row *row, struct error *err);
MUST_CHECK int store_cluster_get(struct store *store, const char *cluster_id,
    struct cluster_row *row, bool *found, struct error *err);
MUST_CHECK int store_cluster_list(
    struct store *store, struct cluster_row **rows, size_t *count, struct error *err);
void cluster_rows_free(struct cluster_row *rows, size_t count);

struct hsm_row {
	char hsm_id[RESOURCE_ID_MAX + 1], cluster_id[RESOURCE_ID_MAX + 1];
	char zone[32], subnet_id[32], eni_id[32], ip[16];
	enum hsm_state state;
	char state_message[301];
	int64_t created;
	/* ID of the partition that contains the HSM's users and keys, or 0 if it has none yet. */
	int64_t partition;
};
MUST_CHECK int store_hsm_put(struct store *store, const struct hsm_row *row, struct error *err);
/*
 * Replaces the HSM whose ID is 'old' with the new HSM in 'row'. The new HSM takes the old one's
 * position in listings. Any failures that were injected into the old HSM are cleared.
 */
MUST_CHECK int store_hsm_succeed(
    struct store *store, const char *old, const struct hsm_row *row, struct error *err);
MUST_CHECK int store_hsm_delete(struct store *store, const char *hsm_id, struct error *err);
MUST_CHECK int store_hsm_get(
    struct store *store, const char *hsm_id, struct hsm_row *row, bool *found, struct error *err);
/*
 * Lists the HSMs of one cluster, or of all clusters if 'cluster_id' is NULL. The caller must free
 * *rows.
 */
MUST_CHECK int store_hsm_list(struct store *store, const char *cluster_id, struct hsm_row **rows,
    size_t *count, struct error *err);
MUST_CHECK int store_hsm_by_ip(
    struct store *store, const char *ip, struct hsm_row *row, bool *found, struct error *err);
MUST_CHECK int store_hsm_by_partition(
    struct store *store, int64_t partition, struct hsm_row *row, bool *found, struct error *err);

struct backup_row {
	char backup_id[RESOURCE_ID_MAX + 1], cluster_id[RESOURCE_ID_MAX + 1];
	enum backup_state state;
	int64_t created, copied, deleted;
	enum hsm_type type;
	enum cluster_mode mode;
	bool never_expires;
	char source_backup[RESOURCE_ID_MAX + 1], source_cluster[RESOURCE_ID_MAX + 1],
	    source_region[REGION_MAX + 1];
	char region[REGION_MAX + 1];
	/*
	 * ID of the read-only partition that contains the backup's data, or 0 if the data was
	 * deleted. Several backups can share one partition.
	 */
	int64_t partition;
};
MUST_CHECK int store_backup_put(
    struct store *store, const struct backup_row *row, struct error *err);
MUST_CHECK int store_backup_get(struct store *store, const char *backup_id, struct backup_row *row,
    bool *found, struct error *err);
MUST_CHECK int store_backup_list(
    struct store *store, struct backup_row **rows, size_t *count, struct error *err);

/* A position in the list of backups, which is sorted by creation time. */
struct backup_cursor {
	bool ascends;
	int64_t created; /* Creation time of the backup at which the listing resumes */
	/*
	 * Number of backups to skip because they were already listed. Only backups whose creation
	 * time equals 'created' are counted.
	 */
	int64_t skipped;
};
/* Lists up to 'most' backups, and advances the cursor past them. */
MUST_CHECK int store_backup_list_next(struct store *store, struct backup_cursor *cursor,
    size_t most, struct backup_row **rows, size_t *count, struct error *err);

/* Lists a cluster's backups, excluding deleted backups and copies of backups. */
MUST_CHECK int store_backup_list_of(struct store *store, const char *cluster_id,
    struct backup_row **rows, size_t *count, struct error *err);
/* Like store_backup_list(), but lists only one cluster's backups and their copies. */
MUST_CHECK int store_backup_list_with_copies(struct store *store, const char *cluster_id,
    struct backup_row **rows, size_t *count, struct error *err);
/*
 * Gets a cluster's newest backup if 'skipped' is 0, its second newest if 'skipped' is 1, and so on.
 * Deleted backups and copies of backups are ignored.
 */
MUST_CHECK int store_backup_newest_of(struct store *store, const char *cluster_id, size_t skipped,
    struct backup_row *row, bool *found, struct error *err);
/* Counts the backups whose data is stored in this partition. */
MUST_CHECK int store_backup_count_of(
    struct store *store, int64_t partition, uint64_t *count, struct error *err);

MUST_CHECK int store_subnet_put(struct store *store, const char *subnet_id, const char *zone,
    const char *cidr, struct error *err);
struct subnet_row {
	char subnet_id[32], zone[32], cidr[20];
};
MUST_CHECK int store_subnet_list(
    struct store *store, struct subnet_row **rows, size_t *count, struct error *err);
/* Associates a subnet with a cluster. */
MUST_CHECK int store_cluster_subnet_put(
    struct store *store, const char *cluster_id, const char *subnet_id, struct error *err);
MUST_CHECK int store_cluster_subnet_list(struct store *store, const char *cluster_id,
    struct subnet_row **rows, size_t *count, struct error *err);

MUST_CHECK int store_tag_put(
    struct store *store, const char *resource_id, const struct tag *tag, struct error *err);
MUST_CHECK int store_tag_remove(
    struct store *store, const char *resource_id, const char *key, struct error *err);
MUST_CHECK int store_tag_list(struct store *store, const char *resource_id, struct tag **tags,
    size_t *count, struct error *err);

/*
 * Checks whether a failure of type 'kind' was injected into the HSM. This works only for failures
 * that have no parameter. Use store_fault_list() for those that have one, such as a delay.
 */
MUST_CHECK int store_fault_exists(
    struct store *store, const char *hsm_id, const char *kind, bool *exists, struct error *err);
struct fault_row {
	char kind[32];
	/*
	 * The injected failure's parameter, which is either a delay in milliseconds or the number
	 * of requests that it will still affect. It is 0 if there is no parameter.
	 */
	uint32_t amount;
};
/* Lists the failures that were injected into an HSM. The caller must free *rows. */
MUST_CHECK int store_fault_list(struct store *store, const char *hsm_id, struct fault_row **rows,
    size_t *count, struct error *err);
/* Prefetches the query for store_fault_list(). See db_expect(). */
void store_fault_expect(struct store *store, const char *hsm_id);
/* Saves an injected failure for an HSM, replacing any existing failure of the same type. */
MUST_CHECK int store_fault_put(
    struct store *store, const char *hsm_id, const char *kind, uint32_t amount, struct error *err);
MUST_CHECK int store_fault_remove(
    struct store *store, const char *hsm_id, const char *kind, struct error *err);

/* Events that an HSM records for the control plane to process in a later transaction. */
enum event_kind { EVENT_ACTIVATED = 1 };
struct event_row {
	int64_t id, partition, at;
	enum event_kind kind;
};
MUST_CHECK int store_event_add(
    struct store *store, int64_t partition, enum event_kind kind, struct error *err);
/* Gets the oldest HSM event that the control plane has not processed yet. */
MUST_CHECK int store_event_next(
    struct store *store, struct event_row *event, bool *found, struct error *err);
MUST_CHECK int store_event_remove(struct store *store, int64_t id, struct error *err);

/*
 * Types of scheduled task. A resource has at most one task of each type. Tasks run in order of
 * their due time, and then in insertion order. These values are stored in the database, so don't
 * renumber them.
 */
enum task_kind {
	TASK_CLUSTER_CREATED = 1,
	TASK_CLUSTER_INITIALIZED,
	TASK_CLUSTER_ACTIVATED,
	TASK_CLUSTER_DELETED,
	TASK_CLUSTER_BACKUP,   /* Creates the periodic backup. */
	TASK_CLUSTER_EXPIRY,   /* Deletes the backups whose retention period has ended. */
	TASK_CLUSTER_SYNC,     /* Synchronizes token keys between the cluster's HSMs. */
	TASK_CLUSTER_MODIFIED, /* Replaces the next HSM during a change of HSM type. */
	TASK_HSM_SNAPSHOT,
	TASK_HSM_ACTIVE,
	TASK_HSM_DELETED,
	TASK_HSM_REPLACED,
	TASK_BACKUP_READY,
	TASK_BACKUP_PURGED,
	TASK_KMS_KEY, /* Runs a KMS key's timed events, such as deletion and rotation. */
	/*
	 * The next two tasks do nothing, but mark a state for as long as they exist.
	 */
	TASK_KEY_STORE_READY,    /* A custom key store is CONNECTING or DISCONNECTING. */
	TASK_KMS_KEY_PROPAGATED, /* Requests miss a new KMS key (GUESS_KMS_CONSISTENCY). */
	TASK_KINDS
};
struct task_row {
	int64_t id, due; /* 'due' is a time from store_monotonic_now(). */
	enum task_kind kind;
	char resource_id[RESOURCE_ID_MAX + 1];
};
/* Schedules a task, replacing any existing task of the same type for the resource. */
MUST_CHECK int store_task_put(struct store *store, enum task_kind kind, const char *resource_id,
    int64_t due, struct error *err);
/*
 * Gets the earliest task that is due at or before the time 'by'. If the stored type is unknown,
 * task->kind is set to TASK_KINDS.
 */
MUST_CHECK int store_task_next(
    struct store *store, int64_t by, struct task_row *task, bool *found, struct error *err);
MUST_CHECK int store_task_get(struct store *store, enum task_kind kind, const char *resource_id,
    struct task_row *task, bool *found, struct error *err);
MUST_CHECK int store_task_remove(struct store *store, int64_t id, struct error *err);
/* Removes all scheduled tasks for a resource. */
MUST_CHECK int store_task_drop(struct store *store, const char *resource_id, struct error *err);

/*
 * Gets a resource policy as a JSON string that the caller must free. Sets *policy to NULL if the
 * resource has no policy.
 */
MUST_CHECK int store_policy_get(
    struct store *store, const char *resource_id, char **policy, struct error *err);
MUST_CHECK int store_policy_put(
    struct store *store, const char *resource_id, const char *policy, struct error *err);
MUST_CHECK int store_policy_remove(struct store *store, const char *resource_id, struct error *err);

/* Appends a JSON record to the API call log, and periodically deletes old records. */
MUST_CHECK int store_api_call_add(
    struct store *store, const char *region, const char *record, struct error *err);
/*
 * Sets *before to 0 if the API call log is complete. If old records were dropped to limit the log's
 * size, sets *before to the time of the oldest remaining record.
 */
MUST_CHECK int store_api_call_dropped(struct store *store, int64_t *before, struct error *err);
struct api_call_row {
	int64_t number, at;
	char region[REGION_MAX + 1];
	char *record; /* JSON string, which api_call_rows_free() frees */
};
/*
 * Lists up to 'most' API calls that follow the record number 'beyond'. If 'backwards' is true,
 * lists the preceding calls instead, newest first.
 */
MUST_CHECK int store_api_call_list(struct store *store, int64_t beyond, bool backwards, size_t most,
    struct api_call_row **rows, size_t *count, struct error *err);
void api_call_rows_free(struct api_call_row *rows, size_t count);

#endif
