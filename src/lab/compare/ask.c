/*
 * Predicts whether 'key replicate' would succeed. The prediction assumes that all previously
 * suggested commands have run, and applies the same checks as the HSMs.
 */
#include "base/error.h"
#include "lab/compare/private.h"

#include <string.h>

const char *compare_reason(const struct error *refusal)
{
	/*
	 * The standard hints for these two errors advise deleting keys or users. That could destroy
	 * the last copy of a key, so return a different message.
	 */
	if (refusal->code == ERR_KEY_LIMIT)
		return "The key can't be copied, because the cluster has reached its maximum "
		       "number of keys";
	if (refusal->code == ERR_USER_LIMIT)
		return "The user can't be added, because the cluster has reached its maximum "
		       "number of users";
	return refusal->hint[0] != '\0' ? refusal->hint : refusal->text;
}

/*
 * Sets 'refusal' if the key's owner, or a user that the key is shared with, is missing from cluster
 * 'to'. A user doesn't count as missing if an earlier suggested command creates that user.
 */
static void check_users_exist(const struct compare *compare, enum side to,
    const struct key_object *key, struct error *refusal)
{
	const struct key_view *view = &key->view;
	const char *missing = compare_is_ready(compare, to, view->owner) ? NULL : view->owner;

	for (size_t i = 0; i < view->n_sharees && !missing; i++) {
		if (!compare_is_ready(compare, to, view->sharees[i].username))
			missing = view->sharees[i].username;
	}
	if (!missing)
		return;
	error_raisef(refusal, ERR_LAB,
	    "The key can't be copied until crypto user %s exists on every HSM of the %s cluster",
	    missing, to == SIDE_SOURCE ? "source" : "destination");
	refusal->cause = CAUSE_USER_ABSENT;
}

/* Predicts how many keys an HSM will store after all the preceding commands have run. */
static struct partition_outlook predict_key_counts(
    const struct compare *compare, enum side to, size_t hsm, bool is_free, bool is_asymmetric)
{
	const struct compared_cluster *side = &compare->sides[to];
	/*
	 * If 'is_free' is true, an existing key will be deleted and then replicated again. Other
	 * keys could be replicated between those two steps and fill the HSM, so count every key
	 * that the cluster is missing.
	 */
	const struct key_counts *more = is_free ? &compare->missing_keys : &side->new_keys;
	struct partition_outlook outlook = {
	    .keys = side->cluster.key_counts[hsm], .is_free = is_free};

	outlook.keys.total += more->total;
	outlook.keys.asymmetric += more->asymmetric;
	if (is_free && outlook.keys.total > 0)
		outlook.keys.total--;
	if (is_free && is_asymmetric && outlook.keys.asymmetric > 0)
		outlook.keys.asymmetric--;
	return outlook;
}

static bool has_enough_hsms(const struct compared_cluster *side)
{
	return side->takes_one_hsm || side->cluster.n_partitions > 1;
}

int compare_check_replication(struct compare *compare, enum side to, const struct key_object *key,
    bool is_free, struct error *refusal, struct error *err)
{
	bool is_asymmetric = key->view.class != KEY_CLASS_SECRET;

	if (!has_enough_hsms(&compare->sides[SIDE_SOURCE]) ||
	    !has_enough_hsms(&compare->sides[SIDE_DESTINATION]))
		error_raise(refusal, ERR_KEY_AVAILABILITY);
	for (size_t i = 0; i < compare->sides[to].cluster.n_partitions && !refusal->code; i++) {
		const struct partition_outlook outlook =
		    predict_key_counts(compare, to, i, is_free, is_asymmetric);
		int rc = partition_check_insertable(
		    &compare->sides[to].cluster.partitions[i], key, &outlook, refusal);

		if (rc != 0 && error_is_fault((enum error_code)rc)) {
			*err = *refusal;
			return rc;
		}
	}
	/*
	 * Check for missing users last, so that a missing user is reported only if nothing else
	 * prevents the key from being replicated.
	 */
	if (!refusal->code)
		check_users_exist(compare, to, key, refusal);
	return 0;
}
