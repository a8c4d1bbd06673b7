/*
 * Declares the internals of the code that compares two clusters.
 *
 * compare_clusters() compares the source cluster's users first, and then the keys. It suggests
 * commands that fix the differences, but never changes either cluster. Each step assumes that the
 * commands from earlier steps have run. For example, it can suggest replicating a key whose owner
 * will be created by an earlier command.
 *
 * Either cluster can be a twin. A twin uses assumed values for anything that the inventory omits.
 * No suggested command may depend on an assumed value.
 */
#ifndef LOCALHSM_COMPARE_PRIVATE_H
#define LOCALHSM_COMPARE_PRIVATE_H

#include "base/attributes.h"
#include "base/error.h"
#include "lab/check.h"
#include "lab/compare.h"
#include "lab/inventory/inventory.h"
#include "localhsm/quorum.h"
#include "partition/partition.h"

#include <stddef.h>

struct store;

enum side { SIDE_SOURCE, SIDE_DESTINATION, SIDES };

/*
 * Records whether a user will be able to own keys and receive shared keys on each of the two
 * clusters. This assumes that the commands that 'localhsm compare' suggests have already fixed the
 * users.
 */
struct key_holder {
	const char *name;
	bool is_ready[SIDES];
	/* True if the user is ready on the destination once the later commands have run too. */
	bool is_ready_later;
};

/*
 * A key on the source cluster and the matching key on the destination cluster. One entry of
 * 'merged' is NULL if only one cluster has the key.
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
	/* The quorum values that the cluster will have after the commands suggested so far. */
	unsigned quorum[QUORUM_VALUES];
};

struct compare {
	struct pool pool;    /* Owns temporary data that is not part of the result. */
	struct store *store; /* The database that contains the destination cluster. */
	struct compared_cluster sides[SIDES];
	bool clones;
	/*
	 * True if the source and destination clusters are in different estates. Keys and users
	 * can't be replicated between such clusters.
	 */
	bool is_apart;
	/*
	 * True if the destination cluster is a twin of the source cluster. A twin has dummy keys,
	 * so none of its key material matches the source.
	 */
	bool has_other_keys;
	bool by_material; /* True if keys are matched by key material, not by reference. */
	/* True if at least one of the two clusters is a twin. */
	bool by_lists;
	bool has_passwords; /* True if password hashes are compared. */

	/* The real clusters' values, for each side that is a twin. */
	struct twin_facts facts[SIDES];
	struct key_pairs pairs;

	/*
	 * The comparison suggests commands that fix the differences between users. The next four
	 * fields predict the state of the users after those commands run. compare_users() sets
	 * them.
	 */
	struct key_holder *holders; /* The array is sorted by username. */
	size_t n_holders;
	/* Number of admins on the destination cluster who will be able to give quorum approvals. */
	unsigned approvers;
	/* True if some users will still differ after the suggested commands have run. */
	bool has_more;

	/*
	 * The numbers of keys and users that must still be copied to the destination cluster, for
	 * checking whether it has enough capacity. The keys are counted only if a key on the
	 * destination might need to be replaced.
	 */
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
 * A twin's inventory may be incomplete. The following functions, in twins.c and twin-keys.c, handle
 * the missing values, which can't be compared. They report nothing unless 'by_lists' is true.
 */

/*
 * Checks whether either cluster is a twin. If so, sets 'by_lists' and loads the real cluster's
 * values.
 */
MUST_CHECK int compare_open_twins(struct compare *compare, struct error *err);
/*
 * Adds a DIFFERENCE_UNKNOWN entry for each cluster-wide setting or list that wasn't collected from
 * the real cluster.
 */
void compare_tell_gaps(struct compare *compare);
/*
 * Returns true if the cluster is a twin that might be missing some of the real cluster's users or
 * keys.
 */
bool compare_has_gaps(const struct compare *compare, enum side side);
/*
 * Returns true if a setting can be compared between the two clusters. This normally requires both
 * values to be known. The exception is a twin and its simulated clone, which share the same assumed
 * value.
 */
bool compare_knows(const struct compare *compare, enum shown_fact setting);
/*
 * Returns true if one cluster is a twin, and the other is a simulated clone of that twin. Any value
 * that was assumed for the twin is then the same in the clone.
 */
bool compare_has_rehearsed_clone(const struct compare *compare);
/*
 * Returns NULL if it is safe to suggest this type of command. If the command is unsafe because too
 * little data was collected from the real cluster, returns an explanation.
 */
const char *compare_doubt_fix(const struct compare *compare, enum fix fix);
/*
 * Returns NULL if the inventory reliably describes this user, or proves that the user doesn't
 * exist. Otherwise, returns an explanation of the problem.
 */
const char *compare_doubt_user(const struct compare *compare, enum side side, const char *name);
/* Returns true if the cluster is a twin, and the user is inconsistent on the real cluster. */
bool compare_is_disputed(const struct compare *compare, enum side side, const char *name);
/* Returns an explanation if the real key's HSMs might disagree about its label, or else NULL. */
const char *compare_doubt_label(const struct key_record *key);
/* Returns true if the key's label, or the ID of an unlabeled key, looks like a placeholder. */
bool compare_looks_masked(const struct key_view *key);

/*
 * Describes the properties of two matched keys that can't be compared, because they weren't
 * collected from the real clusters.
 */
struct key_doubt {
	enum key_match match;
	/* Explains why it is unsafe to modify the key. NULL if modifying the key is safe. */
	const char *reason;
	/*
	 * For each of the two keys, a bit mask of the attributes that weren't collected from the
	 * real cluster. localhsm assumes values for these attributes.
	 */
	uint64_t presumed[SIDES];
	bool lacks_quorum_values[SIDES];
	/* True if the real value of an attribute or quorum is unknown for either key. */
	bool is_partial;
	/*
	 * The records of the two keys on the real AWS clusters. The simulator itself stores only
	 * dummy keys in their place.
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
/*
 * Reports the key's properties that can't be compared, because they weren't collected from the real
 * cluster. They are added to the result as DIFFERENCE_UNKNOWN entries.
 */
void compare_report_unknown_key(
    const struct merged_pair *pair, const struct key_doubt *doubt, const char *label);
/*
 * Returns true if a key that was found on only one cluster might also exist on the other cluster,
 * whose data is incomplete. In that case, 'reason' receives an explanation.
 */
bool compare_may_exist_on_both(const struct merged_pair *pair, struct error *reason);
/*
 * Sets 'refusal' if it is unsafe to delete a key from the destination cluster. Deletion is unsafe
 * if the key might be a copy of a source key, or if some of its attributes are unknown.
 */
void compare_check_twin_deletion(
    const struct compare *compare, const struct key_record *key, struct error *refusal);

/* Compares the trust anchors and the mutual TLS enforcement level. */
void compare_mtls(struct compare *compare);

/* Sets 'missing_users' to the number of source users that the destination doesn't have. */
void compare_count_missing_users(struct compare *compare);

/*
 * Pairs a user on the source cluster with the same user on the destination cluster. If a cluster
 * doesn't have the user, its entry in 'merged' is NULL.
 */
struct user_pair {
	struct compare *compare;
	const struct merged_user *merged[SIDES];
	const char *name;
	/* For each cluster, true if 'user replicate' could copy this user from that cluster. */
	bool is_copyable[SIDES];
	/* True if the cluster has the user now. 'merged' can describe a predicted state instead. */
	bool is_stored[SIDES];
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
	/*
	 * True if this command fixes only some of the user's differences between the two clusters.
	 */
	bool has_more;
	/*
	 * Explains why no command can be suggested to fix the user. If NULL, a default explanation
	 * is shown.
	 */
	const char *reason;
	struct error refusal; /* Provides the storage that 'reason' may point to. */
};
MUST_CHECK int compare_find_step(struct user_pair *pair, struct user_step *step, struct error *err);

/* Finds the deletions that some HSMs missed. Call this before you compare users or keys. */
MUST_CHECK int compare_read_deletions(struct compare *compare, struct error *err);
/*
 * If an HSM of either cluster missed the deletion of the user or key, these functions return a
 * message that refers to 'localhsm check'. Otherwise, they return NULL.
 */
const char *compare_find_user_deletion(const struct user_pair *pair);
const char *compare_find_key_deletion(const struct merged_pair *pair);
/* Replaces the step's command with a reason if it would break a quorum or a KMS key store. */
MUST_CHECK int compare_guard_step(
    const struct user_pair *pair, struct user_step *step, struct error *err);

/* All the commands to suggest for one user. The pointers are owned by the comparison's pool. */
struct user_repair {
	struct user_step first;
	struct later_fix *later;
	size_t n_later;
	unsigned later_fixes; /* Like 'first.fixes', but for the later commands. */
	bool adds_key_holder; /* True if the user ends up able to own keys on the destination. */
	const char *explanation;
};
/* Fills in 'repair', which must be zero-initialized. */
MUST_CHECK int compare_find_repair(
    struct user_pair *pair, struct user_repair *repair, struct error *err);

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
/* Like compare_is_ready() for the destination, but assumes that the later commands have run. */
bool compare_is_ready_later(const struct compare *compare, const char *name);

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
 * Searches the source cluster for a key with the same key material as 'key', which is on the
 * destination cluster. Sets *found to the match, or to NULL. Also stores a description of 'key' in
 * *record.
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

bool compare_has_same_material(const struct key_object *a, const struct key_object *b);
/* Adds all differences between the two keys in a pair to the result. */
MUST_CHECK int compare_merged_pair(const struct merged_pair *pair, struct error *err);
/*
 * Increments 'missing_keys' if the destination cluster is missing the key and the key could be
 * replicated there. The check ignores whether the HSMs are full and whether the key's users exist.
 */
MUST_CHECK int compare_count_missing(const struct merged_pair *pair, struct error *err);

/*
 * Predicts whether 'key replicate' could copy the key to the cluster 'to'. If not, stores the
 * reason in 'refusal'. Set 'is_free' to assume that any existing key with the same reference is
 * deleted first. Returns an error code only if the prediction itself fails.
 */
MUST_CHECK int compare_check_replication(struct compare *compare, enum side to,
    const struct key_object *key, bool is_free, struct error *refusal, struct error *err);
/* Returns the message that tells the user why a cluster would reject a suggested command. */
const char *compare_reason(const struct error *refusal);

/*
 * Describes whether a destination key can be replaced, which means deleting it and then replicating
 * the source's key.
 */
struct key_exchange {
	struct error refusal; /* Why the key can't be replaced, or ERR_OK if it can. */
	/*
	 * True if the destination's key differs between HSMs, so it must be deleted and replicated
	 * again.
	 */
	bool is_due;
	/*
	 * True if it is unsafe or impossible to change the key's attributes, so a difference can be
	 * fixed only by replacing the key.
	 */
	bool is_held;
	struct key_doubt doubt;
};
/* Adds the later command that replicates a key after its deletion, and the reason for both. */
void compare_complete_replacement(struct difference *difference);
/*
 * Reports the differences between source key 'a' and destination key 'b'. Sets *is_gone to true if
 * the suggested fix is to delete 'b' so that 'a' can be replicated.
 */
MUST_CHECK int compare_key_objects(struct compare *compare, const struct partition *destination,
    const struct key_object *a, const struct key_object *b, const struct key_exchange *exchange,
    bool *is_gone, struct error *err);

#endif
