/*
 * A struct inventory describes one cluster: its HSMs, users, keys, and settings. It also records
 * which values are unknown.
 *
 * For a real cluster, inventory_from_saved() fills the struct from inventory files. A simulated
 * cluster is read in steps within one transaction, so that callers can skip the data that they
 * don't need. Call the following functions in order. Only the first step is required.
 *
 * 1. inventory_open() or inventory_open_active()
 * 2. inventory_read_settings(), then optionally inventory_read_dependents()
 * 3. inventory_use_facts()
 * 4. inventory_read_keys(), then optionally inventory_read_history()
 *
 * A set of HSMs is a 64-bit mask in which bit i represents hsms[i]. An inventory doesn't show which
 * HSMs have a user or key. For a real cluster, a mask can therefore mean only "none", "some", or
 * "all" (see LISTED_HSMS).
 *
 * Times are in microseconds since 1970.
 */
#ifndef LOCALHSM_LAB_INVENTORY_INVENTORY_H
#define LOCALHSM_LAB_INVENTORY_INVENTORY_H

#include "base/pool.h"
#include "lab/key.h"
#include "lab/twin.h"
#include "localhsm/client-entry.h"
#include "partition/merged/merged.h"
#include "topology/topology.h"

#include <stdio.h>

struct cluster_row;

/* Copies a string into a char array, truncating the string if necessary. */
#define SET_TEXT(array, text)                                                                      \
	((void)snprintf((array), sizeof(array), "%.*s", (int)sizeof(array) - 1, (text)))

/*
 * An inventory doesn't say which HSMs have a user or key. These placeholder masks are used instead:
 * SOME_LISTED_HSMS means "some of the HSMs", and LISTED_HSMS means "all of the HSMs".
 */
#define SOME_LISTED_HSMS (UINT64_C(1) << 62)
#define LISTED_HSMS (UINT64_C(3) << 62)

struct inventory_hsm {
	char hsm_id[RESOURCE_ID_MAX + 1], zone[32], address[16];
	enum hsm_state state;
	struct hsm_faults faults;
	/* True for a simulated HSM whose creation failed. It stays DEGRADED until it is deleted. */
	bool has_failed_creation;
	/* The database ID of the simulated HSM's key and user storage, or 0 if it has none yet. */
	int64_t partition;
	int64_t created;           /* Creation time. Set only for simulated HSMs. */
	const char *state_message; /* Explains the HSM's state. May be NULL. */
	/*
	 * The number of approvals that each quorum service requires on this HSM. Set only for
	 * simulated HSMs.
	 */
	unsigned quorum[QUORUM_VALUES];
};

struct key_share {
	char user[USERNAME_MAX + 1];
	uint64_t shared_on;
};

/* Describes how the copies of a key differ between HSMs. */
struct key_variance {
	uint64_t attributes; /* Bit mask of the attributes that differ. */
	/* One entry for each user that the key is shared with on any HSM. */
	struct key_share *shares;
	size_t n_shares;
};

/* Describes which ACTIVE HSMs have a user or key, and whether their copies are identical. */
struct spread {
	uint64_t held_by, missing_on;
	bool differs; /* True if the copies on the HSMs are not identical. */
	/*
	 * If the HSMs are inconsistent, inventory_read_history() fills in the next four fields from
	 * the audit logs.
	 */
	bool is_deleted; /* True if the last logged event for the user or key was its deletion. */
	/*
	 * True if no HSM is fully up to date, because each missed at least one change to the user
	 * or key.
	 */
	bool has_diverged;
	/*
	 * Number of differences that can be explained by changes that the most up-to-date HSMs
	 * received, but that at least one other HSM missed.
	 */
	unsigned n_missed;
	/* Bit mask of the HSMs that have the latest version of the user or key, or 0 if unknown. */
	uint64_t newest_on;
	/*
	 * Describes how the key differs between HSMs. NULL for a user, or if the copies are
	 * identical.
	 */
	const struct key_variance *variance;
};

struct inventory_user {
	char name[USERNAME_MAX + 1];
	enum user_role role; /* ROLE_INCONSISTENT if the role differs between HSMs. */
	/* True if the user is locked on any HSM. A lock on one HSM is enough to prevent login. */
	bool is_locked;
	bool lock_differs;
	/*
	 * 'mfa' is true if the user has registered a signing key for MFA, and 'quorum' is true if
	 * the user has registered one for quorum approval. The key must be the same on every HSM
	 * that has the user.
	 */
	bool mfa, quorum;
	bool is_inconsistent; /* True if 'user list' would report the user as inconsistent. */
	/* True if the user's password differs between HSMs, but all other properties match. */
	bool password_differs;
	/* True if some HSMs might have an earlier, deleted user with this name. */
	bool has_namesake;
	/* True if the inventory reports the user as inconsistent. */
	bool is_disputed;
	/*
	 * True if the user's role, lock state, or signing key registration had to be assumed,
	 * because the inventory doesn't show it.
	 */
	bool is_presumed;
	/* True if the inventory doesn't include a complete list of this user's keys. */
	bool is_unlisted;
	uint64_t admin_on, crypto_user_on, locked_on, mfa_on, quorum_on;
	/*
	 * same_password[i] is the mask of the HSMs that store the same password hash as HSM i.
	 * same_key[i] is the equivalent mask for the user's signing key. A NULL array means that
	 * all HSMs agree.
	 */
	uint64_t *same_password, *same_key;
	struct spread spread;
};

struct inventory_anchor {
	unsigned reference; /* The trust anchor's certificate reference, or 0 if unknown. */
	int64_t expires;    /* Expiration time, or 0 if the certificate can't be parsed. */
	bool is_inconsistent;
	uint64_t held_by;
	const char *certificate; /* The CA certificate in PEM format. */
};

/* A KMS key in the cluster's custom key store. Keys that are pending deletion are excluded. */
struct inventory_kms_key {
	/* This field must be first, because compare_references() reads it to sort the keys. */
	uint64_t handle;
	const char *id;
};

/* The backups that are relevant to a cluster. If a backup doesn't exist, its ID is empty. */
struct inventory_backups {
	/*
	 * 'own' is the newest READY backup in the cluster's Region. 'copy' is the newest READY
	 * backup in any other Region.
	 */
	struct listed_backup own, copy;
	/* The newest deleted backup in the cluster's Region that can still be restored. */
	struct listed_backup deleted;
	struct listed_backup source; /* The READY backup that the cluster was restored from. */
	struct listed_backup deleted_source; /* The source backup, if it is pending deletion. */
	/* When the backup in 'source' expires, or 0 if it never expires or the time is unknown. */
	int64_t source_expires;
	bool is_source_expiry_unknown;
	bool has_unfinished;
	/*
	 * True if the saved describe-backups output contains a backup without a valid creation
	 * time.
	 */
	bool has_undated;
};

/* The quotas on the number of HSMs. For a real cluster, AWS's default quotas are assumed. */
struct inventory_quotas {
	uint64_t per_cluster, per_region, used_in_region;
	uint64_t staying_in_region; /* The HSMs of 'used_in_region' that aren't being deleted. */
};

/*
 * Describes the certificate file that the local client uses for mutual TLS. Expiration times are 0
 * if unknown.
 */
struct inventory_client_certificate {
	const char *path; /* NULL if the client has no certificate for this cluster. */
	bool is_unreadable;
	int64_t expires;
	int64_t ca_expires; /* The earliest expiration time of the CA certificates in the file. */
};

/* Describes how and when the inventory was collected. */
struct inventory_saved {
	int64_t saved_at; /* When the output was collected, or 0 if unknown. */
	/* Serial numbers of the HSMs that the client could connect to during collection. */
	const char *const *serials;
	size_t n_serials; /* Number of serial numbers, or 0 if they weren't saved. */
	bool is_inactive; /* True if describe-clusters reported that the cluster isn't ACTIVE. */
	/*
	 * True if the 'key list' output for a crypto user is missing, so an admin's 'key list'
	 * output was used instead.
	 */
	bool relies_on_admin;
	/*
	 * The name of the crypto user whose 'key list' output is missing. Empty unless there is
	 * exactly one such user.
	 */
	const char *only_unlisted_user;
	bool has_admin_list; /* True if an admin's key list was saved. */
	/* True if the 'user list' output is truncated or unexpectedly missing. */
	bool lacks_users;
	/*
	 * Problems that were found while parsing the inventory, which may cover several clusters. A
	 * problem that isn't specific to one cluster is reported only if 'is_first_cluster' is
	 * true, so that it appears only once.
	 */
	const struct reader_note *notes;
	size_t n_notes;
	bool is_first_cluster;
	bool is_from_sdk3; /* True if the users were listed with the Client SDK 3 tools. */
	/* The modification time of the newest inventory file, or 0 if unknown. */
	int64_t modified;
};

/* The steps of reading a simulated cluster, in the order in which they must be called. */
enum inventory_step {
	/*
	 * No step has been started. A real cluster stays in this state, because its data is loaded
	 * all at once from inventory files.
	 */
	INVENTORY_NOT_OPEN,
	INVENTORY_OPENED,
	INVENTORY_SETTINGS_READ,
	INVENTORY_FACTS_APPLIED,
	INVENTORY_KEYS_READ,
};

struct inventory {
	struct pool *pool; /* Owns the inventory's arrays and strings. */
	char cluster_id[RESOURCE_ID_MAX + 1], region[REGION_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	enum cluster_state state;
	const char *state_message; /* Explains the cluster's state. May be NULL. */
	int64_t now, created;
	int64_t paused; /* The time that a simulated cluster has spent in snapshots. */
	struct inventory_hsm *hsms;
	size_t n_hsms;

	/*
	 * 'is_from_lists' is true if the data comes from an inventory. 'is_twin' is true if the
	 * cluster is a twin.
	 */
	bool is_from_lists, is_twin;
	struct inventory_saved saved;
	/*
	 * If the cluster is a twin, this record contains the real cluster's values. Otherwise, it
	 * is NULL. Set by inventory_use_facts().
	 */
	const struct twin_record *twin;
	/* Bit mask (enum shown_fact) of the cluster properties whose values are known. */
	unsigned shown;

	bool has_contents; /* True if the cluster's users and keys are available. */
	uint64_t serving;  /* Bit mask of the HSMs that the users and keys were read from. */
	struct inventory_user *users; /* The cluster's users, sorted by name. */
	size_t n_users;
	/*
	 * The cluster's keys. The first 'n_keys' entries are sorted by key reference. If the
	 * cluster is a twin, 'n_omitted' more entries follow for the real keys that the twin
	 * doesn't contain.
	 */
	struct key_record *keys;
	/*
	 * Records which HSMs have each key. NULL for a real cluster, because its inventory doesn't
	 * show that.
	 */
	struct spread *key_spreads;
	size_t n_keys, n_omitted;
	/*
	 * The number of approvals that each quorum service requires. If the HSMs disagree, this is
	 * the highest value.
	 */
	unsigned quorum[QUORUM_VALUES];
	uint64_t quorum_lower_on[QUORUM_VALUES];
	/*
	 * For each quorum service, the value that was most recently set according to the audit
	 * logs, or 0 if unknown. Filled in by inventory_read_history().
	 */
	unsigned last_quorum[QUORUM_VALUES];
	enum mtls_level mtls_level;
	uint64_t mtls_enforced_on;

	/* For a simulated cluster, inventory_read_settings() sets the following fields. */
	struct inventory_anchor *anchors;
	size_t n_anchors;
	const char *name; /* Value of the cluster's Name tag, or an empty string. */
	const struct tag *tags;
	size_t n_tags;
	struct subnet_view *subnets;
	size_t n_subnets;
	char vpc_id[32], security_group[32];
	bool is_dual_stack;
	unsigned retention_days;
	bool shows_backups;
	struct inventory_backups backups;
	struct listed_key_store *key_stores;
	size_t n_key_stores;
	/* Certificates in PEM format, or NULL if unknown. */
	const char *certificate, *ca_certificate;
	/*
	 * The SHA-256 digest of the cluster certificate, or an empty string if unknown. If this
	 * cluster is a twin, inventory_use_facts() stores the real certificate's digest here.
	 */
	char certificate_sha256[TWIN_SHA256_SIZE];
	int64_t certificate_expires, ca_expires; /* Expiration times, or 0 if unknown. */
	bool is_strict, has_lag;
	struct inventory_quotas quotas;
	struct client_entry client;
	bool client_has_other_clusters; /* True if the client is also configured for other clusters.
					 */
	/*
	 * The value to pass to --cluster-id in commands that are suggested to the user, or NULL to
	 * omit the option.
	 */
	const char *option_id;

	/* inventory_read_dependents() sets the following fields. */
	uint64_t client_knows; /* The HSMs whose addresses are in the client configuration. */
	/* The HSMs that would reject the client because of mutual TLS. */
	uint64_t client_refused_on;
	/* Bit mask of the HSMs that would reject the kmsuser password that KMS has stored. */
	uint64_t kms_refused_on;
	struct inventory_client_certificate client_certificate;
	/* The KMS keys in the cluster's custom key store, sorted by key handle. */
	struct inventory_kms_key *kms_keys;
	size_t n_kms_keys;

	/*
	 * The remaining fields apply only to a simulated cluster, and are valid only until the
	 * transaction ends.
	 */
	struct store *store;
	/* The most recently started step of reading the cluster. Used only in assertions. */
	enum inventory_step step;
	unsigned char lineage[16];
	struct partition *partitions; /* The storage of each ACTIVE HSM. */
	size_t *hsm_indexes; /* For each entry in 'partitions', the index of its HSM in 'hsms'. */
	/* Key counts for each entry in 'partitions'. Set by inventory_open_active(). */
	struct key_counts *key_counts;
	size_t n_partitions;
	/* The users of all HSMs combined, in the same order as the 'users' array. */
	struct merged_users merged_users;
	/* The keys of all HSMs combined, in the same order as the 'keys' array. */
	struct merged_keys merged_keys;
	/*
	 * A clone of this cluster, whose key records can be reused for identical keys. Set by
	 * inventory_share_keys().
	 */
	const struct inventory *clone;
	const struct twin_facts *facts;
	struct twin_gaps gaps;
};
/* Frees the memory that the inventory allocated outside its pool. Call it even after a failure. */
void inventory_done(struct inventory *inventory);

/* Returns the bit mask of the HSMs that are in the given state. */
uint64_t inventory_hsms(const struct inventory *inventory, enum hsm_state state);
/* Returns true if some ACTIVE HSMs were unreachable when the inventory was collected. */
bool inventory_is_partly_listed(const struct inventory *inventory);
/*
 * Returns the first ACTIVE HSM that is configured to simulate a failure by rejecting or losing
 * changes. Returns NULL if there is no such HSM.
 */
const struct inventory_hsm *inventory_faulty_hsm(const struct inventory *inventory);
/*
 * These lookups return NULL if nothing is found. inventory_key() searches only the first 'n_keys'
 * keys.
 */
const struct inventory_user *inventory_user(const struct inventory *inventory, const char *name);
const struct key_record *inventory_key(const struct inventory *inventory, uint64_t reference);
/*
 * Returns true if all HSMs in the mask 'hsms' have the same password or signing key for a user.
 * 'same' is the user's 'same_password' or 'same_key' array.
 */
bool inventory_hsms_agree(const uint64_t *same, uint64_t hsms);
/* Returns true if every property in 'facts', a mask of enum shown_fact, has a known value. */
bool inventory_shows(const struct inventory *inventory, unsigned facts);
/*
 * Returns true if two simulated clusters are clones of each other. Don't use it for real clusters.
 */
bool inventory_are_clones(const struct inventory *a, const struct inventory *b);

/*
 * Fills in 'inventory' from the inventory files of a real cluster. The inventory borrows data from
 * 'lists', which must outlive it. Fails if memory runs out.
 */
MUST_CHECK int inventory_from_saved(struct pool *pool, const struct saved_inventory *saved,
    const struct listed_cluster *cluster, int64_t now, struct inventory *inventory,
    struct error *err);

/*
 * Opens a simulated cluster, and reads its HSMs, users, policies, and key references. Call it
 * inside a transaction, before the other functions that read a simulated cluster.
 */
MUST_CHECK int inventory_open(struct pool *pool, struct estate *estate,
    const struct cluster_row *row, struct inventory *inventory, struct error *err);
/*
 * Like inventory_open(), but looks up the cluster by ID and also counts its keys. Fails with
 * ERR_LAB unless the cluster is ACTIVE and has an HSM. 'purpose' completes the error message "Only
 * an ACTIVE cluster can be <purpose>". Set 'in_snapshot' if the cluster is read from a
 * --source-snapshot file, so that the error for a missing cluster names that option.
 */
MUST_CHECK int inventory_open_active(struct pool *pool, struct estate *estate, const char *id,
    const char *purpose, bool in_snapshot, struct inventory *inventory, struct error *err);
/*
 * Reads the cluster's tags, subnets, backups, key stores, certificates, and quotas. 'config' is the
 * configuration of the client that will use the cluster, or NULL.
 */
MUST_CHECK int inventory_read_settings(struct inventory *inventory, struct estate *estate,
    const struct config *config, struct error *err);
/*
 * If the cluster is a twin, updates 'inventory' to describe the real cluster instead. The update
 * adds any inconsistencies between the real HSMs, and marks the values that weren't collected as
 * unknown.
 *
 * For any other cluster, this call lets inventory_read_keys() recognize keys that were copied from
 * a twin.
 */
void inventory_use_facts(struct inventory *inventory, const struct twin_facts *facts);
/*
 * Links two clusters that are clones of each other, so that their keys can be read faster. A key
 * that is identical in both is then decrypted only once, and isn't fingerprinted. Call this
 * function before reading the keys. Both inventories must use the same database and memory pool.
 *
 * Does nothing if the estate contains a twin. Twins have dummy keys, which can be identical even
 * though the real keys differ.
 */
void inventory_share_keys(struct inventory *a, struct inventory *b);
/*
 * Returns true if this cluster and its clone have identical copies of the key at 'index'. Always
 * returns false unless inventory_share_keys() was called.
 */
bool inventory_key_is_shared(const struct inventory *inventory, size_t index);
/*
 * Decrypts each of the cluster's keys, and builds a key record for it.
 *
 * To also compute a fingerprint (MAC) of each key, pass a database as 'fingerprints'. The database
 * supplies the MAC key, so fingerprints from different databases can't be compared. Pass NULL to
 * skip the fingerprints.
 */
MUST_CHECK int inventory_read_keys(
    struct inventory *inventory, struct store *fingerprints, struct error *err);
/*
 * Determines whether the client and KMS could connect to each HSM. Call it after
 * inventory_read_settings() and before inventory_use_facts().
 */
MUST_CHECK int inventory_read_dependents(
    struct inventory *inventory, const struct config *config, struct error *err);
/*
 * Finds the KMS custom key stores whose cluster has been deleted. The array is allocated from
 * 'pool'. Call it inside a transaction.
 */
MUST_CHECK int inventory_read_orphaned_stores(struct pool *pool, struct store *store,
    struct unmatched_key_store **orphans, size_t *count, struct error *err);
/*
 * Searches the audit logs for the cause of each inconsistency between the HSMs. Call it after
 * inventory_read_keys().
 */
MUST_CHECK int inventory_read_history(struct inventory *inventory, struct error *err);
/*
 * Reads all the data of a simulated cluster, by calling each of the reading functions above except
 * inventory_use_facts(). Set 'is_only_cluster' if the estate has no other cluster. Commands that
 * localhsm suggests to the user can then omit --cluster-id.
 */
MUST_CHECK int inventory_read(struct pool *pool, struct estate *estate,
    const struct cluster_row *row, bool is_only_cluster, const struct config *config,
    struct inventory *inventory, struct error *err);

/*
 * Builds a key record from one HSM's copy of a key. 'fingerprints' is the database that supplies
 * the MAC key for the key's fingerprint, or NULL to compute no fingerprint.
 */
MUST_CHECK int inventory_describe_key(const struct inventory *inventory,
    const struct key_object *object, struct store *fingerprints, struct key_record *key,
    struct error *err);
/*
 * Decrypts the key at 'index', using the first HSM that has the key. On success, the caller must
 * call key_object_done().
 */
MUST_CHECK int inventory_open_key(
    const struct inventory *inventory, size_t index, struct key_object *object, struct error *err);
/*
 * Builds a key object from the key record at 'index', without reading the database. The object has
 * no key material or attribute templates, but most HSM policy checks don't need them. The caller
 * must call key_object_done(), even on failure.
 */
MUST_CHECK int inventory_key_metadata(
    const struct inventory *inventory, size_t index, struct key_object *object, struct error *err);

#endif
