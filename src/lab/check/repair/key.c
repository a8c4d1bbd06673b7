/*
 * Builds the command that repairs a key that differs between HSMs. The command repeats the change
 * that some HSMs missed.
 */
#include "lab/check/repair/repair.h"

#include "base/array.h"
#include "base/error.h"

#include <string.h>

/*
 * Changes to these key attributes are irreversible. ENDS_FALSE attributes can't be set back to
 * true, and ENDS_TRUE attributes can't be set back to false. If such a change reached only some
 * HSMs, the only way to make the key consistent is to apply the change to the other HSMs too.
 */
#define ENDS_FALSE (ATTRIBUTE(EXTRACTABLE) | ATTRIBUTE(MODIFIABLE))
#define ENDS_TRUE ATTRIBUTE(WRAP_WITH_TRUSTED)

static uint64_t differing_attributes(const struct spread *spread)
{
	return spread->variance ? spread->variance->attributes : 0;
}

static size_t count_attributes(uint64_t attributes)
{
	return (size_t)__builtin_popcountll(attributes);
}

static bool is_false_on_any_hsm(
    const struct key_record *key, const struct spread *spread, enum key_attribute attribute)
{
	return !key_flag(key, attribute) ||
	       (differing_attributes(spread) & ATTRIBUTE_BIT(attribute));
}

static void advise_unmodifiable(struct checker *checker, const struct spread *spread)
{
	const uint64_t older = spread->newest_on != 0 ? spread->held_by & ~spread->newest_on : 0;
	const uint64_t outdated = spread->is_deleted ? spread->held_by : older;

	advise(checker, "The key can't be repaired, because its 'modifiable' attribute is false on "
			"some HSMs. You can remove the inconsistency by replacing the HSMs that "
			"have an outdated copy of the key. However, any users and keys that exist "
			"only on the replaced HSMs would be lost.");
	if (outdated != 0)
		advise(checker, " The following HSMs have an outdated copy of the key: %s.",
		    checker_hsm_names(checker, outdated));
}

/* Keys that are missing from some HSMs */

static bool is_used_by_kms(struct checker *checker, const struct key_record *key)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_kms_key *user = array_find(&key->reference, cluster->kms_keys,
	    cluster->n_kms_keys, sizeof(*cluster->kms_keys), compare_references);

	if (user)
		advise(checker,
		    " Don't delete the remaining copies, because KMS key %s depends on this key.",
		    user->id);
	return user != NULL;
}

/*
 * Deletes the key from the HSMs that still have it. If 'destroyable' is false on one of those HSMs,
 * the repair first sets it to true.
 */
static void finish_deletion(
    struct checker *checker, const struct key_record *key, const struct spread *spread)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *owner = inventory_user(cluster, key->owner);
	const bool is_protected = is_false_on_any_hsm(key, spread, ATTR_DESTROYABLE);
	const bool is_only_copy =
	    check_count_hsms(spread->held_by) == 1 && !cluster->client.takes_one_hsm;
	const bool needs_session =
	    (owner && owner->mfa_on != 0) || (is_protected && key->manage_quorum >= QUORUM_MIN);

	if (is_protected && is_false_on_any_hsm(key, spread, ATTR_MODIFIABLE)) {
		advise_unmodifiable(checker, spread);
		return;
	}
	advise(checker, "Key %s was deleted from some HSMs, but still exists on others.",
	    checker_key_name(checker, key));
	if (is_used_by_kms(checker, key))
		return;
	advise(checker, " Delete the key again.");
	/*
	 * configure-cli can disable the key availability check only if the client is configured for
	 * a single cluster.
	 */
	if (is_only_copy &&
	    (needs_session || cluster->client_has_other_clusters || !cluster->client.is_known)) {
		advise(checker,
		    " Only one HSM still has the key. By default, the client refuses to use or "
		    "delete a key that exists on only one HSM. To turn off this check, run "
		    "'configure-cli --disable-key-availability-check' on a client that has no "
		    "other clusters configured. Then log in as user %s to delete the key.",
		    key->owner);
		return;
	}
	if (!repair_run_as_owner(checker, key, is_protected))
		return;
	if (owner && owner->spread.missing_on != 0)
		advise(checker, " Some HSMs don't have the key owner's account, so logging in "
				"might fail. If the login fails, run the command again.");
	if (is_only_copy)
		steps_add(&checker->command, "configure-cli", "--disable-key-availability-check");
	if (is_protected)
		repair_add_key_step(checker, key, key_attribute_name(ATTR_DESTROYABLE), "true");
	repair_add_key_step(checker, key, NULL, NULL);
	if (is_only_copy)
		steps_finally(&checker->command, "configure-cli --enable-key-availability-check");
}

/*
 * Checks that the key's owner, and every user that the key is shared with, exists on all HSMs in
 * 'hsms'. Returns the name of the first missing user, or NULL if none is missing.
 */
static const char *find_missing_user(
    const struct inventory *cluster, const struct key_record *key, uint64_t hsms)
{
	for (size_t i = 0; i <= key->n_sharees; i++) {
		const struct inventory_user *user =
		    inventory_user(cluster, i == 0 ? key->owner : key->sharees[i - 1]);

		if (user && (hsms & ~user->crypto_user_on))
			return user->name;
	}
	return NULL;
}

/*
 * Looks for an owner or shared user of the key who was deleted and created again, and whose deleted
 * account might remain on an HSM. Returns the first such username, or NULL.
 */
static const char *find_reused_name(const struct inventory *cluster, const struct key_record *key)
{
	for (size_t i = 0; i <= key->n_sharees; i++) {
		const struct inventory_user *user =
		    inventory_user(cluster, i == 0 ? key->owner : key->sharees[i - 1]);

		if (user && user->has_namesake)
			return user->name;
	}
	return NULL;
}

static void await_copy(
    struct checker *checker, const struct key_record *key, const struct spread *spread)
{
	const char *user = find_missing_user(checker->cluster, key, spread->missing_on);
	const char *reused = find_reused_name(checker->cluster, key);
	const enum cluster_state state = checker->cluster->state;
	const uint64_t down = checker->cluster->serving & ~access_responding_hsms(checker->cluster);

	if (user) {
		advise(checker,
		    "The account for user %s is missing from some HSMs. Fix that account first, "
		    "because the cluster copies a key only to HSMs that have its "
		    "users. " NEXT_CHECK,
		    user);
	} else if (reused) {
		advise(checker,
		    "User %s differs between HSMs, and localhsm can't rule out that some HSMs have "
		    "an earlier, deleted account with that name. The cluster doesn't copy keys "
		    "between accounts that might belong to different users. First set the user's "
		    "password again, which also gives the user the keys of any such earlier "
		    "account. " STOP_APPLICATIONS ". " NEXT_CHECK,
		    reused);
	} else if (state != CLUSTER_ACTIVE && state != CLUSTER_DEGRADED) {
		advise(checker, "The key will be copied to the other HSMs when the cluster returns "
				"to the ACTIVE state.");
	} else if ((spread->missing_on & down) != 0 || (spread->held_by & ~down) == 0) {
		advise(checker, "The cluster can't copy the key to or from an HSM that isn't "
				"responding. " CLEAR_FAULTS_FIRST " " NEXT_CHECK);
	} else {
		advise(checker, "The cluster will copy the key to the other HSMs within 5 minutes. "
				"To skip the wait, advance the simulated clock.");
		step_localhsm(checker, "clock", "advance", "--by", "5m");
	}
}

/* Keys that differ between HSMs */

static void set_attribute(struct checker *checker, const struct key_record *key,
    const struct key_view *model, enum key_attribute attribute)
{
	const uint64_t flags = (model->flags | ENDS_TRUE) & ~ENDS_FALSE;
	struct bytes value = BYTES_INIT;

	if (attribute == ATTR_LABEL) {
		bytes_append_text(&value, model->label);
	} else if (attribute == ATTR_ID) {
		bytes_append_text(&value, "0x");
		bytes_append_hex(&value, model->id, model->id_len);
	} else {
		bytes_append_text(&value, flags & ATTRIBUTE_BIT(attribute) ? "true" : "false");
	}
	checker->pool->failed |= bytes_failed(&value);
	if (checker->terms.needs_session && !quoted_is_printable(bytes_text(&value)))
		advise(checker,
		    " The key's label has characters that you can't type in an interactive "
		    "session. Give the key a different label with 'key set-attribute'.");
	else
		repair_add_key_step(
		    checker, key, key_attribute_name(attribute), bytes_text(&value));
	bytes_done(&value);
}

/*
 * Counts the users with whom the key is shared on some HSMs but not on others. If 'are_shared' is
 * true, counts only those who have access to the key on the HSM 'model'. If it is false, counts
 * only those who have no access on that HSM.
 */
static size_t count_shares(const struct spread *spread, uint64_t model, bool are_shared)
{
	size_t count = 0;

	for (size_t i = 0; i < spread->variance->n_shares; i++) {
		const uint64_t shared_on = spread->variance->shares[i].shared_on;

		count += shared_on != spread->held_by && ((shared_on & model) != 0) == are_shared;
	}
	return count;
}

static void set_shares(
    struct checker *checker, const struct key_record *key, uint64_t model, bool are_shared)
{
	const struct spread *spread = check_key_spread(checker->cluster, key);
	char filter[sizeof("key-reference=") + KEY_REFERENCE_SIZE] = "key-reference=";

	key_reference_text(key->reference, filter + strlen(filter));
	for (size_t i = 0; i < spread->variance->n_shares; i++) {
		const struct key_share *share = &spread->variance->shares[i];

		if (share->shared_on == spread->held_by ||
		    ((share->shared_on & model) != 0) != are_shared)
			continue;
		if (key->manage_quorum >= QUORUM_MIN)
			advise(checker,
			    " Don't ask user %s to approve the change, because some HSMs would "
			    "reject that user's signature.",
			    share->user);
		step_cli(checker, "key", are_shared ? "share" : "unshare", "--filter", filter,
		    "--username", share->user, "--role", user_role_name(ROLE_CRYPTO_USER));
	}
}

/*
 * Adds the repair steps that make every HSM's copy of the key match the copy 'model'.
 *
 * The steps may have to both add and remove shared users. If the key has a quorum, users are added
 * first, so that there are always enough approvers. Otherwise, users are removed first, so that the
 * key stays within the limit on shared users.
 */
static void repeat_changes(struct checker *checker, const struct key_record *key,
    const struct key_view *model, uint64_t model_hsm)
{
	const bool has_quorum = key->manage_quorum >= QUORUM_MIN || key->use_quorum >= QUORUM_MIN;
	const struct spread *spread = check_key_spread(checker->cluster, key);
	const uint64_t attributes = differing_attributes(spread);

	/*
	 * Only an admin can set 'trusted', and only the owner can set the other attributes, so a
	 * single command can't do both.
	 */
	if (attributes & ATTRIBUTE(TRUSTED)) {
		if (!repair_run_as_admin(checker, QUORUM_SERVICES))
			return;
		set_attribute(checker, key, model, ATTR_TRUSTED);
		if (attributes != ATTRIBUTE(TRUSTED) ||
		    count_shares(spread, model_hsm, true) + count_shares(spread, model_hsm, false) >
			0)
			advise(checker,
			    " The command repairs only the 'trusted' attribute. User %s must then "
			    "repeat the other changes to the key. " NEXT_CHECK,
			    key->owner);
		return;
	}
	if (!repair_run_as_owner(checker, key, true))
		return;
	if (attributes & (ENDS_FALSE | ENDS_TRUE))
		advise(checker,
		    " This repair can't be undone. It permanently restricts your ability "
		    "to export or modify the key, and it applies to every HSM.");
	set_shares(checker, key, model_hsm, has_quorum);
	set_shares(checker, key, model_hsm, !has_quorum);
	for (enum key_attribute i = 0; i < ATTR_COUNT; i++) {
		if (i != ATTR_MODIFIABLE && (attributes & ATTRIBUTE_BIT(i)))
			set_attribute(checker, key, model, i);
	}
	if (attributes & ATTRIBUTE(MODIFIABLE))
		set_attribute(checker, key, model, ATTR_MODIFIABLE);
}

/*
 * An inconsistent key is repaired by making all of its copies match the copy on one HSM, 'model'.
 * Some users can lose access to the key as a result. Returns true if that would leave the key's
 * quorum with too few approvers. Returns false if the quorum already has too few.
 */
static bool breaks_quorum(
    const struct inventory *cluster, const struct key_record *key, uint64_t model)
{
	const struct spread *spread = check_key_spread(cluster, key);
	const struct approvers now = approvers_for_key_usage(cluster, key);
	const struct approvers then = approvers_for_key_usage_on(cluster, key, model);

	return count_shares(spread, model, false) > 0 && approvers_suffice(&now) &&
	       now.value >= QUORUM_MIN && then.ready_after_repairs < then.value;
}

/*
 * Returns true if it is safe to change the key on all HSMs to match the copy on the HSM 'model'. If
 * it isn't safe, explains why in the finding's advice.
 */
static bool can_make_consistent(
    struct checker *checker, const struct key_record *key, uint64_t model)
{
	const struct spread *spread = check_key_spread(checker->cluster, key);
	const uint64_t attributes = differing_attributes(spread);
	const size_t shares =
	    count_shares(spread, model, true) + count_shares(spread, model, false);
	const size_t choices = shares + count_attributes(attributes & ~(ENDS_FALSE | ENDS_TRUE));
	/*
	 * Determine whether even the most up-to-date HSM ('model') has missed a change to the key.
	 * 'n_missed' is the number of changes that the other HSMs missed. If there are more
	 * differences between the HSMs than those changes explain, 'model' must have missed a
	 * change too.
	 */
	const bool is_model_behind =
	    spread->has_diverged && shares + count_attributes(attributes) > spread->n_missed;
	const char *user = find_missing_user(checker->cluster, key, spread->held_by);

	if (user)
		advise(checker,
		    "The account for user %s is missing from some HSMs. Fix that account "
		    "first. " NEXT_CHECK,
		    user);
	else if (attributes == 0 && shares == 0)
		advise(checker, "Different HSMs store different keys under this key reference. No "
				"repair command is shown, because you must decide which key to "
				"keep. After you choose a key, replace the HSMs that store a "
				"different one. If you don't need any of the keys, delete them.");
	else if ((attributes & ~ATTRIBUTE(MODIFIABLE)) &&
		 is_false_on_any_hsm(key, spread, ATTR_MODIFIABLE))
		advise_unmodifiable(checker, spread);
	else if (choices > 0 && (spread->newest_on == 0 || is_model_behind))
		advise(checker,
		    "No repair command is shown, because the audit logs don't reveal which copy of "
		    "the key is correct. Ask user %s to find the inconsistent attributes and "
		    "shared users with 'key list --verbose'. That user must then set each of those "
		    "attributes to its intended value, and run 'key share' or 'key unshare' for "
		    "each of those users.",
		    key->owner);
	else if (breaks_quorum(checker->cluster, key, model))
		advise(checker, "A user's access to the key was removed on some HSMs, but not on "
				"others. Removing the user's access on all HSMs would leave too "
				"few approvers to meet the key's quorum. For that reason, no "
				"repair command is shown. To keep enough approvers, first share "
				"the key with another user who can approve quorum requests.");
	else
		return true;
	return false;
}

/*
 * Builds the repair command for a key that exists on every HSM, but whose attributes or shared
 * users differ between HSMs.
 */
static int make_consistent(struct checker *checker, const struct key_record *key,
    const struct spread *spread, struct error *err)
{
	const struct inventory *cluster = checker->cluster;
	const size_t hsm =
	    (size_t)__builtin_ctzll(spread->newest_on != 0 ? spread->newest_on : spread->held_by);
	struct key_object model;
	size_t partition = 0;
	int rc;

	if (!can_make_consistent(checker, key, UINT64_C(1) << hsm))
		return 0;
	while (cluster->hsm_indexes[partition] != hsm)
		partition++;
	rc = partition_inspect_key(&cluster->partitions[partition], key->reference, &model, err);
	if (rc != 0)
		return rc;
	advise(checker,
	    "A change to the key was applied to some HSMs, but not to others. Update the key so "
	    "that every copy matches the copy on HSM %s.",
	    cluster->hsms[hsm].hsm_id);
	repeat_changes(checker, key, &model.view, UINT64_C(1) << hsm);
	key_object_done(&model);
	return 0;
}

int repair_key(struct checker *checker, size_t index, struct error *err)
{
	const struct key_record *key = &checker->cluster->keys[index];
	const struct spread *spread = check_key_spread(checker->cluster, key);

	if (spread->missing_on == 0)
		return make_consistent(checker, key, spread, err);
	if (spread->is_deleted)
		finish_deletion(checker, key, spread);
	else
		await_copy(checker, key, spread);
	return 0;
}
