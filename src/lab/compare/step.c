/* Which command about a user is next, on the way to making two clusters the same. */
#include "base/error.h"
#include "base/text.h"
#include "lab/compare/private.h"

#include <stdlib.h>
#include <string.h>

#define BIT(kind) (1U << (kind))
#define ALL_KINDS (~0U)
#define LOCK_KINDS (BIT(DIFFERENCE_LOCKED) | BIT(DIFFERENCE_USER_COVERAGE))
#define REGISTRATION_KINDS (BIT(DIFFERENCE_MFA) | BIT(DIFFERENCE_QUORUM))

/*
 * How many more users a side has by then. Who is there, and leaves to come back, must not lose the
 * place to somebody who waits for one.
 */
static int64_t users_to_come(const struct user_pair *pair, enum side side)
{
	return pair->is_stored[side] ? (int64_t)pair->compare->missing_users - 1
				  : (int64_t)pair->compare->sides[side].new_users;
}

/*
 * What the HSMs of the other side would say to user replicate, if they had no such user. Quorum
 * values that are to be lowered have been by then, and those to be raised have not yet.
 */
static int ask_copy(
    struct user_pair *pair, enum side from, struct error *refusal, struct error *err)
{
	const struct compare *compare = pair->compare;
	const struct compared_cluster *side = &compare->sides[1 - from];
	const unsigned *values[SIDES] = {compare->sides[SIDE_SOURCE].cluster.quorum,
	    compare->sides[SIDE_DESTINATION].cluster.quorum};
	unsigned value = values[1 - from][QUORUM_USER];
	struct user_copy copy = {.type = compare->sides[from].cluster.type};
	int64_t more = users_to_come(pair, 1 - from);

	if (from == SIDE_SOURCE && values[SIDE_SOURCE][QUORUM_USER] < value)
		value = values[SIDE_SOURCE][QUORUM_USER];
	memcpy(copy.lineage, compare->sides[from].cluster.lineage, sizeof(copy.lineage));
	for (size_t i = 0; i < side->cluster.n_partitions && !refusal->code; i++) {
		struct partition hsm = side->cluster.partitions[i];
		int rc;

		hsm.row.quorum[QUORUM_USER] = value;
		rc = partition_check_user_insertable(&hsm, &copy, more, refusal);
		if (rc != 0 && error_is_fault((enum error_code)rc)) {
			*err = *refusal;
			return rc;
		}
	}
	return 0;
}

/* Whether the destination has room for the user. */
static int ask_room(const struct user_pair *pair, struct error *refusal, struct error *err)
{
	const struct compared_cluster *side = &pair->compare->sides[SIDE_DESTINATION];
	int64_t more = users_to_come(pair, SIDE_DESTINATION);

	for (size_t i = 0; i < side->cluster.n_partitions && !refusal->code; i++) {
		int rc = partition_check_user_room(&side->cluster.partitions[i], more, refusal);

		if (rc != 0 && error_is_fault((enum error_code)rc)) {
			*err = *refusal;
			return rc;
		}
	}
	return 0;
}

static int ask_copies(struct user_pair *pair, struct error *err)
{
	int rc = 0;

	for (enum side i = SIDE_SOURCE; i < SIDES && rc == 0; i++) {
		struct error refusal = ERROR_INIT;

		pair->is_copyable[i] = false;
		if (!pair->merged[i] || !user_pair_is_full(pair, i))
			continue;
		rc = ask_copy(pair, i, &refusal, err);
		pair->is_copyable[i] = !refusal.code;
	}
	return rc;
}

/* As user replicate finds them: but for the lock. */
static bool is_same(const struct user_pair *pair)
{
	struct user_copy a = {.row = pair->merged[SIDE_SOURCE]->row};
	struct user_copy b = {.row = pair->merged[SIDE_DESTINATION]->row};

	a.row.failures = b.row.failures = 0;
	return partition_user_equal(&a, &b);
}

static bool is_locked(const struct merged_user *merged)
{
	return merged->lock_differs || partition_user_is_locked(&merged->row);
}

static bool is_registered(const struct merged_user *merged)
{
	return merged->registration_differs || merged->row.mfa || merged->row.quorum;
}

/* What the destination's user owns, and what is shared with it, on any HSM. */
static int find_keys(const struct user_pair *pair, bool *has_keys, struct error *err)
{
	const struct compared_cluster *side = &pair->compare->sides[SIDE_DESTINATION];
	const struct key_query query = {.shared_with = pair->name};
	int rc = 0;

	*has_keys = false;
	for (size_t i = 0; rc == 0 && !*has_keys && i < side->cluster.n_partitions; i++) {
		int64_t hsm = side->cluster.partitions[i].row.id;
		struct key_ref *refs = NULL;
		size_t shared = 0;
		uint64_t owned = 0;

		rc = store_key_owned_by(pair->compare->store, hsm, pair->name, &owned, err);
		if (rc == 0)
			rc = store_key_find(pair->compare->store, hsm, &query, &refs, &shared, err);
		free(refs);
		*has_keys = owned > 0 || shared > 0;
	}
	return rc;
}

static void take(struct user_step *step, enum fix fix, unsigned fixes)
{
	step->fix = fix;
	step->fixes = fixes;
}

/* The source */

/*
 * First of all it must know itself what it has: from the destination, where that has the same, and
 * by a new password otherwise. Which of two roles or keys is right is not for a machine to say.
 */
static void step_in_source(const struct user_pair *pair, struct user_step *step)
{
	const struct merged_user *a = pair->merged[SIDE_SOURCE];

	step->changed = SIDE_SOURCE;
	step->role = a->row.role;
	if (a->other_role != ROLE_NONE || a->registration_differs) {
		step->reason =
		    "The source's HSMs have different roles or signing keys for this user. Decide "
		    "which role and signing key are correct, and then make the user consistent on "
		    "the source's HSMs";
		return;
	}
	step->has_more = true;
	if (a->differs)
		take(step, FIX_CHANGE_PASSWORD, LOCK_KINDS);
	else if (pair->merged[SIDE_DESTINATION] && pair->is_copyable[SIDE_DESTINATION] &&
		 is_same(pair))
		take(step, FIX_USER_REPLICATE, BIT(DIFFERENCE_USER_COVERAGE));
	else
		take(step, FIX_USER_CREATE, BIT(DIFFERENCE_USER_COVERAGE));
}

/* The copy of a user who is locked would have another password once this one is unlocked. */
static void step_to_absent(const struct user_pair *pair, struct user_step *step)
{
	const struct merged_user *a = pair->merged[SIDE_SOURCE];
	bool is_copied = pair->is_copyable[SIDE_SOURCE];

	step->role = a->row.role;
	if (step->refusal.code) {
		step->reason = compare_reason(&step->refusal);
		step->has_more = true;
		return;
	}
	if (is_copied && is_locked(a)) {
		step->changed = SIDE_SOURCE;
		step->has_more = true;
		take(step, FIX_CHANGE_PASSWORD, ALL_KINDS);
		return;
	}
	step->has_more = !is_copied;
	take(step, is_copied ? FIX_USER_REPLICATE : FIX_USER_CREATE, BIT(DIFFERENCE_USER));
}

/* The destination */

static bool has_other_role(const struct user_pair *pair)
{
	const struct merged_user *b = pair->merged[SIDE_DESTINATION];

	return b->other_role != ROLE_NONE || b->row.role != pair->merged[SIDE_SOURCE]->row.role;
}

/* Its keys go before it, and what is shared with it is unshared. */
static void step_to_role(const struct user_pair *pair, bool has_keys, struct user_step *step)
{
	const struct merged_user *b = pair->merged[SIDE_DESTINATION];
	bool is_first_wrong = b->row.role != pair->merged[SIDE_SOURCE]->row.role;

	step->has_more = true;
	step->role = is_first_wrong ? b->row.role : b->other_role;
	if (!has_keys)
		take(step, FIX_USER_DELETE, ALL_KINDS);
	else
		step->reason =
		    "To change a user's role, you must delete and re-create the user, but this "
		    "user has access to keys on the destination. Deleting the user revokes the "
		    "user's access to shared keys, and fails if the user owns keys. If you no "
		    "longer need the user's own keys, log in as that user and delete them first";
}

/* What user change-password makes of the registration; a second factor takes it away. */
static bool becomes_same(const struct user_pair *pair, enum fix fix)
{
	const struct user_row *a = &pair->merged[SIDE_SOURCE]->row;
	const struct user_row *b = &pair->merged[SIDE_DESTINATION]->row;
	bool mfa = b->mfa && fix != FIX_DEREGISTER_MFA;
	bool quorum = b->quorum && !b->mfa && fix != FIX_DEREGISTER_QUORUM;

	return a->mfa == mfa && a->quorum == quorum &&
	       ((!mfa && !quorum) || user_pair_has_same_key(pair));
}

static enum fix find_deregistration(const struct user_pair *pair)
{
	const struct user_row *b = &pair->merged[SIDE_DESTINATION]->row;

	if (b->mfa && becomes_same(pair, FIX_DEREGISTER_MFA))
		return FIX_DEREGISTER_MFA;
	return b->quorum && becomes_same(pair, FIX_DEREGISTER_QUORUM) ? FIX_DEREGISTER_QUORUM
								      : FIX_NONE;
}

static bool has_same_registration(const struct user_pair *pair)
{
	const struct user_row *a = &pair->merged[SIDE_SOURCE]->row;
	const struct user_row *b = &pair->merged[SIDE_DESTINATION]->row;

	return a->mfa == b->mfa && a->quorum == b->quorum &&
	       ((!a->mfa && !a->quorum) || user_pair_has_same_key(pair));
}

/* HSMs of the destination that disagree, of whom nothing is deleted. */
static void step_to_coverage(const struct user_pair *pair, struct user_step *step)
{
	const struct merged_user *b = pair->merged[SIDE_DESTINATION];

	if (!b->registration_differs)
		take(step, b->differs ? FIX_CHANGE_PASSWORD : FIX_USER_CREATE, LOCK_KINDS);
	else if (!is_registered(pair->merged[SIDE_SOURCE]))
		take(step, FIX_DEREGISTER_BOTH, LOCK_KINDS | REGISTRATION_KINDS);
	step->has_more = step->fix != FIX_NONE;
}

/* A user who stays: no new password where the old is the same, but to take off a lock. */
static void step_to_keeper(const struct user_pair *pair, bool is_loose, struct user_step *step)
{
	const struct merged_user *a = pair->merged[SIDE_SOURCE],
				 *b = pair->merged[SIDE_DESTINATION];
	bool unlocks = is_locked(b) && !is_locked(a);
	bool is_free = unlocks || is_loose || !pair->compare->has_passwords ||
		       !user_pair_has_same_password(pair);
	enum fix fix =
	    is_free && !has_same_registration(pair) ? find_deregistration(pair) : FIX_NONE;

	step->has_more = true;
	if (fix != FIX_NONE)
		take(step, fix, BIT(DIFFERENCE_LOCKED) | REGISTRATION_KINDS);
	else if (unlocks)
		take(step, FIX_CHANGE_PASSWORD, BIT(DIFFERENCE_LOCKED));
	else
		step->has_more = false;
}

static bool is_alike(const struct user_pair *pair)
{
	return (!pair->compare->has_passwords || user_pair_has_same_password(pair)) &&
	       has_same_registration(pair) &&
	       is_locked(pair->merged[SIDE_SOURCE]) == is_locked(pair->merged[SIDE_DESTINATION]);
}

/* Only who has nothing to lose is deleted, to be copied again. */
static void step_to_other(const struct user_pair *pair, bool has_keys, struct user_step *step)
{
	const struct merged_user *a = pair->merged[SIDE_SOURCE],
				 *b = pair->merged[SIDE_DESTINATION];
	bool is_full = user_pair_is_full(pair, SIDE_DESTINATION);
	bool is_loose = pair->is_copyable[SIDE_SOURCE] && b->row.role == ROLE_CRYPTO_USER &&
			!has_keys && pair->compare->has_passwords &&
			compare_knows(pair->compare, SHOWN_QUORUM);

	if (is_full && is_alike(pair))
		return;
	if (is_full && is_locked(a) && !is_locked(b)) {
		step->changed = SIDE_SOURCE;
		step->has_more = true;
		take(step, FIX_CHANGE_PASSWORD, BIT(DIFFERENCE_LOCKED));
	} else if (!b->differs && !is_full && pair->is_copyable[SIDE_SOURCE] && is_same(pair)) {
		step->has_more = is_locked(b);
		take(step, FIX_USER_REPLICATE, BIT(DIFFERENCE_USER_COVERAGE));
	} else if (is_loose && !is_registered(b)) {
		step->has_more = true;
		take(step, FIX_USER_DELETE, ALL_KINDS);
	} else if (!is_full) {
		step_to_coverage(pair, step);
	} else {
		step_to_keeper(pair, is_loose, step);
	}
}

/* Whose keys stay, stays. */
static void step_to_surplus(const struct user_pair *pair, struct user_step *step)
{
	const struct compare *compare = pair->compare;

	if (text_is_among(pair->name, compare->keepers, compare->n_keepers))
		step->reason = "You can't delete a user who owns keys, and the suggested commands "
			       "leave some of this user's keys on the destination. If you no "
			       "longer need those keys, log in as that user and delete them first";
	else
		take(step, FIX_USER_DELETE, ALL_KINDS);
}

/* Returns true if the user is the same on every HSM of both clusters. */
static bool needs_no_step(const struct user_pair *pair)
{
	return pair->merged[SIDE_DESTINATION] && user_pair_is_full(pair, SIDE_SOURCE) &&
	       user_pair_is_full(pair, SIDE_DESTINATION) && !has_other_role(pair) && is_alike(pair);
}

int compare_find_step(struct user_pair *pair, struct user_step *step, struct error *err)
{
	const struct merged_user *a = pair->merged[SIDE_SOURCE],
				 *b = pair->merged[SIDE_DESTINATION];
	bool has_keys = false;
	int rc = 0;

	*step = (struct user_step){.fix = FIX_NONE,
	    .changed = SIDE_DESTINATION,
	    .role = b ? b->row.role : ROLE_NONE,
	    .refusal = ERROR_INIT};
	if (!a) {
		step_to_surplus(pair, step);
		return compare_guard_step(pair, step, err);
	}
	/* Return early, because ask_copies() counts all users, and find_keys() reads all keys. */
	if (needs_no_step(pair))
		return 0;
	rc = ask_copies(pair, err);
	if (rc == 0)
		rc = b ? find_keys(pair, &has_keys, err) : ask_room(pair, &step->refusal, err);
	if (rc != 0)
		return rc;
	if (!user_pair_is_full(pair, SIDE_SOURCE))
		step_in_source(pair, step);
	else if (!b)
		step_to_absent(pair, step);
	else if (has_other_role(pair))
		step_to_role(pair, has_keys, step);
	else
		step_to_other(pair, has_keys, step);
	return compare_guard_step(pair, step, err);
}
