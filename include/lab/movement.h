/*
 * Analyzes a rehearsal to find out where each token key was copied, and which security settings
 * were weakened. The analysis covers the period since the user turned on the journal. Keys are
 * identified by their key material, so it doesn't matter which program migrated them.
 *
 * A cluster counts as a migration source if a key was copied from it, or if one of its backups was
 * restored. The analysis includes every key that existed on a source cluster during that period,
 * except for transport keys.
 */
#ifndef LOCALHSM_LAB_MOVEMENT_H
#define LOCALHSM_LAB_MOVEMENT_H

#include "base/attributes.h"
#include "base/pool.h"
#include "localhsm/estate.h"
#include "localhsm/key-table.h"
#include "localhsm/lack.h"

#include <stddef.h>
#include <stdint.h>

enum movement_outcome {
	OUTCOME_DELETED, /* No cluster or KMS key has the key material anymore. */
	OUTCOME_LEFT,    /* The key wasn't copied from its source cluster to any destination. */
	OUTCOME_MOVED,
	OUTCOME_ARRIVED,   /* The key was imported from outside the estate. */
	OUTCOME_LEFT_OVER, /* The key is a transport key that wasn't deleted. */
	/*
	 * The destination cluster might already have the key, but the inventory of that cluster has
	 * too little data to tell.
	 */
	OUTCOME_UNKNOWN,
	OUTCOMES
};

enum movement_route {
	MOVED_IN_PLACE,
	MOVED_BY_RESTORE,
	MOVED_BY_REPLICATE,
	MOVED_BY_WRAP,
	MOVED_BY_IMPORT, /* A public key was exported and imported as a PEM file. */
	MOVED_TO_KMS,
	MOVED_EARLIER, /* The destination cluster already had the key before the migration. */
	/*
	 * The migration method is unknown, because the journal was turned off when the key was
	 * copied.
	 */
	MOVED_UNTRACED,
	MOVEMENT_ROUTES
};

enum in_place { IN_PLACE_NONE, IN_PLACE_RUNNING, IN_PLACE_DONE, IN_PLACE_ROLLED_BACK };

/* A backup that contains a deleted key. */
struct movement_backup {
	char id[RESOURCE_ID_MAX + 1]; /* Empty if there is no such backup. */
	char region[REGION_MAX + 1];
	bool is_copy; /* True if the backup was copied from another Region. */
	bool is_pending_deletion;
	int64_t until; /* When the backup expires or is permanently deleted, or 0 if it is kept. */
};

/*
 * Describes how a cluster can be rolled back, and how its deleted keys can be recovered. Times are
 * in microseconds since the Unix epoch.
 */
struct rollback {
	/*
	 * The deadline for rolling back a change of the cluster's HSM type, or 0 if there is none.
	 */
	int64_t rollback_until;
	bool can_roll_back;
	size_t n_gone; /* Number of keys that were deleted from the cluster. */
	/*
	 * The number of deleted keys that can still be recovered from backups, and the number of
	 * backups that must be restored to recover them.
	 */
	size_t n_in_backups, n_backups;
	/* The backup that expires first, among those that are needed to recover the deleted keys.
	 */
	struct movement_backup backup;
	/*
	 * The inventory may omit details of a backup. These fields are true if localhsm had to
	 * assume the backup's contents or its retention period, respectively.
	 */
	bool presumes_contents, presumes_retention;
};

/*
 * The cluster properties that the migration report may have to assume, because the inventory can
 * omit them. Each row is X(constant, JSON name, display text).
 */
#define EACH_PRESUMPTION(X)                                                                        \
	X(PRESUMED_ALL, "facts", "what an earlier localhsm version assumed")                       \
	X(PRESUMED_TYPE, "hsm-type", "the HSM type")                                               \
	X(PRESUMED_MODE, "mode", "the cluster mode")                                               \
	X(PRESUMED_REGION, "region", "the Region")                                                 \
	X(PRESUMED_QUORUM, "quorum-values", "quorum values")                                       \
	X(PRESUMED_MTLS, "mtls", "mutual TLS enforcement")                                         \
	X(PRESUMED_USERS, "users", "users' MFA and signing keys")                                  \
	X(PRESUMED_COVERAGE, "coverage", "the contents of each HSM")                               \
	X(PRESUMED_ATTRIBUTES, "attributes", "some key attributes")                                \
	X(PRESUMED_TEMPLATES, "templates", "wrap and unwrap templates")
enum presumption { EACH_PRESUMPTION(KEY_ROW_CONSTANT) PRESUMPTIONS };

#define SITE_ID_SIZE (sizeof("KMS in ") + REGION_MAX)

/* A site is a location that stores keys: either a cluster, or KMS in one Region. */
struct movement_site {
	char id[SITE_ID_SIZE], region[REGION_MAX + 1];
	bool is_kms, is_deleted;
	bool is_source, is_destination;
	enum hsm_type type, first_type;
	enum cluster_mode mode;
	enum in_place in_place;
	/* True if an in-place migration was rolled back, even if a later one succeeded. */
	bool was_rolled_back;
	bool is_twin;
	/*
	 * Bit mask (enum presumption) of the real cluster's properties that are unknown and had to
	 * be assumed.
	 */
	unsigned presumed;
	size_t gaps; /* Number of items that are missing from the real cluster's inventory. */
	/* Number of keys that originated in this cluster, including deleted keys. */
	size_t n_keys;
	struct rollback rollback;
};

struct movement_key {
	enum movement_outcome outcome;
	const struct movement_site
	    /*
	     * The key's source cluster in the migration. Imported keys and transport keys have no
	     * source cluster, so their current location is used instead.
	     */
	    *site;
	uint64_t reference;
	const char *label, *owner;
	enum key_type type;
	enum key_class class;
	/*
	 * An observation about a key that wasn't migrated, such as "The key is not extractable.",
	 * or an empty string. The observation might not be the cause, because the analysis can't
	 * tell whether the user excluded the key on purpose.
	 */
	const char *note;
	struct movement_backup backup; /* Set only if the key was deleted. */
	bool is_backup_presumed;
	/* The key's copies, one for each location that the key was migrated to. */
	const struct movement_copy *copies;
	size_t n_copies;
};

struct movement_copy {
	const struct movement_site *site;
	enum movement_route route;
	uint64_t reference;
	const char *kms_key_id; /* The KMS key ID, or NULL if the copy isn't in KMS. */
};

/* A group of keys that have the same source, destination, outcome, and migration method. */
struct movement_flow {
	/* The keys' source, or NULL if they were imported from outside the estate. */
	const struct movement_site *from;
	/* The keys' destination, or NULL if no copies of the keys are known. */
	const struct movement_site *to;
	enum movement_outcome outcome;
	enum movement_route route; /* The migration method. Valid only if 'to' is not NULL. */
	size_t count;
};

/*
 * The ways in which a migration can weaken security. Each row is X(constant, JSON name, type of
 * affected resource, display text).
 */
#define EACH_DOWNGRADE(X)                                                                          \
	X(DOWNGRADE_FIPS, "fips", "key", "no longer in FIPS mode")                                 \
	X(DOWNGRADE_KMS, "kms", "key", "in multi-tenant KMS instead of a dedicated HSM")           \
	X(DOWNGRADE_KEY_QUORUM, "key-quorum", "key", "key quorum reduced or removed")              \
	X(DOWNGRADE_WRAP_WITH_TRUSTED, "wrap-with-trusted", "key",                                 \
	    "'wrap-with-trusted' turned off")                                                      \
	X(DOWNGRADE_EXTRACTABLE, "extractable", "key", "now extractable")                          \
	X(DOWNGRADE_MODIFIABLE, "modifiable", "key", "now modifiable")                             \
	X(DOWNGRADE_DESTROYABLE, "destroyable", "key", "now destroyable")                          \
	X(DOWNGRADE_USAGE, "usage", "key", "more operations allowed")                              \
	X(DOWNGRADE_RESTRICTION, "restriction", "key", "other restrictions removed")               \
	X(DOWNGRADE_SHAREES, "sharees", "key", "shared with more users")                           \
	X(DOWNGRADE_OWNER, "owner", "key", "owner changed")                                        \
	X(DOWNGRADE_TRUSTED, "trusted", "key", "marked as trusted")                                \
	X(DOWNGRADE_MFA, "mfa", "user", "MFA not enabled")                                         \
	X(DOWNGRADE_REGISTRATION, "registration", "user", "quorum signing key not registered")     \
	X(DOWNGRADE_SERVICE_QUORUM, "service-quorum", "cluster", "service quorum reduced")         \
	X(DOWNGRADE_MTLS, "mtls", "cluster", "mutual TLS not enforced")
enum downgrade_kind { EACH_DOWNGRADE(KEY_ROW_CONSTANT) DOWNGRADE_KINDS };

struct downgrade {
	enum downgrade_kind kind;
	/* The cluster or KMS Region in which security was weakened. */
	const struct movement_site *site;
	/*
	 * Number of keys that left FIPS mode (DOWNGRADE_FIPS) or moved to KMS (DOWNGRADE_KMS). For
	 * all other types of security downgrade, the count is 1.
	 */
	size_t count;
	/* The affected key's label, or NULL if the security downgrade isn't specific to one key. */
	const char *label;
	uint64_t reference;
	/*
	 * A description of the change, such as "from alice to bob" if a key has a new owner. If the
	 * change affects a user, this is the username.
	 */
	const char *detail;
};

/*
 * A user, key, or setting that is missing from a backup or a new HSM, because the data was copied
 * from an HSM that was out of sync with its cluster.
 */
struct movement_loss {
	enum copy_kind copy;
	/* The cluster that the new HSM or backup belongs to. */
	char cluster_id[RESOURCE_ID_MAX + 1];
	/* The ID of the out-of-sync HSM that supplied the incomplete data. */
	char hsm_id[RESOURCE_ID_MAX + 1];
	struct lack lack;
	/*
	 * True if this loss causes the migration to be reported as failed. A loss has that effect
	 * if it happened while a cluster was being cloned or its HSM type was being changed. Keys
	 * that are missing from a clone don't count, because they are already reported as not
	 * migrated.
	 */
	bool affects_verdict;
};

enum movement_verdict {
	/*
	 * The migration can't be analyzed. An older localhsm release started recording the
	 * commands, and it didn't save the list of keys that the clusters had at that time.
	 */
	VERDICT_UNKNOWN,
	VERDICT_NO_MIGRATION,
	VERDICT_ROLLED_BACK,
	VERDICT_RUNNING,
	VERDICT_ALL_MOVED,
	/*
	 * No key is known to have been left behind, but some keys can't be confirmed as migrated.
	 */
	VERDICT_KEYS_UNKNOWN,
	VERDICT_KEYS_LEFT,
	VERDICT_KEYS_DELETED,
	VERDICT_LOST, /* All keys were migrated, but a user or a setting was lost. */
};

struct movement {
	struct pool pool;
	enum movement_verdict verdict;
	/*
	 * Number of items that are missing from the inventory. If it is not 0, the analysis of the
	 * migration is incomplete.
	 */
	size_t gaps;
	/*
	 * Bit mask (enum presumption) of the properties that were unknown, and had to be assumed,
	 * for at least one cluster in the migration.
	 */
	unsigned presumed;
	size_t counts[OUTCOMES];
	/* Number of keys that were created and deleted without being migrated. */
	size_t n_temporary;
	size_t n_deleted_copies; /* Number of migrated copies that were later deleted. */
	/*
	 * Number of keys that weren't migrated (OUTCOME_LEFT) and have been deleted from their
	 * source cluster.
	 */
	size_t n_deleted_from_source;
	/*
	 * True if a recorded command created a signature with a dummy key instead of a real user's
	 * signing key. movement_find_twin_signatures() sets this field.
	 */
	bool signed_with_twin_keys;
	struct movement_site *sites;
	size_t n_sites;
	/* The keys in the migration, sorted by outcome, location, and label. */
	struct movement_key *keys;
	size_t n_keys;
	/* Groups of keys that were migrated in the same way, sorted by source. */
	struct movement_flow *flows;
	size_t n_flows;
	/*
	 * The ways in which the migration weakened security, sorted by type, location, detail, and
	 * label.
	 */
	struct downgrade *downgrades;
	size_t n_downgrades;
	/*
	 * The users, keys, and settings that are missing from backups or new HSMs. They are sorted
	 * by where they are missing (backup or HSM), and then by cluster, type, and name.
	 */
	struct movement_loss *losses;
	/*
	 * 'n_losses' is the length of the 'losses' array. 'n_lost' counts only the losses that
	 * cause the migration to be reported as failed.
	 */
	size_t n_losses, n_lost;
	struct survey *survey; /* Private working state, which owns the strings in the results. */
};

struct journal_report;
/* Analyzes how keys were migrated. The caller must call movement_done(), even after a failure. */
MUST_CHECK int movement_read(struct estate *estate, const struct journal_report *journal,
    struct movement *movement, struct error *err);
void movement_done(struct movement *movement);

/*
 * Sets 'signed_with_twin_keys' if a command in the journal used a dummy signing key for a quorum
 * approval, a key registration, or a login. A twin has such dummy keys in place of the users' real
 * signing keys.
 */
void movement_find_twin_signatures(struct movement *movement, const struct journal_report *journal);

/*
 * Records the initial state of all clusters and keys, and makes the HSMs record every later change
 * to a key. Pass this function to estate_journal_start().
 */
MUST_CHECK int movement_begin(struct estate *estate, struct error *err);
/*
 * Adds the settings of new twins to the initial state, because the real clusters had those settings
 * before the rehearsal. Does nothing if the journal is off.
 */
MUST_CHECK int movement_add_twins(struct estate *estate, struct error *err);

#endif
