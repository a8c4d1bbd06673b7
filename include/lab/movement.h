/*
 * Determines where token keys were copied during a practice migration, and which security settings
 * were weakened. The analysis covers everything that happened since command recording was started.
 * Keys are identified by their key material, so it doesn't matter which program migrated them.
 *
 * A cluster counts as a source if a key was copied from it, or if one of its backups was restored.
 * The analysis includes the keys that a source had when recording started, and the keys that were
 * created on it later. Temporary wrapping keys don't count as keys of the source.
 */
#ifndef LOCALHSM_LAB_MOVEMENT_H
#define LOCALHSM_LAB_MOVEMENT_H

#include "base/attributes.h"
#include "base/pool.h"
#include "localhsm/estate.h"
#include "localhsm/key-table.h"
#include "localhsm/lack.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum movement_outcome {
	OUTCOME_DELETED, /* No cluster or KMS key has the key material anymore. */
	OUTCOME_LEFT,    /* The key wasn't copied from its source cluster to any destination. */
	OUTCOME_MOVED,
	OUTCOME_ARRIVED,   /* The key was imported from outside the simulated account. */
	OUTCOME_LEFT_OVER, /* The key is a temporary wrapping key that wasn't deleted. */
	/*
	 * The saved inventory doesn't show whether the real destination cluster already has the
	 * key.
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
	MOVED_EARLIER,  /* The destination cluster already had the key before the migration. */
	MOVED_UNTRACED, /* The key was copied while command recording was turned off. */
	MOVEMENT_ROUTES
};

enum in_place { IN_PLACE_NONE, IN_PLACE_RUNNING, IN_PLACE_DONE, IN_PLACE_ROLLED_BACK };

/*
 * Describes how a cluster can be rolled back, and how its deleted keys can be recovered. Times are
 * in microseconds since the Unix epoch.
 */
struct rollback {
	int64_t rollback_until; /* Deadline for rolling back an in-place migration, or 0. */
	bool can_roll_back;
	size_t n_gone; /* Number of keys that were deleted from the cluster. */
	/*
	 * The number of deleted keys that can still be recovered from backups, and the number of
	 * backups that must be restored to recover them.
	 */
	size_t n_in_backups, n_backups;
	/*
	 * Recovering the deleted keys can require several backups. This is the ID of the one that
	 * expires first.
	 */
	char backup_id[RESOURCE_ID_MAX + 1];
	int64_t backup_until; /* When backup 'backup_id' expires, or 0 if it never expires. */
	/*
	 * True if the backup's contents or its retention period, respectively, had to be assumed.
	 * That happens if the saved inventory of the real cluster doesn't show them.
	 */
	bool presumes_contents, presumes_retention;
};

/*
 * The values that a report may have to assume, because the real cluster's inventory doesn't show
 * them. Each row is X(constant, JSON name, display text).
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
	bool is_twin;
	unsigned presumed; /* A bit mask of the assumed values, indexed by enum presumption. */
	size_t gaps;       /* Number of items that are missing from the real cluster's inventory. */
	/* Number of keys that originated in this cluster, including deleted keys. */
	size_t n_keys;
	struct rollback rollback;
};

struct movement_key {
	enum movement_outcome outcome;
	const struct movement_site
	    /*
	     * The cluster that the key is migrated from. For an imported key or a leftover wrapping
	     * key, this is the key's current location instead.
	     */
	    *site;
	uint64_t reference;
	const char *label, *owner;
	enum key_type type;
	enum key_class class;
	const char *note; /* An explanation of why the key wasn't migrated, or an empty string. */
	/*
	 * ID of the newest backup that contains a deleted key, or an empty string if there is none.
	 */
	char backup_id[RESOURCE_ID_MAX + 1];
	bool is_backup_presumed;
	/* The key's copies, one for each location that the key was migrated to. */
	const struct movement_copy *copies;
	size_t n_copies;
};

struct movement_copy {
	const struct movement_site *site;
	enum movement_route route;
	uint64_t reference;
	const char *kms_key_id; /* NULL unless the copy is in KMS. */
};

/* A flow counts the keys that have the same source, destination, outcome, and migration method. */
struct movement_flow {
	/* NULL if the keys were imported from outside the simulated account. */
	const struct movement_site *from;
	/* NULL if the keys aren't known to have been copied anywhere. */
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
	 * Number of affected keys for DOWNGRADE_FIPS and DOWNGRADE_KMS. Always 1 for other
	 * downgrades.
	 */
	size_t count;
	/* The affected key's label, or NULL if the downgrade doesn't apply to a single key. */
	const char *label;
	uint64_t reference;
	const char *detail; /* The change, such as "user: from 2 to none", or a username. */
};

/*
 * A user, key, or setting that is missing from a backup or a new HSM. This happens when the backup
 * or HSM is copied from an HSM that is out of sync. localhsm simulates such losses only in strict
 * mode.
 */
struct movement_loss {
	enum copy_kind copy;
	/* The cluster that the new HSM or backup belongs to. */
	char cluster_id[RESOURCE_ID_MAX + 1];
	char hsm_id[RESOURCE_ID_MAX + 1]; /* The HSM whose contents were copied. */
	struct lack lack;
	/*
	 * True if this loss makes the migration count as failed. The flag is set for losses in a
	 * cloned cluster and in a completed in-place migration. It isn't set for a key that is
	 * missing from a clone, because that key is already reported as not migrated.
	 */
	bool affects_verdict;
};

enum movement_verdict {
	/*
	 * The command history was started by an older localhsm version, which didn't record keys.
	 */
	VERDICT_UNKNOWN,
	VERDICT_NO_MIGRATION,
	VERDICT_ROLLED_BACK,
	VERDICT_RUNNING,
	VERDICT_ALL_MOVED,
	/* The outcome is unknown for some keys, but all the other keys were migrated. */
	VERDICT_KEYS_UNKNOWN,
	VERDICT_KEYS_LEFT,
	VERDICT_KEYS_DELETED,
	VERDICT_LOST, /* All keys were migrated, but a user or a setting was lost. */
};

struct movement {
	struct pool pool;
	enum movement_verdict verdict;
	/*
	 * Number of items missing from the inventories of the clusters involved. If this is not 0,
	 * the result is incomplete.
	 */
	size_t gaps;
	/*
	 * The values that had to be assumed for any cluster in the migration, as a bit mask of enum
	 * presumption.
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
	 * True if a command signed with a dummy key that stands in for a real user's signing key.
	 * Set by movement_find_twin_signatures().
	 */
	bool signed_with_twin_keys;
	struct movement_site *sites;
	size_t n_sites;
	struct movement_key *keys; /* Sorted by outcome, location, and label. */
	size_t n_keys;
	struct movement_flow *flows; /* Sorted by source. */
	size_t n_flows;
	struct downgrade *downgrades; /* Sorted by type, location, detail, and label. */
	size_t n_downgrades;
	/* Sorted by the type of copy (backup or HSM), then by cluster, type of loss, and name. */
	struct movement_loss *losses;
	/*
	 * 'n_losses' is the length of the array. 'n_lost' counts only the losses that make the
	 * migration fail.
	 */
	size_t n_losses, n_lost;
	struct survey *survey; /* Private working state, which owns the strings in the results. */
};

/*
 * Analyzes how keys were migrated. 'began' is the time when command recording started, taken from
 * struct journal_report. The caller must call movement_done(), even after a failure.
 */
MUST_CHECK int movement_read(
    struct estate *estate, int64_t began, struct movement *movement, struct error *err);
void movement_done(struct movement *movement);

struct journal_report;
/*
 * In a local replica of a real cluster, dummy keys stand in for the users' signing keys. This
 * function sets 'signed_with_twin_keys' if a recorded command used such a key for a quorum
 * approval, a key registration, or a login.
 */
void movement_find_twin_signatures(struct movement *movement, const struct journal_report *journal);

/*
 * Records the initial state of all clusters and keys, and makes the HSMs record every later change
 * to a key. Pass this function to estate_journal_start().
 */
MUST_CHECK int movement_begin(struct estate *estate, struct error *err);

#endif
