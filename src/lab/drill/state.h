/*
 * Captures the contents of an estate in a form that can be compared between runs of the tested
 * command. Generated IDs and new key material differ in every run, so they are replaced with
 * placeholders.
 *
 * First, read the initial state by calling drill_state_read() with a NULL 'start'. After each run,
 * call it again with the initial state as 'start' to get the final state. Compare two final states
 * with drill_state_compare().
 *
 * The following are not captured:
 * - Session keys, logins, quorum tokens, logs, tags, and CloudHSM Classic resources.
 * - New automatic backups, and each backup's resource policy and NeverExpires setting.
 * - AWS managed KMS keys, and a KMS key's policy, grants, and key store.
 * - The contents of wrap templates, and the value of a new key's ID.
 * - Whether two new keys have the same key material.
 *
 * For passwords, certificates, and the expiration dates of imported KMS key material, the state
 * records only whether they are new.
 */
#ifndef LOCALHSM_LAB_DRILL_STATE_H
#define LOCALHSM_LAB_DRILL_STATE_H

#include "lab/drill.h"

/* The placeholder for the part of a name that differs between runs. */
#define NAME_VARIES "<varies>"

struct drill_state;
struct estate;

/* Lists the passwords that the command set or used during one trial. */
struct password_notes {
	const struct trial_password *items;
	size_t count;
};

/*
 * Reads the estate's contents into a new '*state', which remains valid after the estate is closed.
 * Don't call this function inside a transaction.
 *
 * Before the tested command runs, pass NULL as 'start' to read the initial state. In later calls,
 * pass that initial state as 'start'. The initial state must outlive the later states, and can't be
 * passed to drill_state_compare().
 *
 * 'notes' lists the passwords that the command set, and may be NULL. Without this list, a password
 * that was set on each HSM separately appears to differ between the HSMs.
 */
MUST_CHECK int drill_state_read(struct estate *estate, const struct drill_state *start,
    const struct password_notes *notes, struct drill_state **state, struct error *err);
/* Frees a state. Does nothing if 'state' is NULL. */
void drill_state_free(struct drill_state *state);

/*
 * Lists the differences between the final states of two runs. Both states must have been read with
 * the same 'start' argument. The differences are allocated from 'pool'. Fails with ERR_MEMORY.
 */
MUST_CHECK int drill_state_compare(struct pool *pool, const struct drill_state *baseline,
    const struct drill_state *state, struct drill_differences *differences, struct error *err);
/*
 * Adds a difference for each cluster that has as many HSMs as in the baseline, but more of its
 * original ones. Don't call this for every trial: a correct command can choose an HSM by its random
 * ID, and then keeps different HSMs in each run.
 */
void drill_state_compare_hsms(struct pool *pool, const struct drill_state *baseline,
    const struct drill_state *state, struct drill_differences *differences);

/* Returns true if a cluster has no active HSM, so that its contents couldn't be read. */
bool drill_state_has_empty_cluster(const struct drill_state *state);
/* Returns true if any cluster has a token key with this reference. */
bool drill_state_has_key(const struct drill_state *state, uint64_t reference);
/*
 * Returns true if the key with this reference existed before the tested command ran, and its key
 * material still exists in a cluster or in KMS.
 */
bool drill_state_has_material(const struct drill_state *state, uint64_t reference);
/* Returns true if a cluster or KMS has the secret or private key with this digest. */
bool drill_state_has_digest(
    const struct drill_state *state, const unsigned char digest[TRIAL_DIGEST_LEN]);
/*
 * Returns the number of secret and private keys that existed before the tested command ran, but no
 * longer exist in any cluster or in KMS.
 */
size_t drill_state_count_removed(const struct drill_state *state);

/*
 * Returns true if the tested command created a resource whose name or label contains a digit. Such
 * a name might include a timestamp.
 */
bool drill_state_has_numbered_name(const struct drill_state *state);
/*
 * Finds the key labels and resource names that vary between baseline runs, such as names with
 * timestamps, and derives a pattern for each. Later calls to drill_state_read() replace those names
 * with their patterns. '*patterns' is sorted, and is allocated from 'pool'. Fails with ERR_MEMORY.
 */
MUST_CHECK int drill_state_learn_names(struct drill_state *start,
    struct drill_state *const *baseline, size_t n_baselines, struct pool *pool,
    const char ***patterns, size_t *n_patterns, struct error *err);

/* Describes one user account on one HSM. */
struct drill_login {
	/* The names of the user and the cluster, as they appear in reports. */
	const char *subject, *cluster;
	/* The zero-based index of the HSM, and the number of HSMs in the cluster. */
	size_t hsm, n_hsms;
	bool is_admin, is_locked;
	/* The first bytes of the password's salt, which identify the password. */
	uint64_t verifier;
};
/* Returns all user accounts, grouped by cluster and then by HSM. The array belongs to 'state'. */
const struct drill_login *drill_state_logins(const struct drill_state *state, size_t *count);
void drill_differences_sort(struct drill_differences *differences);

/* Postpones each cluster's next daily backup by this many microseconds. */
MUST_CHECK int drill_postpone_backups(struct estate *estate, int64_t by, struct error *err);

#endif
