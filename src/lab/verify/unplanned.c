/* Reports the keys that exist on either cluster but aren't in the migration plan. */
#include "lab/verify/private.h"

static struct row begin_extra_row(const struct key_record *key)
{
	return (struct row){.name = or_empty(key_value(key, ATTR_LABEL)),
	    .old_reference = "",
	    .new_reference = "",
	    .owner = key_value(key, FACT_OWNER),
	    .result = RESULT_EXTRA,
	    .state = STATE_NONE};
}

/*
 * Returns true if a key might be a transport key: it has a reserved label, and didn't exist when
 * the migration plan was created. Always returns false for the oldest plan format, which doesn't
 * record the keys that already existed.
 */
static bool may_be_transport_key(
    const struct verification *verification, const struct key_record *key)
{
	return verification->plan.has_attributes && plan_has_transport_label(key) &&
	       !verify_is_preexisting(verification, key);
}

static void add_transport_keys(struct verification *verification, const struct verify_side *side)
{
	for (size_t i = 0; i < side->n_keys; i++) {
		const struct key_record *key = &side->keys[i];
		struct row row = begin_extra_row(key);
		const bool is_certain = plan_is_transport_key(key);
		const char *reference;

		if (!is_certain && (side->is_paired[i] || !may_be_transport_key(verification, key)))
			continue;
		side->is_paired[i] = true;
		reference = verify_reference(verification, key->reference);
		*(side == &verification->source ? &row.old_reference : &row.new_reference) =
		    reference;
		row.state = STATE_FAILED;
		row.has_finding = true;
		row.detail =
		    is_certain
			? "This is a transport key that the runbook created."
			: "This key might be left over from a migration. The key isn't in the "
			  "plan, and it has a label that the runbook uses for transport keys.";
		verify_add_row(verification, &verification->keys, &row);
		verify_fail(verification, TOPIC_TRANSPORT_KEY,
		    "The transport key %s of user %s still exists on the %s cluster%s. %s",
		    reference, row.owner, side->name, key->is_inconsistent ? " (on some HSMs)" : "",
		    is_certain
			? "Unless a migration is still running, delete the key with 'key delete'. "
			  "Alternatively, run migrate.sh again from the directory whose run "
			  "created the key."
			: "This key has a label that the runbook uses for transport keys. However, "
			  "the key's 'id' attribute suggests that the runbook didn't create it. If "
			  "you created this key for another purpose, change its label.");
	}
}

/*
 * Returns the cloned cluster's copy of a source key that isn't in the migration plan, or NULL. The
 * clone has such a copy if the key was created after planning, but before the source was backed up.
 */
static const struct key_record *claim_copy_on_clone(
    const struct verification *verification, const struct key_record *key)
{
	const struct verify_side *side = &verification->destination;
	const struct key_record *copy = FIND_REFERENCE(side->keys, side->n_keys, key->reference);

	if (!is_clone(&verification->plan) || !copy || side->is_paired[copy - side->keys] ||
	    key_differences(key, copy, KIND_FACTS | MATERIAL_FACTS | FACT(ATTR_LABEL)) != 0)
		return NULL;
	side->is_paired[copy - side->keys] = true;
	return copy;
}

static void compare_carried_key(struct verification *verification, const struct key_record *key,
    const struct key_record *copy, struct row *row)
{
	row->new_reference = row->old_reference;
	verify_add_detail(verification, row, "The destination also has this key.");
	verify_compare_copy(verification, row, key, copy);
	verify_check_approvers(verification, copy, row);
}

/*
 * Returns true if the key might be older than the migration plan, even though the plan doesn't list
 * it. This is possible if the plan was created without the key list of the key's owner. For kmsuser
 * and for excluded users, an admin's key list is sufficient.
 */
static bool may_predate_plan(const struct migration_plan *plan, const struct key_record *key)
{
	const struct planned_user *owner = verify_find_user(plan, key->owner);

	if (key_knows(key, FACT(FACT_OWNER)))
		return owner && owner->is_unlisted &&
		       (!plan->has_admin_list ||
			   (!owner->is_waived && !verify_is_kms_user_key(key)));
	for (size_t i = 0; !plan->has_admin_list && i < plan->n_users; i++) {
		if (plan->users[i].is_unlisted)
			return true;
	}
	return false;
}

/*
 * Returns true if the --filter option accounts for all source keys that are missing from the
 * migration plan. The oldest plan format records only the number of keys that the filter excluded,
 * so this function compares the counts.
 */
static bool are_all_filtered(const struct verification *verification)
{
	const struct verify_side *source = &verification->source;
	size_t count = 0;

	for (size_t i = 0; i < source->n_keys; i++)
		count += !source->is_paired[i];
	return count == verification->plan.n_unnamed;
}

static void judge_new_key(struct verification *verification, const struct key_record *key,
    struct row *row, bool is_filtered)
{
	const bool lacks_attributes = may_predate_plan(&verification->plan, key);
	const struct key_record *copy = claim_copy_on_clone(verification, key);

	row->detail = lacks_attributes ? "This key is not in the plan, because the owner's keys "
					 "couldn't be listed when the plan was created."
				       : "This key exists on the source, but is not in the plan.";
	if (copy)
		compare_carried_key(verification, key, copy, row);
	if (copy && row->n_differences == 0) {
		verify_count_key(verification, row,
		    key_evidence(key).digits && !verify_lacks_evidence(verification, row, key, copy)
			? STATE_VERIFIED
			: STATE_UNVERIFIABLE);
	} else if (is_filtered || (verification->request.allows_new_keys && !lacks_attributes)) {
		row->waiver = is_filtered ? WAIVER_FILTER : WAIVER_USER;
		verify_count_key(verification, row, STATE_NOT_REQUIRED);
	} else {
		verify_count_key(
		    verification, row, lacks_attributes ? STATE_MISSING_DATA : STATE_FAILED);
		++*(lacks_attributes ? &verification->undecided_keys : &verification->new_keys);
	}
	verify_explain_owner(verification, row);
	verify_add_row(verification, &verification->keys, row);
}

static void add_new_keys(struct verification *verification)
{
	const bool is_filtered = are_all_filtered(verification);
	size_t allowed = 0;

	for (size_t i = 0; i < verification->source.n_keys; i++) {
		const struct key_record *key = &verification->source.keys[i];
		struct row row = begin_extra_row(key);

		if (verification->source.is_paired[i])
			continue;
		row.old_reference = verify_reference(verification, key->reference);
		judge_new_key(verification, key, &row, is_filtered);
		allowed += row.waiver == WAIVER_USER;
	}
	if (verification->new_keys > 0)
		verify_fail(verification, TOPIC_NEW_KEYS,
		    "The source has %zu %s that the plan doesn't include. To migrate the new keys, "
		    "create a new plan from a fresh inventory and run it. To pass verification "
		    "without migrating the new keys, specify --allow-new-keys.",
		    COUNTED(verification->new_keys, "key"));
	if (allowed > 0)
		verify_warn(verification, TOPIC_NEW_KEYS,
		    "The source has %zu %s that the plan doesn't include. Because you specified "
		    "--allow-new-keys, new keys don't cause verification to fail.",
		    COUNTED(allowed, "key"));
}

/* Warns about each copy that an earlier plan created, and whose original has been deleted since. */
static void add_orphaned_copies(struct verification *verification)
{
	const struct verify_side *from = &verification->source, *to = &verification->destination;

	for (size_t i = 0; i < verification->n_recorded_copies; i++) {
		const struct recorded_copy *record = &verification->recorded_copies[i];
		const struct key_record *original =
		    FIND_REFERENCE(from->keys, from->n_keys, record->original);
		const struct key_record *copy = FIND_REFERENCE(to->keys, to->n_keys, record->copy);
		struct row row;

		if (!from->cluster || !copy || to->is_paired[copy - to->keys] ||
		    copy->is_generated || (original && verify_may_be_wrapped_copy(original, copy)))
			continue;
		to->is_paired[copy - to->keys] = true;
		row = begin_extra_row(copy);
		row.new_reference = verify_reference(verification, copy->reference);
		row.detail = "The runbook copied this key for an earlier plan, but the source's "
			     "inventory doesn't have the original.";
		verify_add_row(verification, &verification->keys, &row);
		verify_warn(verification, TOPIC_CLUSTER,
		    "The runbook created key %s on the destination for an earlier plan, but the "
		    "source's inventory doesn't have the original. Before cutover, check whether "
		    "applications should still use that key.",
		    row.new_reference);
	}
}

static void add_extra_keys(struct verification *verification)
{
	for (size_t i = 0; i < verification->destination.n_keys; i++) {
		const struct key_record *key = &verification->destination.keys[i];
		struct row row = begin_extra_row(key);

		if (verification->destination.is_paired[i])
			continue;
		row.new_reference = verify_reference(verification, key->reference);
		row.detail = verify_is_preexisting(verification, key)
				 ? "The destination already had this key before the migration."
				 : "This key exists only on the destination, and is not part of "
				   "the migration.";
		if (key->is_inconsistent)
			verify_add_detail(verification, &row,
			    "This key is inconsistent across the destination's "
			    "HSMs.");
		verify_explain_owner(verification, &row);
		verify_add_row(verification, &verification->keys, &row);
	}
}

void verify_add_unplanned_keys(struct verification *verification)
{
	add_transport_keys(verification, &verification->source);
	add_transport_keys(verification, &verification->destination);
	add_new_keys(verification);
	add_orphaned_copies(verification);
	add_extra_keys(verification);
	verify_add_extra_kms_keys(verification);
}
