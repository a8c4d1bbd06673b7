/*
 * Reads an inventory of real CloudHSM clusters. An inventory is a directory of output from
 * cloudhsm-cli and the AWS CLI, saved by scripts/collect or by hand. In identifiers, an inventory
 * is called "lists".
 *
 * Initialize a struct saved_inventory with SAVED_INVENTORY_INIT, fill it with
 * saved_inventory_read(), and free it with saved_inventory_done(). Malformed or missing input is
 * not an error. Instead, the reader records each problem as a note. A problem that makes the
 * inventory incomplete is called a gap.
 *
 * The result can be checked for problems, or used to build a twin.
 */
#ifndef LOCALHSM_LAB_INVENTORY_READER_H
#define LOCALHSM_LAB_INVENTORY_READER_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pool.h"
#include "lab/key.h"
#include "localhsm/api-kms.h"
#include "localhsm/estate.h"
#include "localhsm/key.h"
#include "localhsm/mtls.h"
#include "localhsm/quorum.h"
#include "localhsm/user.h"

#include <stddef.h>
#include <stdint.h>

struct cluster_choice;
struct error;
struct json;
struct secret;

struct listed_user {
	char name[USERNAME_MAX + 1];
	enum user_role role; /* Either ROLE_ADMIN or ROLE_CRYPTO_USER. */
	/*
	 * The user's numeric ID, and the user's highest failed-login count on any HSM. Only Client
	 * SDK 3 tools report these values, so both are 0 for other clients.
	 */
	unsigned id, failures;
	unsigned fewest_failures; /* Lowest failed-login count on any HSM. */
	uint64_t servers; /* Bit mask of the HSMs on which cloudhsm_mgmt_util listed the user. */
	bool is_locked;
	bool lock_differs;    /* True if the user is locked on only some of the HSMs. */
	bool is_inconsistent; /* True if the user's settings differ between HSMs. */
	bool is_partial;      /* True if the user is missing from some HSMs. */
	bool mfa_differs, quorum_differs;
	/*
	 * True if the inventory doesn't show the user's role, lock state, or signing key
	 * registration. localhsm then assumes the missing value.
	 */
	bool is_presumed;
	bool is_unlisted; /* True if the inventory has no complete list of this user's keys. */
	/*
	 * True if the user registered a signing key for MFA or for quorum approval, respectively.
	 */
	bool mfa, quorum;
	/*
	 * A twin uses dummy keys in place of the users' signing keys. This number selects the
	 * user's dummy key, starting at 1. It is 0 if the user has no signing key.
	 */
	size_t material;
	/*
	 * The user's password, which this struct doesn't own. It is NULL until
	 * twin_assign_passwords() sets it.
	 */
	const struct secret *password;
};

/*
 * A key as it was parsed from an inventory. To compare keys, first convert them with
 * listed_key_record().
 */
struct listed_key {
	/*
	 * The key's attributes on the real cluster. The owner is "" if it is unknown. This field
	 * must be first, because compare_references() reads the start of the struct.
	 */
	struct key_view view;
	/* Bit mask of the attributes that the inventory omits. Default values are used for them. */
	uint64_t absent;
	/* False for output from clients before version 5.14, which omit key quorum values. */
	bool has_quorum_values;
	bool is_inconsistent; /* True if the key differs between HSMs. */
	bool is_partial;      /* True if the key is missing from some HSMs. */
	/* True if the inventory's key lists contradict each other about this key. */
	bool has_conflict;
	/* True if the key is left out of the twin. */
	bool is_omitted;
	/*
	 * Fingerprint of the dummy key that represents this key in the cluster's twin. It is all
	 * zeros until the dummy key is stored.
	 */
	unsigned char fingerprint[KEY_FINGERPRINT_LEN];
	/* The remaining fields are temporary, and aren't saved in the database. */
	/*
	 * A twin uses dummy key material. This number, which starts at 1, selects the dummy
	 * material for this key. All copies of a key have the same number, as do both keys of a key
	 * pair.
	 */
	size_t material;
	/*
	 * The reason why the key can't be added to the cluster's twin, or NULL if it can be added.
	 */
	const char *refusal;
	/* True if the saved output wrapped the EC point in a DER OCTET STRING. */
	bool has_der_point;
};
/* Converts a parsed key to a key record. The record's strings are allocated from 'pool'. */
void listed_key_record(struct pool *pool, const struct listed_key *key, struct key_record *record);

/* A KMS custom key store that is backed by a cluster. */
struct listed_key_store {
	char id[64], name[KMS_STORE_NAME_SIZE];
	char state[32]; /* Connection state, such as "CONNECTED". Empty if unknown. */
	char error[48]; /* Error code of a failed connection, such as "USER_LOCKED_OUT". */
};

/* A KMS custom key store that refers to a cluster that isn't in the saved inventory. */
struct unmatched_key_store {
	char id[64], cluster_id[RESOURCE_ID_MAX + 1];
	/* True if the saved inventory proves that the cluster no longer exists. */
	bool is_orphaned;
};

/*
 * Flags for the properties of a real cluster. A flag is set if the inventory shows the property.
 * Otherwise, localhsm assumes a default value.
 */
enum shown_fact {
	SHOWN_TYPE = 1U << 0,
	SHOWN_MODE = 1U << 1,
	SHOWN_REGION = 1U << 2,
	SHOWN_HSMS = 1U << 3, /* The number of HSMs is known. */
	SHOWN_SUBNETS = 1U << 4,
	SHOWN_SECURITY_GROUP = 1U << 5,
	SHOWN_RETENTION = 1U << 6,
	SHOWN_TAGS = 1U << 7,
	SHOWN_USERS = 1U << 8,
	/* The number of required approvals is known for every supported quorum service. */
	SHOWN_QUORUM = 1U << 9,
	SHOWN_ANCHORS = 1U << 10,
	SHOWN_MTLS = 1U << 11,
	SHOWN_KEY_STORES = 1U << 12,
	/*
	 * It is known which clusters are clones of this cluster. The flag isn't set if localhsm
	 * only inferred a clone relationship from matching keys.
	 */
	SHOWN_CLONES = 1U << 13,
	SHOWN_NETWORK_TYPE = 1U << 14,
};

struct listed_hsm {
	char hsm_id[RESOURCE_ID_MAX + 1];
	char zone[32], eni_id[32], ip[16];
	/* State of the real HSM. In a twin, every HSM is ACTIVE. */
	enum hsm_state state;
	const char *state_message; /* The HSM's StateMessage, or NULL if it has none. */
};

struct listed_backup {
	char backup_id[RESOURCE_ID_MAX + 1];
	int64_t created; /* Creation time in microseconds since 1970. */
	int64_t paused;  /* The time since then that a simulated backup spent in snapshots. */
	bool never_expires;
	bool is_copy;                /* True if the backup was copied from another Region. */
	char region[REGION_MAX + 1]; /* The backup's Region, or "" if unknown. */
	/* The origin of a copy, and the time when it was copied. Only an inventory sets these
	 * fields. */
	char source_region[REGION_MAX + 1], source_backup[RESOURCE_ID_MAX + 1];
	int64_t copied;
	struct tag *tags;
	size_t n_tags;
};

struct listed_anchor {
	const char *certificate; /* The CA certificate in PEM format. */
	unsigned reference;   /* The certificate reference, which is unique within the cluster. */
	bool is_inconsistent; /* True if the trust anchor is missing from some HSMs. */
};

struct listed_cluster {
	char cluster_id[RESOURCE_ID_MAX + 1];
	char region[REGION_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	bool is_dual_stack;
	int64_t created;
	unsigned retention_days; /* Backup retention period, or 0 if unknown. */
	char source_backup_id[RESOURCE_ID_MAX + 1];
	char security_group[32], vpc_id[32];
	struct subnet_view *subnets;
	size_t n_subnets;
	struct tag *tags;
	size_t n_tags;
	struct listed_hsm *hsms;
	size_t n_hsms;
	struct listed_user *users;
	size_t n_users;
	struct listed_key *keys;
	size_t n_keys;
	/*
	 * Number of the real cluster's keys that couldn't be added to its twin, because the
	 * simulated HSMs rejected them.
	 */
	size_t n_refused;
	/*
	 * Token keys that the cluster's twin omits because too little is known about them. They are
	 * sorted by key reference.
	 */
	struct listed_key *omitted;
	size_t n_omitted;
	struct listed_backup *backups;
	size_t n_backups;
	/* If true, the cluster's backups aren't re-created when its twin is built. */
	bool skips_backups;
	/* Number of approvals that each service requires, or QUORUM_OFF. */
	unsigned quorum[QUORUM_VALUES];
	struct listed_anchor *anchors; /* The trust anchors for mutual TLS. */
	size_t n_anchors;
	enum mtls_level mtls_level;
	bool has_mtls_level;
	struct listed_key_store *key_stores;
	size_t n_key_stores;
	/* True if the inventory shows whether the cluster has a KMS custom key store. */
	bool has_key_stores;
	/* The cluster certificate as PEM with whitespace removed, or NULL if unknown. */
	const char *certificate;
	int64_t listed_at; /* When the inventory was collected, or 0 if unknown. */
	/*
	 * Bit mask (enum shown_fact) of the cluster properties that the inventory contains. It is
	 * set after all files have been read.
	 */
	unsigned shown;
	size_t lineage; /* Clusters that are clones of each other have the same lineage number. */
	/* Internal parser state, defined in lab/inventory-reader/evidence.h. */
	struct reader_evidence *evidence;
};

/* The reason why data is missing from an inventory. */
enum gap_cause {
	/*
	 * A saved file is empty, truncated, or inconsistent, or it contains an error from the
	 * command that produced it.
	 */
	GAP_DAMAGED,
	GAP_UNCOLLECTED, /* No command was run to list a user's keys. */
	GAP_PRESUMED,    /* A value was missing from the inventory, so localhsm assumed one. */
};

/*
 * A message that reports missing, skipped, or assumed data in an inventory. It can also report
 * something that a twin can't reproduce.
 */
struct reader_note {
	/* The ID of the affected cluster, or "" if the note isn't about one specific cluster. */
	char cluster_id[RESOURCE_ID_MAX + 1];
	const char *what;   /* The affected item, such as "key 0x0000000000000107". */
	const char *reason; /* A sentence that explains the problem. It has no final period. */
	/* True if the note reports that the inventory is incomplete. */
	bool is_gap;
	enum gap_cause cause;
	bool is_about_backups; /* True if the reported problem affects only backups. */
	/*
	 * If the note's only purpose is to report that a crypto user's keys weren't listed, this is
	 * the username in lowercase. Otherwise, it is "". The same value appears in the "keys-of"
	 * field of gaps.json.
	 *
	 * Callers use this field to recognize notes about kmsuser. Such notes are expected, because
	 * kmsuser's keys can't be listed while a KMS key store is connected.
	 */
	char keys_of[USERNAME_MAX + 1];
};

struct saved_inventory {
	struct pool pool;
	struct listed_cluster *clusters;
	size_t n_clusters;
	struct reader_note *notes;
	size_t n_notes;
	/*
	 * True if the twins' dummy keys will never be used for cryptography. twin_write() can then
	 * skip the slow generation of RSA primes.
	 */
	bool uses_placeholder_keys;
	/* True if the inventory shows which backups exist, even if there are none. */
	bool has_backups;
	/*
	 * IDs of the clusters that were skipped because they are not yet active or are being
	 * deleted.
	 */
	const char **idle;
	size_t n_idle;
	const char **deleted; /* The IDs of clusters in the DELETED state. */
	size_t n_deleted;
	struct unmatched_key_store *unmatched_stores;
	size_t n_unmatched_stores;
	int64_t modified; /* When the newest file was last modified, or 0 if that is unknown. */
};
#define SAVED_INVENTORY_INIT {.n_clusters = 0}
void saved_inventory_done(struct saved_inventory *saved);
/*
 * These functions record a problem with the inventory. reader_gap() also marks the inventory as
 * incomplete. 'what' names the affected item, and 'reason' is a printf format string. 'cluster' may
 * be NULL.
 */
void reader_note(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const char *what, const char *reason, ...) PRINTF_LIKE(4, 5);
void reader_gap(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const char *what, const char *reason, ...) PRINTF_LIKE(4, 5);
/* Returns the cluster with the given ID, or NULL if the inventory doesn't contain it. */
struct listed_cluster *saved_inventory_find_cluster(
    const struct saved_inventory *saved, const char *cluster_id);
/*
 * Returns true if the saved inventory includes the cluster's users or keys. It may include neither,
 * because the describe-clusters output covers every cluster in the Region, even those that the user
 * never connected to.
 */
bool listed_cluster_has_contents(const struct listed_cluster *cluster);
/*
 * Counts the notes that report missing data for a cluster. Notes that aren't about a specific
 * cluster are included. If 'cluster' is NULL, the count covers all clusters.
 */
size_t saved_inventory_count_gaps(
    const struct saved_inventory *saved, const struct listed_cluster *cluster);

/*
 * Parses the JSON in a saved file. Returns NULL if the text is invalid or if memory runs out.
 * Running out of memory also marks the pool as failed, so the caller can tell the two cases apart.
 */
struct json *reader_parse_json(struct pool *pool, const void *text, size_t len);

struct saved_file {
	/*
	 * Path relative to the inventory directory. The parser looks for a cluster ID and a
	 * username in the path.
	 */
	const char *path;
	struct bytes data;
	int64_t modified;      /* Modification time in microseconds since 1970, or 0 if unknown. */
	const char *full_path; /* The path that the file was opened with, or NULL. */
};
/*
 * Loads every file under 'directory' into memory, and adds a note to 'saved' for each skipped
 * entry. Returns ERR_FILE_READ if reading fails. Even on failure, the caller must call
 * saved_files_free() and then saved_inventory_done().
 */
MUST_CHECK int saved_files_load(const char *directory, struct saved_inventory *saved,
    struct saved_file **files, size_t *count, struct error *err);
void saved_files_free(struct saved_file *files, size_t count);
/*
 * Parses the loaded files into 'saved', and fills in default values for missing cluster settings.
 * Adds a note for everything that is skipped, missing, or assumed. The files' data may be freed
 * during parsing.
 *
 * Fails only with ERR_MEMORY. The caller must call saved_inventory_done(), even on failure.
 */
MUST_CHECK int saved_inventory_read_files(
    struct saved_file *files, size_t count, struct saved_inventory *saved, struct error *err);
/*
 * Loads and parses every file under 'directory'. Returns ERR_FILE_READ if reading fails, and
 * ERR_LAB if the files describe no clusters. The caller must call saved_inventory_done(), even on
 * failure.
 */
MUST_CHECK int saved_inventory_read(
    const char *directory, struct saved_inventory *saved, struct error *err);
/*
 * Appends the first few cluster IDs to 'ids', separated by commas, and returns the buffer's text.
 */
const char *saved_inventory_format_cluster_ids(
    const struct saved_inventory *saved, struct bytes *ids);
/*
 * Checks that the saved inventory contains the cluster, and fails with the error 'code' if it
 * doesn't. Always succeeds if 'cluster_id' is NULL.
 */
MUST_CHECK int saved_inventory_require_cluster(const struct saved_inventory *saved,
    const char *cluster_id, enum error_code code, struct error *err);
/*
 * Resolves a cluster name to a cluster ID. It works like estate_resolve_name(), but searches the
 * clusters in the saved inventory.
 */
MUST_CHECK int saved_inventory_resolve_name(const struct saved_inventory *saved,
    struct cluster_choice *choice, const char **cluster_id, struct error *err);

#endif
