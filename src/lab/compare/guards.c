/*
 * Withholds the commands that the repair rules of 'localhsm check' forbid.
 *
 * Those rules ignore the users and keys that an inventory marks as deleted. Several commands can
 * break a quorum together, so this file also puts that mark on each approver and key that a
 * suggested command removes. Look for a missed deletion before you suggest a command for the same
 * user or key.
 */
#include "lab/check.h"
#include "lab/compare/private.h"

#include <stdlib.h>

/* Missed deletions */

static bool is_anything_missing(const struct inventory *cluster)
{
	bool is_missing = false;

	for (size_t i = 0; i < cluster->n_users; i++)
		is_missing |= cluster->users[i].spread.missing_on != 0;
	for (size_t i = 0; i < cluster->merged_keys.count; i++)
		is_missing |= cluster->merged_keys.keys[i].holders < cluster->n_partitions;
	return is_missing;
}

int compare_read_deletions(struct compare *compare, struct error *err)
{
	int rc = 0;

	for (enum side side = SIDE_SOURCE; rc == 0 && side < SIDES; side++) {
		if (compare->is_apart || !is_anything_missing(&compare->sides[side].cluster))
			continue;
		rc = compare_read_keys(compare, side, err);
		if (rc == 0)
			rc = inventory_read_history(&compare->sides[side].cluster, err);
	}
	return rc;
}

static const char *explain_missed_deletion(
    const struct compare *compare, enum side side, const char *noun)
{
	return pool_format(&compare->found->pool,
	    "The %s was deleted from some of the %s's HSMs, but still exists on others. To see how "
	    "to finish the deletion, run 'localhsm check --cluster-id %s'",
	    noun, side == SIDE_SOURCE ? "source" : "destination",
	    compare->sides[side].cluster.cluster_id);
}

const char *compare_find_user_deletion(const struct user_pair *pair)
{
	for (enum side side = SIDE_SOURCE; side < SIDES; side++) {
		const struct inventory_user *user =
		    inventory_user(&pair->compare->sides[side].cluster, pair->name);

		if (user && user->spread.is_deleted)
			return explain_missed_deletion(pair->compare, side, "user");
	}
	return NULL;
}

const char *compare_find_key_deletion(const struct merged_pair *pair)
{
	for (enum side side = SIDE_SOURCE; side < SIDES; side++) {
		const struct inventory *cluster = &pair->compare->sides[side].cluster;

		if (pair->merged[side] && cluster->key_spreads &&
		    cluster->key_spreads[pair->merged[side] - cluster->merged_keys.keys].is_deleted)
			return explain_missed_deletion(pair->compare, side, "key");
	}
	return NULL;
}

/* Approvers */

/* Applies the key deletions and the lower quorum values that have been suggested so far. */
static void apply_earlier_commands(struct compare *compare)
{
	struct compared_cluster *side = &compare->sides[SIDE_DESTINATION];
	struct inventory *cluster = &side->cluster;

	for (size_t i = 0; cluster->keys && i < compare->found->count; i++) {
		const struct difference *difference = &compare->found->differences[i];
		const struct key_record *key = NULL;
		uint64_t reference;

		if (difference->fix == FIX_KEY_DELETE &&
		    key_reference_parse(difference->name, &reference, NULL))
			key = inventory_key(cluster, reference);
		if (key)
			cluster->key_spreads[key - cluster->keys].is_deleted = true;
	}
	for (enum quorum_service service = 0; service < QUORUM_VALUES; service++) {
		if (side->quorum[service] >= cluster->quorum[service])
			continue;
		for (size_t i = 0; i < cluster->n_hsms; i++)
			cluster->hsms[i].quorum[service] = side->quorum[service];
	}
}

static bool removes_approver(const struct inventory_user *user, enum fix fix)
{
	if (fix == FIX_USER_DELETE)
		return true;
	if (fix == FIX_DEREGISTER_QUORUM || fix == FIX_DEREGISTER_BOTH)
		return user->quorum_on != 0;
	/* A new password also removes the quorum signing key of a user who has MFA enabled. */
	return (fix == FIX_CHANGE_PASSWORD || fix == FIX_DEREGISTER_MFA) &&
	       (user->mfa_on & user->quorum_on) != 0;
}

static const char *explain_dependent(struct pool *pool, const struct dependent_quorum *quorum)
{
	char reference[KEY_REFERENCE_SIZE];

	if (quorum->service)
		return pool_format(pool,
		    "The repair would remove this user as an approver, and leave too few approvers "
		    "for the '%s' service. First ask another admin to register a signing key, or "
		    "lower the quorum value",
		    quorum->service);
	if (!quorum->key)
		return NULL;
	return pool_format(pool,
	    "The repair would remove this user as an approver, and leave too few approvers for key "
	    "%s. To add an approver, first share that key with another user who has registered a "
	    "signing key",
	    key_reference_text(quorum->key->reference, reference));
}

/* Marks the user as removed, unless a quorum needs the user. In that case, sets '*reason'. */
static int remove_approver(struct compare *compare, const struct user_step *step,
    struct inventory_user *user, const char **reason, struct error *err)
{
	struct inventory *cluster = &compare->sides[step->changed].cluster;
	const bool was_deleted = user->spread.is_deleted;
	struct dependent_quorum quorum;
	const int rc = user->crypto_user_on ? compare_read_keys(compare, step->changed, err) : 0;

	if (rc != 0)
		return rc;
	apply_earlier_commands(compare);
	/* Don't count a twin's inconsistent users, because a real HSM might reject them. */
	for (size_t i = 0; i < cluster->n_users; i++)
		cluster->users[i].spread.is_deleted |= cluster->users[i].is_disputed;
	user->spread.is_deleted = true;
	quorum = check_find_dependent_quorum(cluster, user);
	*reason = explain_dependent(&compare->found->pool, &quorum);
	if (*reason)
		user->spread.is_deleted = was_deleted;
	return 0;
}

static const char *explain_kms_user(struct pool *pool, const struct inventory *cluster)
{
	const char *command = cluster->twin ? "localhsm check --inventory DIRECTORY"
					    : pool_format(pool, "localhsm check --cluster-id %s",
						  cluster->cluster_id);

	return pool_format(pool,
	    "A KMS key store %s on this user's password, so it isn't safe to change only the user. "
	    "If the user is locked or differs between HSMs, run '%s' to see the whole repair",
	    cluster->n_key_stores > 0 ? "depends" : "might depend", command);
}

int compare_guard_step(const struct user_pair *pair, struct user_step *step, struct error *err)
{
	struct inventory *cluster = &pair->compare->sides[step->changed].cluster;
	const struct inventory_user *user = inventory_user(cluster, pair->name);
	const char *reason = NULL;
	int rc = 0;

	if (!user || step->fix == FIX_NONE)
		return 0;
	if (check_may_be_kms_user(cluster, user->name))
		reason = explain_kms_user(&pair->compare->found->pool, cluster);
	else if (removes_approver(user, step->fix))
		rc = remove_approver(
		    pair->compare, step, &cluster->users[user - cluster->users], &reason, err);
	if (reason)
		*step = (struct user_step){.fix = FIX_NONE,
		    .changed = step->changed,
		    .role = step->role,
		    .reason = reason};
	return rc;
}
