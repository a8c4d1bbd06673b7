/* What the files of the estate share. Outside it, only twins and rehearsals may use this. */
#ifndef LOCALHSM_ESTATE_PRIVATE_H
#define LOCALHSM_ESTATE_PRIVATE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/secret.h"
#include "base/time.h"
#include "localhsm/estate.h"
#include "localhsm/lack.h"
#include "localhsm/hsm-rules.h"
#include "localhsm/quota.h"
#include "store/rows/estate.h"
#include "store/store.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct error;
struct snapshot_contents;
struct partition;
struct source;

#define RETENTION_DAYS_MIN 7
#define RETENTION_DAYS_MAX 379
#define RETENTION_DAYS_DEFAULT 90

/* It decides what a backup holds if the HSMs of the cluster disagree. */
enum backup_scope {
	BACKUP_OF_CLUSTER,
	BACKUP_FOR_NEW_HSM, /* known to be a copy of one HSM on AWS */
	BACKUP_OF_HSM,      /* exactly that HSM, in either mode */
};

/* A partition that was frozen in a backup, as long as it is known that nobody has changed it. */
struct frozen {
	int64_t partition, copy;
	int64_t source; /* the HSM that was copied, or with which the merge began */
	enum backup_scope scope;
};

struct estate {
	struct store *store;
	char region[REGION_MAX + 1];
	struct estate *whole; /* itself, or the one that estate_in_region made it from */
	struct estate *next;  /* the handle of another region; the list begins at whole */
	/* Of the whole only: */
	bool skips_lag;
	/* As the last transaction found it: see estate_journal_look. */
	enum journal_state { JOURNAL_UNKNOWN, JOURNAL_OFF, JOURNAL_ON } journal;
	bool logs_only_changes; /* the same */
	int64_t settles_by;     /* the time at which what fell due is being carried out */
	struct frozen frozen;
	struct copy_logger copy_logger; /* zeros if there is none */
	struct attachment *attachments;
};

/* estate.c */

/* Commits when rc is 0, else rolls back; answers what came of it. */
MUST_CHECK int estate_finish(struct estate *estate, int rc, struct error *err);

/*
 * journal/note.c: estate_finish for an operation of the control plane, which the journal notes if
 * it is on. Stored by these numbers: new ones go to the end.
 */
enum change {
	CHANGE_CREATE_CLUSTER,
	CHANGE_INITIALIZE_CLUSTER,
	CHANGE_MODIFY_CLUSTER,
	CHANGE_DELETE_CLUSTER,
	CHANGE_CREATE_HSM,
	CHANGE_DELETE_HSM,
	CHANGE_DELETE_BACKUP,
	CHANGE_RESTORE_BACKUP,
	CHANGE_MODIFY_BACKUP_ATTRIBUTES,
	CHANGE_COPY_BACKUP_TO_REGION,
	CHANGE_TAG_RESOURCE,
	CHANGE_UNTAG_RESOURCE,
	CHANGE_PUT_RESOURCE_POLICY,
	CHANGE_DELETE_RESOURCE_POLICY,
	CHANGE_CALL,          /* of KMS or Classic; the name is "<operation> <resource>" */
	CHANGE_CLASSIC_SETUP, /* these two only take time: the call is noted, too */
	CHANGE_CLASSIC_DELETION,
	CHANGE_TWIN,
	CHANGES
};
struct change_note {
	enum change change;
	const char *cluster_id; /* NULL: it is about no cluster */
	const char *name;       /* the id of what was changed */
	size_t hsms;            /* that change their type, or come with a twin */
};
/* Only the note, within a transaction. */
MUST_CHECK int estate_note_change(
    struct estate *estate, const struct change_note *note, struct error *err);
MUST_CHECK int estate_finish_change(
    struct estate *estate, int rc, const struct change_note *note, struct error *err);

/*
 * journal.c: reads in a transaction whether the journal is on. Settling calls it whenever the
 * estate has changed.
 */
void estate_journal_look(struct estate *estate);
extern const char journal_setting[], journal_before_setting[];

/* logs.c: in the transaction that sets logs to full, before it does. */
MUST_CHECK int estate_end_log_gap(struct estate *estate, struct error *err);

/* setting.c */

MUST_CHECK int estate_setting_number(
    struct estate *estate, const char *name, uint64_t *value, struct error *err);
/* A setting that is true or false. */
MUST_CHECK int estate_setting_flag(
    struct estate *estate, const char *name, bool otherwise, bool *value, struct error *err);

/* lag.c */

enum lag {
	LAG_CLUSTER_CREATE,
	LAG_CLUSTER_INITIALIZE,
	LAG_CLUSTER_ACTIVATE,
	LAG_CLUSTER_DELETE,
	LAG_HSM_CREATE,
	LAG_HSM_SNAPSHOT, /* since the HSM was asked for */
	LAG_HSM_DELETE,
	LAG_BACKUP,
	LAG_HSM_MODIFY,
	LAG_CLASSIC_SETUP,
	LAG_KMS_TRANSITION,
};
/* Microseconds: on the real service, and as the setting says. */
int64_t estate_lag_realistic(enum lag lag);
MUST_CHECK int estate_lag(struct estate *estate, enum lag lag, int64_t *lasts, struct error *err);
/* Puts a task that is due when that time has passed. */
MUST_CHECK int estate_after(struct estate *estate, enum lag lag, enum task_kind kind,
    const char *resource_id, struct error *err);

/* task.c: store_settling's */

MUST_CHECK int estate_settle_all(void *context, struct error *err);
int64_t estate_next_due(void *context);

/*
 * The tasks, each in the file of what it is about. They run inside a transaction, as of the time at
 * which they fell due; a resource that has gone, or is in another state by now, is left alone.
 */
MUST_CHECK int estate_cluster_created(
    struct estate *estate, const char *cluster_id, struct error *err);
MUST_CHECK int estate_cluster_initialized(
    struct estate *estate, const char *cluster_id, struct error *err);
MUST_CHECK int estate_cluster_activated(
    struct estate *estate, const char *cluster_id, struct error *err);
MUST_CHECK int estate_cluster_deleted(
    struct estate *estate, const char *cluster_id, struct error *err);
MUST_CHECK int estate_cluster_backup(
    struct estate *estate, const char *cluster_id, struct error *err);
MUST_CHECK int estate_cluster_expiry(
    struct estate *estate, const char *cluster_id, struct error *err);
MUST_CHECK int estate_cluster_sync(
    struct estate *estate, const char *cluster_id, struct error *err);
MUST_CHECK int estate_kms_key_due(
    struct estate *estate, const char *resource_id, struct error *err);
MUST_CHECK int estate_cluster_modified(
    struct estate *estate, const char *cluster_id, struct error *err);
MUST_CHECK int estate_hsm_snapshot(struct estate *estate, const char *hsm_id, struct error *err);
MUST_CHECK int estate_hsm_active(struct estate *estate, const char *hsm_id, struct error *err);
MUST_CHECK int estate_hsm_deleted(struct estate *estate, const char *hsm_id, struct error *err);
MUST_CHECK int estate_hsm_replaced(struct estate *estate, const char *hsm_id, struct error *err);
MUST_CHECK int estate_backup_ready(struct estate *estate, const char *backup_id, struct error *err);
MUST_CHECK int estate_backup_purged(
    struct estate *estate, const char *backup_id, struct error *err);

/* snapshot/snapshot.c: writes a key and an image of the store as a snapshot. */
MUST_CHECK int snapshot_write(const char *path, bool replace, const struct file_owner *owner,
    const struct secret *key, const struct source *image, struct error *err);

/* snapshot/inspect.c: removes the copies of snapshots that killed processes left in home. */
void snapshot_remove_abandoned(const char *home);

/* snapshot/check.c: reads everything, and counts it. */
MUST_CHECK int estate_check(
    struct store *store, struct snapshot_contents *contents, struct error *err);

/* cluster/subnet.c */

/* The prefix length in the range of a subnet that a user has named: any address may be in it. */
#define SUBNET_RANGE_UNKNOWN 0
/* zone is below STANDARD_SUBNETS. */
struct subnet_row estate_standard_subnet(const char *region, unsigned zone);
/* Stores the standard subnets that the chosen region lacks. Inside a write transaction. */
MUST_CHECK int estate_network_make(struct estate *estate, struct error *err);
/* Stores a subnet unless it is there. ERR_LAB if it is in another zone. In a write transaction. */
MUST_CHECK int estate_place_subnet(
    struct estate *estate, const char *subnet_id, const char *zone, struct error *err);
/*
 * Checks the subnets of a new cluster, which are distinct, and stores each new id in the first zone
 * that the others leave free. Gives the cluster its VPC and security group. Inside a write
 * transaction. ERR_API_NOT_FOUND, ERR_API_INVALID_REQUEST.
 */
MUST_CHECK int estate_take_subnets(struct estate *estate, const char *const *ids, size_t count,
    struct cluster_row *cluster, struct error *err);

/* cluster/declared.c: gives a new cluster in that subnet the VPC and the group that it lacks */
MUST_CHECK int estate_complete_network(
    struct estate *estate, const char *subnet_id, struct cluster_row *row, struct error *err);

/* cluster/network.c: the VPC and its addresses */

bool estate_is_region(const char *region);
MUST_CHECK int estate_check_region(const char *region, struct error *err); /* ERR_LAB */
/* A zone is its region and a letter: "us-east-1a". */
bool estate_is_zone_of(const char *zone, const char *region);
/* "vpc-00000000000000001" of us-east-1 */
void estate_vpc_id(const char *region, char vpc_id[32]);
/*
 * The address of a new HSM in subnet: wanted, which must be free and lie in it, or (NULL) the
 * lowest that is free.
 */
MUST_CHECK int estate_pick_address(struct estate *estate, const struct subnet_row *subnet,
    const char *wanted, char ip[16], struct error *err);

/* ids.c */

/* prefix and 11 characters, such as "cluster-igklspoyj5v". */
MUST_CHECK int estate_new_id(
    struct estate *estate, const char *prefix, char id[RESOURCE_ID_MAX + 1], struct error *err);
/* prefix and 17 hexadecimal digits, such as "eni-0d58c7b3a1f20e964". */
MUST_CHECK int estate_new_ec2_id(
    struct estate *estate, const char *prefix, char id[32], struct error *err);
MUST_CHECK int estate_random(struct estate *estate, void *data, size_t len, struct error *err);

/* shape.c: what the API's model says of the strings of a request */

enum shape {
	SHAPE_CLUSTER_ID,
	SHAPE_HSM_ID,
	SHAPE_BACKUP_ID,
	SHAPE_REGION,
	SHAPE_BACKUP_ARN,
	SHAPE_ENI_ID,
	SHAPE_SUBNET_ID,
	SHAPE_ZONE,
	SHAPE_IP_ADDRESS,
	SHAPE_HSM_TYPE,
	SHAPE_CERTIFICATE,
	SHAPE_MODE,
	SHAPE_NETWORK_TYPE,
	SHAPE_RETENTION_TYPE,
	SHAPE_RETENTION_VALUE,
	SHAPE_CLUSTER_STATE,
	SHAPE_BACKUP_STATE,
	SHAPE_BOOLEAN,
	SHAPE_TAG_KEY,
	SHAPE_TAG_VALUE,
	SHAPE_NEXT_TOKEN,
	SHAPE_RESOURCE_ID,
	SHAPE_RESOURCE_ARN,
	SHAPE_RESOURCE_POLICY,
};

/* member is the request's, in the model's spelling: "clusterId". ERR_API_INVALID_REQUEST. */
MUST_CHECK int shape_check(
    enum shape shape, const char *member, const char *value, struct error *err);
MUST_CHECK int shape_check_list(enum shape shape, const char *member, const char *const *values,
    size_t count, struct error *err);
/* value ≤ max, for max_results; 0 stands for not given. */
MUST_CHECK int shape_check_max(const char *member, uint64_t value, uint64_t max, struct error *err);
/* A list of 1 to max elements. */
MUST_CHECK int shape_check_count(const char *member, size_t count, size_t max, struct error *err);

/* view.c: rows as they are shown */

/* Moves what it needs out of row. Inside a transaction; the view is the caller's. */
MUST_CHECK int estate_view_cluster(
    struct estate *estate, struct cluster_row *row, struct cluster_view *view, struct error *err);
MUST_CHECK int estate_view_hsm(struct estate *estate, const struct hsm_row *row,
    const struct cluster_row *cluster, struct hsm_view *view, struct error *err);

/* cluster/state.c */

/* Whether its HSMs serve clients, and whether nothing but that goes on. */
bool estate_is_serving(const struct cluster_row *cluster);
bool estate_is_settled(const struct cluster_row *cluster);
/* ERR_API_INVALID_REQUEST, with the state that stands in the way. */
int estate_refuse_state(const struct cluster_row *cluster, struct error *err);
MUST_CHECK int estate_move_cluster(struct estate *estate, const char *cluster_id,
    enum cluster_state from, enum cluster_state to, bool *moved, struct error *err);
/* Periodic backups, and the synchronisation of token keys. */
#define BACKUP_PERIOD USEC_PER_DAY
#define ROLLBACK_WINDOW USEC_PER_DAY /* of a migration in place */
#define SYNC_PERIOD (300 * USEC_PER_SEC)
MUST_CHECK int estate_begin_routine(
    struct estate *estate, const char *cluster_id, struct error *err);

/* cluster/cluster.c */

/* ERR_API_NOT_FOUND for a cluster that is not there or was deleted. row is done on failure. */
MUST_CHECK int estate_find_cluster(
    struct estate *estate, const char *cluster_id, struct cluster_row *row, struct error *err);

/* cluster/create.c */

/* What a retention policy says, to *days, which stays as it is where none is given. */
MUST_CHECK int estate_check_retention(
    const char *retention_type, const char *retention_value, unsigned *days, struct error *err);

/* hsm/state.c */

/* A cluster that was never claimed and was not made from a backup: its first HSM makes a key. */
bool estate_wants_identity(const struct cluster_row *cluster);
/* Whether an HSM to come is filled from what the cluster holds. */
bool estate_holds_data(const struct cluster_row *cluster);
/* The first that serves, of those with no faults if there are such; hsm may be NULL. */
MUST_CHECK int estate_find_active_hsm(struct estate *estate, const char *cluster_id,
    struct hsm_row *hsm, bool *found, struct error *err);
/* Makes the partition of a new HSM. ERR_API_INVALID_REQUEST when there is nothing to fill it from.
 */
MUST_CHECK int estate_fill(struct estate *estate, const struct cluster_row *cluster,
    enum hsm_type type, const char *hsm_id, int64_t *partition, struct error *err);
/* Removes an HSM that nothing takes the place of, with what it holds and what would fall due. */
MUST_CHECK int estate_lose_hsm(struct estate *estate, struct cluster_row *cluster,
    const struct hsm_row *hsm, struct error *err);

/* hsm/sync.c */
MUST_CHECK int estate_synchronise_pair(
    struct estate *estate, const struct hsm_row *from, const struct hsm_row *to, struct error *err);
MUST_CHECK int estate_synchronise(struct estate *estate, const char *cluster_id, struct error *err);

/* hsm/health.c */

/* DEGRADED or ACTIVE again, by how its HSMs are. */
MUST_CHECK int estate_watch_health(
    struct estate *estate, struct cluster_row *cluster, struct error *err);
/* Records that a client has connected just now, which a migration in place requires. */
MUST_CHECK int estate_record_client(
    struct estate *estate, const struct cluster_row *cluster, struct error *err);
/*
 * Another HSM in the place of old, at its address: with what the backup holds, or (NULL) with what
 * estate_fill finds; none where that finds nothing.
 */
MUST_CHECK int estate_swap_hsm(struct estate *estate, struct cluster_row *cluster,
    const struct hsm_row *old, enum hsm_type type, const struct backup_row *from,
    struct error *err);

/* cluster/migrate.c */

/* Whether the HSM takes but few changes from now on. */
MUST_CHECK int estate_limit_writes(
    struct estate *estate, const struct hsm_row *hsm, bool limited, struct error *err);
/* Why a migration that began at that monotonic time is reverted; *message is NULL if it is not. */
MUST_CHECK int estate_find_obstacle(struct estate *estate, const char *cluster_id, int64_t began,
    const char **message, struct error *err);
/* Both begin what TASK_CLUSTER_MODIFIED goes on with. ERR_API_INVALID_REQUEST. */

MUST_CHECK int estate_begin_migration(
    struct estate *estate, struct cluster_row *cluster, struct error *err);
MUST_CHECK int estate_begin_rollback(
    struct estate *estate, struct cluster_row *cluster, struct error *err);

/* backup/restore.c: making a cluster from a backup */

/* Marks a backup of a twin, or a copy of one: what it holds is a guess. */
MUST_CHECK int estate_presume_backup(
    struct estate *estate, const char *backup_id, struct error *err);
MUST_CHECK int estate_backup_is_presumed(
    struct estate *estate, const char *backup_id, bool *is_presumed, struct error *err);
/* Whether an HSM of that type and mode could hold what the partition does: no 3DES keys, where
 * there are none. */
MUST_CHECK int estate_fits(struct estate *estate, int64_t partition, enum hsm_type type,
    enum cluster_mode mode, bool *fits, struct error *err);
/* Checks that cluster (type, mode filled) may be made from the backup; gives it its inheritance. */
MUST_CHECK int estate_restore_cluster(
    struct estate *estate, const char *id_or_arn, struct cluster_row *cluster, struct error *err);

/* A clone has the lineage, the key and the certificates of the cluster that it descends from. */
MUST_CHECK int estate_inherit(
    const struct cluster_row *source, struct cluster_row *cluster, struct error *err);

/* The HSM has wiped itself, and waits to be replaced. Inside a write transaction. */
MUST_CHECK int estate_hsm_tampered(struct estate *estate, const char *hsm_id, struct error *err);

/*
 * backup/gather.c: a copy of what the HSMs of the cluster hold together, partition among them, in
 * estate->frozen; in strict mode, of one of them. The copy of a partition that none of them has yet
 * is just that.
 */
MUST_CHECK int estate_freeze(struct estate *estate, const struct cluster_row *cluster,
    int64_t partition, enum backup_scope scope, int64_t *copy, struct error *err);
/* Appends the names of the users whom that copy would not hold as some HSM has them. Only reads. */
MUST_CHECK int estate_find_left_out(struct estate *estate, const struct cluster_row *cluster,
    int64_t partition, struct bytes *names, struct error *err);

/* backup/backup.c */

/*
 * Freezes a copy of the partition; *backup, which may be NULL, tells which. Its state is the
 * setting lag's; what it holds is there at once.
 */
MUST_CHECK int estate_take_backup(struct estate *estate, const struct cluster_row *cluster,
    int64_t partition, enum backup_scope scope, struct backup_row *backup, struct error *err);
/* Makes the partition of a new HSM of the cluster from the backup, and begins its audit log. */
MUST_CHECK int estate_restore_hsm(struct estate *estate, const struct cluster_row *cluster,
    const struct backup_row *backup, enum hsm_type type, const char *hsm_id, int64_t *partition,
    struct error *err);
/* The newest backup that a new HSM of the cluster can be filled from. */
MUST_CHECK int estate_latest_backup(struct estate *estate, const struct cluster_row *cluster,
    struct backup_row *backup, struct error *err);

/* The same of one of its HSMs, where there is one that serves. */
MUST_CHECK int estate_back_up(struct estate *estate, const char *cluster_id, struct error *err);
/* Makes it DELETED, and forgets what it held. Writes the row. */
MUST_CHECK int estate_purge_backup(
    struct estate *estate, struct backup_row *row, struct error *err);

/* backup/list.c: except for its tags, which are none */
MUST_CHECK int estate_view_backup(struct estate *estate, const struct backup_row *row,
    struct backup_view *view, struct error *err);

/* backup/change.c: ERR_API_NOT_FOUND for one that is not of the chosen region, or gone */
MUST_CHECK int estate_find_backup(
    struct estate *estate, const char *id_or_arn, struct backup_row *row, struct error *err);

/* backup/retention.c: behind a new backup */
MUST_CHECK int estate_expect_expiry(
    struct estate *estate, const char *cluster_id, struct error *err);

/* tag.c: ERR_API_TAG, or as of shape_check */
MUST_CHECK int estate_check_tags(const struct tag *tags, size_t n_tags, struct error *err);
/* For a resource that is new, and has room for them. */
MUST_CHECK int estate_put_tags(struct estate *estate, const char *resource_id,
    const struct tag *tags, size_t count, struct error *err);

/* backup/policy-check.c: ERR_API_INVALID_REQUEST for a text that is no policy of the backup */
MUST_CHECK int estate_check_policy(const char *policy, const char *arn, struct error *err);

/* cluster/ca.c */

/* What the first HSM of a cluster makes: the cluster's key, its CSR, and who vouches for them. */
struct hsm_identity {
	struct secret key;
	struct bytes csr, hsm_certificate, aws_hardware_certificate,
	    manufacturer_hardware_certificate;
};
#define HSM_IDENTITY_INIT                                                                          \
	{                                                                                          \
		SECRET_INIT, BYTES_INIT, BYTES_INIT, BYTES_INIT, BYTES_INIT                        \
	}
/* Takes a while: call it outside a transaction. */
MUST_CHECK int hsm_identity_make(struct estate *estate, enum cluster_mode mode,
    struct hsm_identity *identity, struct error *err);
void hsm_identity_done(struct hsm_identity *identity);
/* Hands the identity over to the cluster's row, the key sealed. */
MUST_CHECK int hsm_identity_give(struct estate *estate, struct hsm_identity *identity,
    struct cluster_row *row, struct error *err);
/* Takes it away again, when the cluster's only HSM goes before it was initialised. */
void hsm_identity_drop(struct cluster_row *row);

/* paging.c: filters and paging */

/* Where a page starts: behind this item. id "" is the beginning. */
struct page_mark {
	int64_t created;
	char id[RESOURCE_ID_MAX + 1];
};
/* token may be NULL. ERR_API_INVALID_REQUEST for one that is none of ours. */
MUST_CHECK int page_mark_read(const char *token, struct page_mark *mark, struct error *err);
MUST_CHECK int page_mark_write(int64_t created, const char *id, char **token, struct error *err);
/*
 * Whether the page has begun at an item, the items being given in order, until it answers true.
 * The item of the mark itself may have gone.
 */
bool page_mark_passed(struct page_mark *mark, int64_t created, const char *id, bool ascending);

#endif
