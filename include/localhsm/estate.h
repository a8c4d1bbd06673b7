/*
 * An estate is a simulated AWS account, with its clusters, HSMs, and backups. This header declares
 * the CloudHSM control plane operations (cloudhsmv2, API version 2017-04-28), and the functions
 * that control the simulation.
 *
 * Call estate_open() to get a handle for us-east-1, estate_in_region() for other Regions, and
 * estate_close() when you are done. Unless its comment says otherwise, each function runs in its
 * own transaction. Use estate_bundle_begin() to make several calls atomic.
 *
 * There is no daemon. Instead, each transaction starts by running any background tasks that are
 * due, such as state transitions and daily backups. These tasks are scheduled on a simulated clock.
 *
 * When a control plane operation fails, it returns an ERR_API_* code. The error's text is the
 * message of the corresponding AWS exception.
 */
#ifndef LOCALHSM_ESTATE_H
#define LOCALHSM_ESTATE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/revision.h"
#include "base/time.h"

#include <stddef.h>
#include <stdint.h>

struct error;
struct file_owner;
struct ports;
struct store;
struct estate;

#define RESOURCE_ID_MAX 31 /* Maximum length of a resource ID, such as a cluster ID. */
#define REGION_MAX 31      /* Maximum length of a Region name. */

enum hsm_type { HSM_TYPE_HSM1_MEDIUM, HSM_TYPE_HSM2M_MEDIUM };
enum cluster_mode { CLUSTER_MODE_FIPS, CLUSTER_MODE_NON_FIPS };

enum cluster_state {
	CLUSTER_CREATE_IN_PROGRESS,
	CLUSTER_UNINITIALIZED,
	CLUSTER_INITIALIZE_IN_PROGRESS,
	CLUSTER_INITIALIZED,
	CLUSTER_ACTIVE,
	CLUSTER_UPDATE_IN_PROGRESS,
	CLUSTER_MODIFY_IN_PROGRESS,
	CLUSTER_ROLLBACK_IN_PROGRESS,
	CLUSTER_DELETE_IN_PROGRESS,
	CLUSTER_DELETED,
	CLUSTER_DEGRADED,
	CLUSTER_PENDING_ROLLBACK,
};
enum hsm_state {
	HSM_CREATE_IN_PROGRESS,
	HSM_ACTIVE,
	HSM_DEGRADED,
	HSM_DELETE_IN_PROGRESS,
	HSM_DELETED
};
enum backup_state {
	BACKUP_CREATE_IN_PROGRESS,
	BACKUP_READY,
	BACKUP_DELETED,
	BACKUP_PENDING_DELETION
};

const char *hsm_type_name(enum hsm_type type);         /* Returns a name such as "hsm1.medium". */
const char *cluster_mode_name(enum cluster_mode mode); /* Returns "FIPS" or "NON_FIPS". */
const char *cluster_state_name(enum cluster_state state); /* Returns a name such as "ACTIVE". */
/*
 * Returns true while a cluster is migrating to a new HSM type or rolling that migration back. In
 * these states, the cluster can have HSMs of both types, and it rejects most changes.
 */
bool cluster_state_is_migrating(enum cluster_state state);
const char *hsm_state_name(enum hsm_state state);
const char *backup_state_name(enum backup_state state);
bool hsm_type_from_name(const char *name, enum hsm_type *type);
bool cluster_mode_from_name(const char *name, enum cluster_mode *mode);

/*
 * Opens the estate that is stored in the directory 'home'. If 'create' is true, a missing estate is
 * created. 'ports' must remain valid until the estate is closed.
 *
 * Returns ERR_ESTATE_MISSING if the estate doesn't exist and 'create' is false. Other errors are
 * ERR_ESTATE_NEWER, ERR_ESTATE_ALTERED, ERR_ESTATE_DAMAGED, ERR_ESTATE_KEY, and ERR_ESTATE_WRITE.
 */
MUST_CHECK int estate_open(const char *home, bool create, const struct file_owner *owner,
    const struct ports *ports, struct estate **estate, struct error *err);
/*
 * Closes the estate. Pass the handle that estate_open() returned. Passing NULL, or another Region's
 * handle from estate_in_region(), has no effect.
 */
void estate_close(struct estate *estate);
/*
 * Checkpoints SQLite's write-ahead log into the database file, without closing the database. Must
 * be called outside a transaction.
 */
void estate_checkpoint(struct estate *estate);
/*
 * Runs any background tasks that are due, and then gets the current revision of the database. Call
 * this function before you read data that you want to cache. Returns the same errors as
 * estate_settle().
 */
MUST_CHECK int estate_revision(struct estate *estate, struct revision *revision, struct error *err);

/*
 * Describes a type of private data that another module can attach to an open estate.
 * estate_attachment() uses the address of this struct as the lookup key.
 */
struct attachment_type {
	size_t size;
	void (*done)(void *state); /* Destructor, called before the database is closed. */
};
/*
 * Returns a module's private data for this estate, or NULL if memory runs out. 'type' identifies
 * the data. It is allocated and zeroed on first use, and is shared by all Regions.
 */
void *estate_attachment(struct estate *estate, const struct attachment_type *type);

/*
 * Gets a handle for one Region of the estate. Each Region has its own clusters, backups, VPC, and
 * quotas. A handle always refers to the same Region, and is valid until the estate is closed.
 * Returns ERR_LAB if the Region is unknown.
 */
MUST_CHECK int estate_in_region(
    struct estate *estate, const char *region, struct estate **regional, struct error *err);
const char *estate_chosen_region(const struct estate *estate);
/*
 * Finds the Region of a cluster. Sets 'region' to "" if the cluster doesn't exist or was deleted.
 */
MUST_CHECK int estate_region_of(
    struct estate *estate, const char *cluster_id, char region[REGION_MAX + 1], struct error *err);
/* Like estate_region_of(), but finds the Region of a backup. */
MUST_CHECK int estate_region_of_backup(
    struct estate *estate, const char *id_or_arn, char region[REGION_MAX + 1], struct error *err);
/* Returns the supported Region at 'index', or NULL past the end. The first is "us-east-1". */
const char *estate_region_at(size_t index);
/*
 * Begins a bundle, which is an outer transaction that makes a series of calls atomic. The bundle
 * also covers changes that are made through HSM clients. Other processes can't write to the
 * database until the bundle ends.
 *
 * To end the bundle, pass a result code to estate_bundle_end(). If the code is 0, the changes are
 * committed. Otherwise, they are rolled back and the code is returned.
 */
MUST_CHECK int estate_bundle_begin(struct estate *estate, struct error *err);
/*
 * Like estate_bundle_begin(), but for a transaction that is expected to finish quickly. On a shared
 * PostgreSQL database, the transaction gets a shorter idle timeout. If this machine hangs during
 * the transaction, other users are blocked for seconds instead of minutes.
 */
MUST_CHECK int estate_bundle_begin_brief(struct estate *estate, struct error *err);
MUST_CHECK int estate_bundle_end(struct estate *estate, int rc, struct error *err);
/* Rolls back the transaction that estate_bundle_begin() started. */
void estate_bundle_undo(struct estate *estate);
/*
 * Turns off the simulated AWS delays for the rest of the transaction that estate_bundle_begin()
 * started. This lets the caller create a complete cluster in one step.
 */
void estate_skip_lag(struct estate *estate);

/*
 * Returns the estate's database handle, which client_new() requires. The caller must not close the
 * handle.
 */
struct store *estate_store(struct estate *estate);

/*
 * Returns the simulated time in microseconds since 1970. It is the system time plus an offset that
 * the user can set.
 */
int64_t estate_now(struct estate *estate);

/* The simulated clock can be set from 2000-01-01T00:00:00Z to 2999-12-31T23:59:59Z. */
#define ESTATE_CLOCK_MIN (INT64_C(946684800) * USEC_PER_SEC)
#define ESTATE_CLOCK_MAX (INT64_C(32503679999) * USEC_PER_SEC)
/*
 * Gets the simulated time and its offset from the system clock, both in microseconds. The offset is
 * negative if the simulated clock is behind.
 */
MUST_CHECK int estate_clock(
    struct estate *estate, int64_t *now, int64_t *offset, struct error *err);
/*
 * These functions set or advance the simulated clock, which then keeps running. Times are in
 * microseconds. Both functions return ERR_LAB if the new time is out of range.
 *
 * Background tasks that become due will run in the next transaction. Setting the clock back doesn't
 * undo tasks that have already run.
 */
MUST_CHECK int estate_clock_set(struct estate *estate, int64_t to, struct error *err);
MUST_CHECK int estate_clock_advance(struct estate *estate, int64_t by, struct error *err);
/* Resets the simulated clock to the system time. */
MUST_CHECK int estate_clock_reset(struct estate *estate, struct error *err);

/*
 * Runs any background tasks that are due, such as state transitions and daily backups. The call is
 * cheap if none are due.
 */
MUST_CHECK int estate_settle(struct estate *estate, struct error *err);
/*
 * Commits a transaction that adds a row and removes it again. Returns ERR_ESTATE_BUSY if another
 * writer still has the lock after 'wait_ms', and ERR_ESTATE_WRITE if writing fails.
 */
MUST_CHECK int estate_check_writable(struct estate *estate, int wait_ms, struct error *err);

/*
 * Maximum lengths of a tag key and a tag value, in characters. A UTF-8 character can take up to
 * four bytes.
 */
#define TAG_KEY_MAX 128
#define TAG_VALUE_MAX 256

struct tag {
	char key[4 * TAG_KEY_MAX + 1];
	char value[4 * TAG_VALUE_MAX + 1];
};

struct hsm_view {
	char hsm_id[RESOURCE_ID_MAX + 1], cluster_id[RESOURCE_ID_MAX + 1];
	char availability_zone[32], subnet_id[32], eni_id[32], eni_ip[16];
	char eni_ip_v6[40]; /* Empty unless the cluster is dual-stack. */
	enum hsm_type type;
	enum hsm_state state;
	char state_message[301];
};

struct cluster_view {
	char cluster_id[RESOURCE_ID_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	enum cluster_state state;
	char state_message[301];
	int64_t created; /* Creation time, in microseconds since 1970. */
	/* Deadline for rolling back a change of HSM type, or 0 if no rollback is possible. */
	int64_t rollback_expiration;
	unsigned retention_days;
	/* Empty unless the cluster was created from a backup. */
	char source_backup_id[RESOURCE_ID_MAX + 1];
	char security_group[32], vpc_id[32];
	bool dual_stack;
	struct subnet_view {
		char zone[32], subnet_id[32];
	} *subnets;
	size_t n_subnets;
	struct hsm_view *hsms;
	size_t n_hsms;
	struct tag *tags;
	size_t n_tags;
	/* The CSR and the certificates are in PEM format. Each is NULL until it is available. */
	char *csr, *hsm_certificate, *aws_hardware_certificate, *manufacturer_hardware_certificate,
	    *cluster_certificate;
};
void cluster_view_done(struct cluster_view *cluster);
void cluster_views_free(struct cluster_view *clusters, size_t count);

struct backup_view {
	char backup_id[RESOURCE_ID_MAX + 1], cluster_id[RESOURCE_ID_MAX + 1];
	char arn[160];
	enum backup_state state;
	int64_t created;
	enum hsm_type type;
	enum cluster_mode mode;
	bool never_expires;
	char source_backup[RESOURCE_ID_MAX + 1], source_cluster[RESOURCE_ID_MAX + 1],
	    source_region[32];
	/*
	 * The times at which the backup was copied and deleted. Each is 0 if that event hasn't
	 * happened.
	 */
	int64_t copied, deleted;
	struct tag *tags;
	size_t n_tags;
};
void backup_view_done(struct backup_view *backup);
void backup_views_free(struct backup_view *backups, size_t count);

/*
 * The fields of a CreateCluster request. Use NULL or 0 for omitted fields. estate_create_cluster()
 * validates the strings.
 */
struct create_cluster_request {
	const char *hsm_type;          /* Required. */
	const char *const *subnet_ids; /* Required. Must contain 1 to 10 subnet IDs. */
	size_t n_subnet_ids;
	const char *mode;
	const char *network_type;
	const char *source_backup_id; /* Backup ID or ARN. */
	const char *retention_type;   /* Must be "DAYS". */
	const char *retention_value;  /* Number of days to keep backups, from "7" to "379". */
	const struct tag *tags;
	size_t n_tags;
};
/* Implements CreateCluster. On success, the caller must free *cluster with cluster_view_done(). */
MUST_CHECK int estate_create_cluster(struct estate *estate,
    const struct create_cluster_request *request, struct cluster_view *cluster, struct error *err);

MUST_CHECK int estate_initialize_cluster(struct estate *estate, const char *cluster_id,
    const char *signed_certificate, const char *trust_anchor, enum cluster_state *state,
    char state_message[301], struct error *err);

struct describe_clusters_request {
	const char *const *cluster_ids, *const *vpc_ids, *const *states;
	size_t n_cluster_ids, n_vpc_ids, n_states;
	uint64_t max_results; /* Page size (at most 25), or 0 for the default. */
	const char *next_token;
};
/* Returns one page of clusters. The caller frees *next_token, which is NULL on the last page. */
MUST_CHECK int estate_describe_clusters(struct estate *estate,
    const struct describe_clusters_request *request, struct cluster_view **clusters, size_t *count,
    char **next_token, struct error *err);
/* Describes one cluster of this Region. On success, free *cluster with cluster_view_done(). */
MUST_CHECK int estate_describe_cluster(
    struct estate *estate, const char *cluster_id, struct cluster_view *cluster, struct error *err);

/* Callback for estate_each_cluster(). Returning an error stops the iteration. */
typedef int estate_visit_cluster_fn(
    void *context, const struct cluster_view *cluster, struct error *err);
/*
 * Calls 'visit' for each cluster in the Region, outside any transaction. Stops at the first error,
 * and returns it.
 */
MUST_CHECK int estate_each_cluster(
    struct estate *estate, estate_visit_cluster_fn *visit, void *context, struct error *err);

struct modify_cluster_request {
	const char *cluster_id; /* Required. */
	const char *hsm_type;
	/* The backup retention policy, as in struct create_cluster_request. */
	const char *retention_type, *retention_value;
};
/*
 * Implements ModifyCluster. Changing the HSM type starts an in-place migration, or rolls one back.
 * The call fails if the cluster already has the requested type.
 */
MUST_CHECK int estate_modify_cluster(struct estate *estate,
    const struct modify_cluster_request *request, struct cluster_view *cluster, struct error *err);
/*
 * Predicts whether changing the cluster's HSM type to hsm2m.medium would succeed now. If the change
 * would be rejected or rolled back, the reason is stored in 'refusal'. Otherwise, refusal->code is
 * ERR_OK. The cluster can be in any Region, and isn't modified.
 */
MUST_CHECK int estate_check_migration(
    struct estate *estate, const char *cluster_id, struct error *refusal, struct error *err);

/* Implements DeleteCluster. On success, the caller must free *cluster with cluster_view_done(). */
MUST_CHECK int estate_delete_cluster(
    struct estate *estate, const char *cluster_id, struct cluster_view *cluster, struct error *err);

MUST_CHECK int estate_create_hsm(struct estate *estate, const char *cluster_id,
    const char *availability_zone, const char *ip_address, struct hsm_view *hsm, struct error *err);
/* Implements DeleteHsm. Exactly one of 'hsm_id', 'eni_id', and 'eni_ip' must be set. */
MUST_CHECK int estate_delete_hsm(struct estate *estate, const char *cluster_id, const char *hsm_id,
    const char *eni_id, const char *eni_ip, char deleted[RESOURCE_ID_MAX + 1], struct error *err);

struct describe_backups_request {
	const char *const *backup_ids,
	    *const *source_backup_ids, *const *cluster_ids, *const *states, *const *never_expires;
	size_t n_backup_ids, n_source_backup_ids, n_cluster_ids, n_states, n_never_expires;
	/*
	 * Requests backups that other accounts have shared. The result is always empty, because
	 * only one account is simulated.
	 */
	bool shared;
	bool sort_ascending;
	uint64_t max_results; /* Page size (at most 50), or 0 for the default. */
	const char *next_token;
};
/*
 * Implements DescribeBackups. On success, the caller must free *backups with backup_views_free(),
 * and *next_token with free().
 */
MUST_CHECK int estate_describe_backups(struct estate *estate,
    const struct describe_backups_request *request, struct backup_view **backups, size_t *count,
    char **next_token, struct error *err);

/*
 * Gets the ID of a backup that has the cluster's current users and keys. AWS has no such operation.
 * A new backup is created, unless the cluster has no active HSM, in which case its newest backup is
 * current. Returns ERR_API_INVALID_REQUEST if the cluster hasn't been activated.
 */
MUST_CHECK int estate_back_up_now(struct estate *estate, const char *cluster_id,
    char backup_id[RESOURCE_ID_MAX + 1], struct error *err);

/*
 * The next four functions describe the affected backup in a struct backup_view, but omit its tags.
 * Free the struct with backup_view_done().
 */
MUST_CHECK int estate_delete_backup(
    struct estate *estate, const char *backup_id, struct backup_view *backup, struct error *err);
MUST_CHECK int estate_restore_backup(
    struct estate *estate, const char *backup_id, struct backup_view *backup, struct error *err);
MUST_CHECK int estate_modify_backup_attributes(struct estate *estate, const char *backup_id,
    bool never_expires, struct backup_view *backup, struct error *err);
/*
 * Copies a backup to another Region, and describes the new backup in *copy. If 'tags' is NULL, the
 * copy gets the tags of the source backup.
 */
MUST_CHECK int estate_copy_backup_to_region(struct estate *estate, const char *destination_region,
    const char *backup_id, const struct tag *tags, size_t n_tags, struct backup_view *copy,
    struct error *err);

/*
 * Finds the cluster that has, or is creating, an HSM with the given IP address. Searches all
 * Regions, and sets 'cluster_id' to "" if there is no match.
 */
MUST_CHECK int estate_cluster_at(struct estate *estate, const char *address,
    char cluster_id[RESOURCE_ID_MAX + 1], struct error *err);

/*
 * Lists the subnets that the user has added to the simulated Region. If the user hasn't added any,
 * lists all of the Region's subnets. The caller frees *subnets.
 */
MUST_CHECK int estate_subnets(
    struct estate *estate, struct subnet_view **subnets, size_t *count, struct error *err);

/* The resources that estate_complete() can list. */
enum estate_resource { ESTATE_CLUSTERS, ESTATE_HSMS, ESTATE_BACKUPS };
typedef void estate_id_fn(void *to, const char *id);
/*
 * Calls 'add' with the ID of each resource in all Regions, for shell completion. Permanently
 * deleted resources are skipped.
 */
MUST_CHECK int estate_complete(struct estate *estate, enum estate_resource resource,
    estate_id_fn *add, void *to, struct error *err);

/*
 * Changes a simulator setting. Returns ERR_LAB if the name or the value is invalid. The settings
 * and their values are:
 * - password-cost: standard or fast
 * - lag: short, none, or realistic. Changing 'short' to 'none' finishes the pending operations.
 * - logs: full or changes
 * - sdk3-dialect: early or late
 * - strict: off or on
 * - quota-clusters: number of clusters per Region
 * - quota-hsms: number of HSMs per Region
 * - quota-hsms-per-cluster: number of HSMs per cluster
 */
MUST_CHECK int estate_set(
    struct estate *estate, const char *name, const char *value, struct error *err);
/*
 * Returns true if the 'strict' setting is on. If 'estate' is NULL or has no readable setting,
 * returns true only under 'run --strict' or a drill. Works both inside and outside a transaction.
 */
bool estate_is_strict(struct estate *estate);

/* The quotas of one Region, and their current usage. */
struct estate_quotas {
	uint64_t clusters, clusters_used;
	uint64_t hsms, hsms_used;
	uint64_t hsms_per_cluster;
};
MUST_CHECK int estate_quotas(
    struct estate *estate, struct estate_quotas *quotas, struct error *err);

/*
 * The next three functions check whether an operation would succeed, without performing it.
 * 'localhsm plan' uses them to plan a migration. They run in the caller's transaction, and return
 * ERR_API_INVALID_REQUEST if the operation would be rejected.
 */

/*
 * Checks that a backup of an HSM could be restored to a cluster of the given type and mode.
 * 'partition' identifies the HSM's users and keys in the database.
 */
MUST_CHECK int estate_check_restore(struct estate *estate, int64_t partition, enum hsm_type type,
    enum cluster_mode mode, struct error *err);
/*
 * Every Region has three predefined subnets with fixed IDs, each in a different Availability Zone.
 */
#define STANDARD_SUBNETS 3
void estate_standard_subnet_id(const struct estate *estate, unsigned index, char id[32]);

/*
 * Creates a root CA and signs the cluster's CSR with it, as an operator would with openssl. Appends
 * both certificates to the caller's buffers in PEM format.
 */
MUST_CHECK int estate_sign_csr(struct estate *estate, const char *csr, struct bytes *ca_certificate,
    struct bytes *cluster_certificate, struct error *err);
/*
 * Returns true if 'pem' consists of a single CA certificate, and that certificate was created by
 * estate_sign_csr().
 */
bool estate_is_lab_ca(const char *pem);
/* Sets *is_used if 'pem' is the trust anchor of an existing cluster in any Region. */
MUST_CHECK int estate_uses_ca(
    struct estate *estate, const char *pem, bool *is_used, struct error *err);
/*
 * Appends the CA certificate that a cluster was initialized with. Clients store this certificate as
 * customerCA.crt.
 */
MUST_CHECK int estate_trust_anchor(
    struct estate *estate, const char *cluster_id, struct bytes *pem, struct error *err);

/*
 * Gets how long a multi-Region KMS key stays in the Creating or Updating state, in microseconds.
 * Must be called inside a transaction.
 */
MUST_CHECK int estate_kms_lag(struct estate *estate, int64_t *duration, struct error *err);
/* Works like estate_kms_lag(), but gets the duration of an on-demand key rotation. */
MUST_CHECK int estate_kms_rotation_lag(struct estate *estate, int64_t *duration, struct error *err);

struct cluster_key_store {
	/* ID of the KMS custom key store, or "" if the cluster has none. */
	char id[RESOURCE_ID_MAX + 1];
	bool is_connected;
};
/*
 * Finds the KMS custom key store that is backed by the given cluster. The cluster must be in the
 * current Region.
 */
MUST_CHECK int estate_find_key_store(struct estate *estate, const char *cluster_id,
    struct cluster_key_store *found, struct error *err);

/*
 * Gets the simulated time that creating or deleting a CloudHSM Classic HSM takes, in microseconds.
 * Also records the operation in the journal, so it must be called inside a write transaction.
 */
MUST_CHECK int estate_classic_lag(
    struct estate *estate, bool is_deletion, int64_t *duration, struct error *err);

/* The 'sdk3-dialect' setting, which selects the version of the Client SDK 3 tools to imitate. */
enum sdk3_dialect { SDK3_EARLY, SDK3_LATE };
MUST_CHECK int estate_sdk3_dialect(
    struct estate *estate, enum sdk3_dialect *dialect, struct error *err);

/* A setting that the user has changed from its default with 'localhsm set'. */
struct changed_setting {
	const char *name;
	char value[32], default_value[32];
};
/*
 * Lists the settings that differ from their defaults. Must be called inside a transaction. The
 * caller frees *list, even on failure.
 */
MUST_CHECK int estate_changed_settings(
    struct estate *estate, struct changed_setting **list, size_t *count, struct error *err);

#endif
