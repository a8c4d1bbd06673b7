/*
 * Predicts whether 'key replicate' would succeed. The prediction assumes that all previously
 * suggested commands have run, and applies the same checks as the HSMs.
 */
#include "base/error.h"
#include "lab/compare/private.h"

const char *compare_reason(const struct error *refusal)
{
	/*
	 * Don't show the standard hint for these two errors. It tells the user to delete keys or
	 * users, which could destroy the last copy of a key.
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
 * Checks that the key's owner and shared users exist on the cluster that will receive the key
 * ('to'). If one is missing, stores an error in 'refusal'. A user counts as existing if an earlier
 * command in the comparison's output would create that user.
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
	    compare_is_disputed(compare, to, missing)
		? "User %s is inconsistent across the %s's HSMs. Repair the user on the real "
		  "cluster before you copy the key"
		: "The key can't be copied until crypto user %s exists on every HSM of the %s "
		  "cluster",
	    missing, to == SIDE_SOURCE ? "source" : "destination");
	refusal->cause = CAUSE_USER_ABSENT;
}

/* Predicts how many keys an HSM will store after all the preceding commands have run. */
static struct partition_outlook predict_key_counts(
    const struct compare *compare, enum side to, size_t hsm, bool is_free, bool is_asymmetric)
{
	const struct compared_cluster *side = &compare->sides[to];
	/*
	 * 'is_free' means that an existing key is being replaced: it is deleted and then replicated
	 * again. In between, the user might replicate other keys and fill the HSM. To be safe,
	 * assume that all of the cluster's missing keys are added first.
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
