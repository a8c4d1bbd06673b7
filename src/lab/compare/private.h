/*
 * Internal interface of the cluster comparison.
 *
 * compare_clusters() creates one struct compare, and compares the source's users before it compares
 * the keys. Each step predicts the effect of the commands that it suggests, and later steps rely on
 * those predictions. For example, a key can be replicated to an owner who hasn't been created yet.
 * The comparison never changes either cluster.
 *
 * A twin is a local replica of a real cluster, built from an inventory. Values that the inventory
 * didn't show are assumed, and no suggested command may depend on an assumed value.
 */
#ifndef LOCALHSM_COMPARE_PRIVATE_H
#define LOCALHSM_COMPARE_PRIVATE_H

#include "base/attributes.h"
#include "base/error.h"
#include "lab/compare.h"
#include "lab/inventory/inventory.h"
#include "localhsm/quorum.h"
#include "partition/partition.h"

#include <stdbool.h>
#include <stddef.h>

struct store;

enum side { SIDE_SOURCE, SIDE_DESTINATION, SIDES };

/*
 * Records whether a user will be able to own or share keys on each cluster after the suggested user
 * commands have run.
 */
struct key_holder {
	const char *name;
	bool is_ready[SIDES];
};

/*
 * A key on the source and its match on the destination. One entry of 'merged' is NULL if only one
 * cluster has the key.
 */
struct merged_pair {
	struct compare *compare;
	const struct merged_key *merged[SIDES];
};

struct key_pairs {
	struct merged_pair *items;
	size_t count;
};

struct compared_cluster {
	struct inventory cluster; /* The cluster's keys are loaded only when they are needed. */
	struct key_index index;   /* An index for finding the cluster's keys by key material. */
	bool takes_one_hsm;       /* True if clients can use keys that exist on only one HSM. */
	/* Numbers of keys and users that the commands suggested so far will add to the cluster. */
	struct key_counts new_keys;
	size_t new_users;
};

struct compare {
	struct pool pool;    /* Owns temporary data that is not part of the result. */
	struct store *store; /* The database that contains the destination cluster. */
	struct compared_cluster sides[SIDES];
	bool clones;
	/* True if the source is in another simulated account, which rules out replication. */
	bool is_apart;
	/*
	 * True if the destination is a replica of the source with dummy keys, so all key material
	 * differs.
	 */
	bool has_other_keys;
	bool by_material; /* True if keys are matched by key material, not by reference. */
	/* True if either cluster is a twin (a local replica) that represents a real cluster. */
	bool by_lists;
	bool has_passwords; /* True if password hashes are compared. */

	/*
	 * The data that was collected from the real clusters, for each side that is a local
	 * replica.
	 */
	struct twin_facts facts[SIDES];
	struct key_pairs pairs;

	/*
	 * compare_users() sets the next four fields. They describe the users after the suggested
	 * commands have run.
	 */
	struct key_holder *holders; /* Sorted by name. */
	size_t n_holders;
	unsigned approvers; /* Number of destination admins who will be able to approve. */
	bool has_more; /* True if some users will need another command after the next comparison. */

	/*
	 * Numbers of keys and users that are missing from the destination and will need capacity
	 * there.
	 */
	/* Keys are counted only if a key might have to be replaced. */
	struct key_counts missing_keys;
	size_t missing_users;
	/*
	 * The owners of keys that will remain on the destination. These users must not be deleted.
	 */
	const char **keepers;
	size_t n_keepers;

	bool deletes_last_copies;
	struct comparison *found;
};

/*
 * Adds a copy of the difference, including its strings, to the result. If the clusters would reject
 * the suggested command, the command is replaced with an explanation.
 */
void compare_add(struct compare *compare, const struct difference *difference);

/*
 * The following functions, in twins.c, report data that is missing from a real cluster's inventory.
 * They report nothing unless 'by_lists' is set.
 */

/*
 * Sets 'by_lists' if either cluster is a local replica of a real cluster, and then loads the data
 * that was collected from the real cluster.
 */
MUST_CHECK int compare_open_twins(struct compare *compare, struct error *err);
/* Adds a DIFFERENCE_UNKNOWN for each cluster-wide setting or list that the inventory is missing. */
void compare_tell_gaps(struct compare *compare);
/* Returns true if the real cluster may have users or keys that are missing from its inventory. */
bool compare_has_gaps(const struct compare *compare, enum side side);
/*
 * Returns true if the setting can be compared. Either it is known for both clusters, or one cluster
 * is a simulated clone that inherited the assumed value.
 */
bool compare_knows(const struct compare *compare, enum shown_fact setting);
/*
 * Returns true if one cluster is a local replica (twin) and the other is a simulated clone of that
 * replica. Both clusters then have the same assumed values.
 */
bool compare_has_rehearsed_clone(const struct compare *compare);
/*
 * Returns the reason why missing inventory data makes the command unsafe, or NULL if the command is
 * safe.
 */
const char *compare_doubt_fix(const struct compare *compare, enum fix fix);
/*
 * Returns the reason why the inventory's data about the user is unreliable, or NULL if the data is
 * reliable. The absence of a user can also be unreliable.
 */
const char *compare_doubt_user(const struct compare *compare, enum side side, const char *name);

/*
 * Describes which properties of two matched keys are unknown, because the inventory doesn't show
 * them.
 */
struct key_doubt {
	enum key_match match;
	const char *reason; /* Why no command may change the key, or NULL if changes are safe. */
	uint64_t presumed[SIDES]; /* A bit mask of each key's assumed attributes. */
	bool lacks_quorum_values[SIDES];
	bool is_partial; /* True if an attribute or quorum value of either key is assumed. */
	/*
	 * The keys as they exist on the real clusters, with their real key check values and public
	 * keys.
	 */
	const struct key_record *real[SIDES];
};
/*
 * Returns true if the keys have different key material, and the real value of 'attribute' is known
 * for both keys.
 */
bool compare_shows_material(const struct key_doubt *doubt, enum key_attribute attribute);
/*
 * Determines which properties of two matched keys are unknown. 'keys' must be the two keys that
 * 'pair' refers to.
 */
struct key_doubt compare_find_unknown_properties(
    const struct merged_pair *pair, const struct key_object *const keys[SIDES]);
/* Adds DIFFERENCE_UNKNOWN entries for the key's unknown properties. */
void compare_report_unknown_key(
    const struct merged_pair *pair, const struct key_doubt *doubt, const char *label);
/*
 * For a key that was found on only one cluster, returns true and sets 'reason' if the other real
 * cluster might also have the key.
 */
bool compare_may_exist_on_both(const struct merged_pair *pair, struct error *reason);
/*
 * Sets 'refusal' if deleting the destination's key is unsafe, because the key might be a copy of a
 * source key or some of its attributes are unknown.
 */
void compare_check_twin_deletion(
    const struct compare *compare, const struct key_record *key, struct error *refusal);

/* Compares the trust anchors and the mutual TLS enforcement level. */
MUST_CHECK int compare_mtls(struct compare *compare, struct error *err);

/* Sets 'missing_users' to the number of source users that the destination doesn't have. */
void compare_count_missing_users(struct compare *compare);

/*
 * A user on the source and on the destination. One entry of 'merged' is NULL if only one cluster
 * has the user.
 */
struct user_pair {
	struct compare *compare;
	const struct merged_user *merged[SIDES];
	const char *name;
	/*
	 * For each cluster, true if 'user replicate' could copy the user from there to a cluster
	 * that doesn't have the user.
	 */
	bool is_copyable[SIDES];
};
/* Returns true if the user exists and is identical on every HSM in the cluster. */
bool user_pair_is_full(const struct user_pair *pair, enum side side);
/* Returns true if at least one HSM in the cluster is missing the user. */
bool user_pair_is_missing(const struct user_pair *pair, enum side side);
/*
 * These functions return true if the user has the same password hash, or the same registered
 * signing key, on both clusters.
 */
bool user_pair_has_same_password(const struct user_pair *pair);
bool user_pair_has_same_key(const struct user_pair *pair);

/* The next command to suggest for one user. */
struct user_step {
	enum fix fix;
	enum side changed;
	enum user_role role;
	/* A bit mask of the differences that the command fixes, indexed by enum difference_kind. */
	unsigned fixes;
	bool has_more; /* True if the next comparison will suggest another command for this user. */
	/*
	 * Why no command is suggested, or NULL to use the default explanation for the difference.
	 */
	const char *reason;
	struct error refusal; /* Provides the storage that 'reason' may point to. */
};
MUST_CHECK int compare_find_step(struct user_pair *pair, struct user_step *step, struct error *err);

/*
 * Compares the source's users or, if 'extra' is true, the users that exist only on the destination.
 * Compare the extra users after the keys, because their keys must be deleted first.
 */
MUST_CHECK int compare_users(struct compare *compare, bool extra, struct error *err);
/*
 * Returns true if the user will be a crypto user on every HSM in the cluster after the suggested
 * commands have run. Call this only after compare_users().
 */
bool compare_is_ready(const struct compare *compare, enum side side, const char *name);

/* Matches the keys of the two clusters, and stores the result in 'pairs'. */
MUST_CHECK int compare_open_keys(struct compare *compare, struct error *err);
MUST_CHECK int compare_keys(struct compare *compare, struct error *err);

/*
 * Matches keys that have the same key material and class, one to one. 'pairs' must be empty, and
 * must have capacity for the keys of both clusters. The source's keys are added first, followed by
 * the keys that exist only on the destination.
 */
MUST_CHECK int compare_pair_by_material(
    struct compare *compare, struct key_pairs *pairs, struct error *err);
/*
 * Looks for a destination key's material on the source. Fills in *record for the destination key,
 * and sets *found to the matching source key or to NULL.
 */
MUST_CHECK int compare_find_in_source(struct compare *compare, const struct key_object *key,
    struct key_record *record, const struct key_record **found, struct error *err);
/* Loads all of a cluster's keys, unless they are already loaded. */
MUST_CHECK int compare_read_keys(struct compare *compare, enum side side, struct error *err);
/* Loads all of a cluster's keys, and indexes them by key material. */
MUST_CHECK int compare_index_keys(struct compare *compare, enum side side, struct error *err);
/*
 * Returns the record of one key in the pair. The key must exist, and the cluster's keys must have
 * been loaded with compare_read_keys().
 */
const struct key_record *compare_record_of(const struct merged_pair *pair, enum side side);

/* Adds all differences between the two keys in a pair to the result. */
MUST_CHECK int compare_merged_pair(const struct merged_pair *pair, struct error *err);
/*
 * Counts the key in 'missing_keys' if the destination is missing the key and could accept it, given
 * enough capacity and the required users.
 */
MUST_CHECK int compare_count_missing(const struct merged_pair *pair, struct error *err);

/*
 * Sets 'refusal' if 'key replicate' would fail to copy the key to cluster 'to'. If 'is_free' is
 * true, the check assumes that any existing key with the same reference was deleted. Returns an
 * error only if the check itself fails.
 */
MUST_CHECK int compare_check_replication(struct compare *compare, enum side to,
    const struct key_object *key, bool is_free, struct error *refusal, struct error *err);
/* Returns the explanation to display for a command that would be rejected. */
const char *compare_reason(const struct error *refusal);

/*
 * Describes whether a destination key can be replaced, which means deleting it and then replicating
 * the source's key.
 */
struct key_exchange {
	struct error refusal; /* Why the key can't be replaced, or ERR_OK if it can. */
	/* True if the key must be replaced, even if its attributes could be changed. */
	bool is_due;
	bool is_held; /* True if no command other than the replacement may be suggested. */
	struct key_doubt doubt;
};
/*
 * Reports the differences between source key 'a' and destination key 'b'. Sets *is_gone to true if
 * the suggested fix is to delete 'b' so that 'a' can be replicated.
 */
MUST_CHECK int compare_key_objects(struct compare *compare, const struct partition *destination,
    const struct key_object *a, const struct key_object *b, const struct key_exchange *exchange,
    bool *is_gone, struct error *err);

#endif
