/* The keys that the lists show and the plan lacks: new ones, transport keys, and the destination's.
 */
#include "lab/verify/private.h"

static struct row begin_extra_row(const struct key_record *key)
{
	return (struct row){.name = or_empty(key_value(key, ATTR_LABEL)),
	    .old_reference = "",
	    .new_reference = "",
	    .owner = key_value(key, FACT_OWNER),
	    .result = RESULT_EXTRA,
	    .end = END_NONE};
}

/* The label suffices if the key is newer than the plan. Early plans do not have all keys. */
static bool may_be_transport_key(
    const struct verification *verification, const struct key_record *key)
{
	return verification->plan.has_attributes && plan_has_transport_label(key) &&
	       !verify_was_there(verification, key);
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
		row.end = END_FAILED;
		row.has_finding = true;
		row.detail = is_certain
				 ? "It is a transport key of a runbook."
				 : "It has the label of a transport key, and the plan lacks it.";
		verify_add_row(verification, &verification->keys, &row);
		verify_fail(verification, TOPIC_TRANSPORT_KEY,
		    "The transport key %s of %s is left on the %s%s. %s", reference, row.owner,
		    side->name, key->is_inconsistent ? ", on some HSMs" : "",
		    is_certain
			? "Run migrate.sh again, or delete the key."
			: "Its id is not a runbook's: if the key is yours, change its label.");
	}
}

/* A backup also carries a key that is newer than the plan. */
static bool take_from_clone(const struct verification *verification, const struct key_record *key)
{
	const struct verify_side *side = &verification->destination;
	const struct key_record *copy = FIND_REFERENCE(side->keys, side->n_keys, key->reference);

	if (!is_clone(&verification->plan) || !copy || side->is_paired[copy - side->keys] ||
	    key_differences(key, copy, ALL_FACTS) != 0)
		return false;
	side->is_paired[copy - side->keys] = true;
	return true;
}

/* If the plan lacked the owner's list, nothing shows that the key is newer. */
static bool may_be_old(const struct migration_plan *plan, const struct key_record *key)
{
	const struct planned_user *owner = verify_find_user(plan, key->owner);

	return owner && owner->is_unlisted && !owner->is_waived && !is_of_kms_user(key);
}

/* A plan of the first version says only how many keys its filter has left out. */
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
	const bool is_unseen = may_be_old(&verification->plan, key);

	row->detail = is_unseen ? "The source has this key, and the plan lacked its owner's list."
				: "The source has this key, and the plan lacks it.";
	if (take_from_clone(verification, key)) {
		row->new_reference = row->old_reference;
		verify_add_detail(verification, row, "The clone has it, too.");
		verify_settle_key(
		    verification, row, key_evidence(key).digits ? END_MET : END_LIMIT);
	} else if (is_of_kms_user(key) && !is_clone(&verification->plan)) {
		row->detail = KEY_STORE_STAYS;
		verify_waive_key(verification, row, WAIVER_FINAL);
		return;
	} else if (is_filtered || (verification->request.allows_new_keys && !is_unseen)) {
		row->waiver = is_filtered ? WAIVER_FILTER : WAIVER_USER;
		verify_settle_key(verification, row, END_WAIVED);
	} else {
		verify_settle_key(verification, row, is_unseen ? END_GAP : END_FAILED);
		++*(is_unseen ? &verification->open_keys : &verification->new_keys);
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
		    "The source has %zu %s that the plan lacks, and that the run did not move. "
		    "Plan "
		    "again from fresh lists and run that plan, or give --allow-new-keys.",
		    COUNTED(verification->new_keys, "key"));
	if (allowed > 0)
		verify_warn(verification, TOPIC_NEW_KEYS,
		    "--allow-new-keys waives %zu %s that the plan lacks, and that only the source "
		    "has.",
		    COUNTED(allowed, "key"));
}

static void add_extra_keys(struct verification *verification)
{
	for (size_t i = 0; i < verification->destination.n_keys; i++) {
		const struct key_record *key = &verification->destination.keys[i];
		struct row row = begin_extra_row(key);

		if (verification->destination.is_paired[i])
			continue;
		row.new_reference = verify_reference(verification, key->reference);
		row.detail =
		    verify_was_there(verification, key)
			? "The destination had this key before the migration."
			: "The destination has this key, and the plan does not put it there.";
		if (key->is_inconsistent)
			verify_add_detail(verification, &row, "Its HSMs disagree about it.");
		verify_explain_owner(verification, &row);
		verify_add_row(verification, &verification->keys, &row);
	}
}

void verify_add_unplanned_keys(struct verification *verification)
{
	add_transport_keys(verification, &verification->source);
	add_transport_keys(verification, &verification->destination);
	add_new_keys(verification);
	add_extra_keys(verification);
	verify_add_extra_kms_keys(verification);
}
