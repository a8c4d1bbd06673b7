/* Gives each key of the plan and of the lists its row. */
#include "lab/verify/private.h"

#include "localhsm/api-kms.h"

#include <string.h>

static const char of_kms_user[] =
    "The key belongs to " KMS_USER ", as whom nobody can log in while its key store is connected.";

/* What KMS keeps of a key. */
#define KMS_FACTS (KIND_FACTS | MATERIAL_FACTS | FACT(ATTR_CURVE) | FACT(ATTR_KEY_LENGTH_BYTES))

/* Counts for the findings. */
struct tally {
	size_t new_keys, unseen, doubted, replaced, inconsistent;
	uint64_t unshown; /* facts that a copy should have, and its list lacks */
};

static const char *or_empty(const char *text)
{
	return text ? text : "";
}

static bool is_in_place(const struct verification *verification)
{
	return verification->plan.kind == DESTINATION_IN_PLACE;
}

/* The plan's word counts. The source's list adds what the plan does not say. */
static void prepare(struct verification *verification, struct planned_key *key)
{
	const struct verify_side *source = &verification->source;
	const uint64_t reference = key->facts.reference;

	if (!verification->knows_material)
		key->facts.known &= ~MATERIAL_FACTS;
	key->claim = FIND_REFERENCE(verification->claims, verification->n_claims, reference);
	key->on_source = FIND_REFERENCE(source->keys, source->n_keys, reference);
	key->wanted = key->facts;
	if (key->on_source) {
		key_record_complete(&key->wanted, key->on_source, ALL_FACTS);
		source->is_paired[key->on_source - source->keys] = true;
	}
	/* A plan that was made after a killed run has that run's transport keys. */
	key->is_transport_key = plan_is_transport_key(&key->wanted);
	key->must_arrive =
	    !key->is_transport_key && (route_moves(key->route) || is_in_place(verification));
	if (!verify_keeps_reference(&verification->plan, key)) {
		key->wanted.known &= ~ORIGIN_FACTS;
		if (key->new_label)
			key_record_set_label(&key->wanted, key->new_label);
	}
}

void verify_add_differences(struct verification *verification, struct row *row, uint64_t which,
    const struct key_record *expected, const struct key_record *actual)
{
	which = key_differences(expected, actual, which);
	for (unsigned fact = 0; fact < KEY_FACTS; fact++) {
		if (which & FACT(fact))
			verify_add_difference(verification, row,
			    &(struct mismatch){key_fact_name(fact), key_value(expected, fact),
				key_value(actual, fact)});
	}
}

/* If the original has changed, the copy is out of date. */
static void compare_source(
    struct verification *verification, const struct planned_key *key, struct row *row)
{
	const size_t first = row->n_differences;
	const struct verify_side *source = &verification->source;

	if (key->on_source)
		verify_add_differences(verification, row,
		    verification->plan.kind == DESTINATION_KMS ? KMS_FACTS : ALL_FACTS, &key->facts,
		    key->on_source);
	else if (!is_in_place(verification) && verify_would_show(source, row->owner))
		verify_add_detail(verification, row, "The source's lists no longer have the key.");
	for (size_t i = first; i < row->n_differences; i++)
		row->differences[i].is_on_source = true;
}

static void judge_absent(struct verification *verification, struct row *row)
{
	const struct verify_side *side = &verification->destination;

	row->result = verify_would_show(side, row->owner) ? RESULT_MISSING : RESULT_UNPROVED;
	if (row->result == RESULT_UNPROVED)
		verify_add_detail(verification, row,
		    "No list of the destination has its owner's keys, so it may be missing.");
	else if (side->has_gaps)
		verify_add_detail(
		    verification, row, "The lists of the destination lack it, but have gaps.");
}

static void judge_copy(struct verification *verification, const struct planned_key *key,
    struct row *row, struct tally *tally)
{
	const struct key_record *copy = key->copy;

	row->new_reference = verify_reference(verification, copy->reference);
	if (verify_keeps_reference(&verification->plan, key) &&
	    copy->reference != key->facts.reference)
		verify_add_difference(verification, row,
		    &(struct mismatch){"key-reference", row->old_reference, row->new_reference});
	verify_add_differences(verification, row, ALL_FACTS, &key->wanted, copy);
	if (copy->is_inconsistent)
		verify_add_difference(
		    verification, row, &(struct mismatch){"coverage", "full", "inconsistent"});
	verify_prove(verification, row, &key->wanted, copy);
	if (!key_value(copy, ATTR_KEY_TYPE)) {
		verify_add_detail(
		    verification, row, "The lists show only its reference and its label.");
		return;
	}
	tally->unshown |= key->wanted.known & ~copy->known;
	if (!key_evidence(copy).digits)
		verify_add_detail(verification, row, "The lists show nothing of its material.");
	else if (!key_evidence(&key->wanted).digits)
		verify_add_detail(verification, row, "Nothing shows the material of the original.");
}

/* An unproved key has only the run's word, so it matters what that is about. */
static void weigh_claim(struct verification *verification, struct row *row, struct tally *tally)
{
	const struct claim *claim = row->claim;

	if (row->result != RESULT_UNPROVED || !row->is_planned)
		return;
	if (row->new_reference[0] == '\0') {
		tally->unseen++;
	} else if (!claim) {
		verify_add_detail(verification, row, "No CSV of the run has the key.");
	} else if (strcmp(claim->result, "moved") != 0) {
		tally->doubted++;
	} else if (strcmp(claim->new_reference, row->new_reference) != 0) {
		verify_add_detail(
		    verification, row, "The run's proof is of another key than this one.");
		tally->replaced++;
	}
}

static struct row begin_row(struct verification *verification, const struct planned_key *key)
{
	const struct key_record *original =
	    key_value(&key->facts, ATTR_LABEL) ? &key->facts : &key->wanted;
	const char *owner = key_value(&key->wanted, FACT_OWNER);

	return (struct row){
	    .name = or_empty(key_value(original, ATTR_LABEL)),
	    .old_reference = verify_reference(verification, key->facts.reference),
	    .new_reference = "",
	    .owner = owner || !key->copy ? owner : key_value(key->copy, FACT_OWNER),
	    .route = key->route < ROUTES ? route_name(key->route) : NULL,
	    .is_planned = key->must_arrive,
	    .claim = key->claim,
	};
}

static void end_row(struct verification *verification, struct row *row)
{
	if (row->owner && strcmp(row->owner, KMS_USER) == 0 &&
	    (row->result == RESULT_UNPROVED || row->result == RESULT_EXTRA)) {
		row->result = RESULT_UNPROVED;
		verify_add_detail(verification, row, of_kms_user);
	}
	if (row->is_planned) {
		row->fails = row->result == RESULT_MISSING || row->result == RESULT_DIFFERS;
		verification->planned[row->result]++;
	}
	verify_add_row(verification, &verification->keys, row);
}

static void leave(struct verification *verification, const struct planned_key *key, struct row *row)
{
	row->detail = key->reason ? key->reason : "The plan does not select the key.";
	verify_add_row(verification, &verification->left, row);
	if (is_of_kms_user(&key->wanted)) {
		row->result = RESULT_UNPROVED;
		row->detail = "The plan leaves it behind.";
		end_row(verification, row);
	}
}

static void judge(
    struct verification *verification, const struct planned_key *key, struct tally *tally)
{
	struct row row = begin_row(verification, key);

	if (!key->must_arrive && !key->copy) {
		leave(verification, key, &row);
		return;
	}
	if (verification->plan.kind == DESTINATION_KMS)
		verify_judge_kms_key(verification, key, &row);
	else if (key->copy)
		judge_copy(verification, key, &row, tally);
	else
		judge_absent(verification, &row);
	if (key->must_arrive)
		compare_source(verification, key, &row);
	else
		verify_add_detail(
		    verification, &row, "The plan leaves it behind, but the clone has it.");
	if (row.n_differences > 0 && row.result != RESULT_MISSING)
		row.result = key->must_arrive ? RESULT_DIFFERS : RESULT_EXTRA;
	tally->inconsistent += key->on_source && key->on_source->is_inconsistent;
	weigh_claim(verification, &row, tally);
	end_row(verification, &row);
}

static struct row begin_extra_row(const struct key_record *key)
{
	return (struct row){.name = or_empty(key_value(key, ATTR_LABEL)),
	    .old_reference = "",
	    .new_reference = "",
	    .owner = key_value(key, FACT_OWNER),
	    .result = RESULT_EXTRA};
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
		row.fails = true;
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

static void add_unplanned_keys(struct verification *verification, struct tally *tally)
{
	for (size_t i = 0; i < verification->source.n_keys; i++) {
		const struct key_record *key = &verification->source.keys[i];
		struct row row = begin_extra_row(key);

		if (verification->source.is_paired[i])
			continue;
		row.old_reference = verify_reference(verification, key->reference);
		row.detail = "The source has this key, and the plan lacks it.";
		if (take_from_clone(verification, key)) {
			row.new_reference = row.old_reference;
			verify_add_detail(verification, &row, "The clone has it, too.");
		} else if (!is_of_kms_user(key)) {
			tally->new_keys++;
		}
		end_row(verification, &row);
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
		row.detail =
		    verify_was_there(verification, key)
			? "The destination had this key before the migration."
			: "The destination has this key, and the plan does not put it there.";
		if (key->is_inconsistent)
			verify_add_detail(verification, &row, "Its HSMs disagree about it.");
		end_row(verification, &row);
	}
}

static void report_unshown(struct verification *verification, uint64_t unshown)
{
	struct bytes text = BYTES_INIT;

	for (unsigned fact = 0; fact < KEY_FACTS; fact++) {
		if (unshown & FACT(fact))
			bytes_append_format(&text, "%s%s",
			    text.len > 0 ? ", "
					 : "What the destination's lists lack of some keys: ",
			    key_fact_name(fact));
	}
	bytes_append_char(&text, '.');
	verify_unchecked(verification, pool_take(&verification->pool, &text));
}

static void report(struct verification *verification, const struct tally *tally)
{
	verification->new_keys = tally->new_keys;
	if (tally->new_keys > 0)
		verify_warn(verification, TOPIC_NEW_KEYS,
		    "The source has %zu %s that the plan lacks, and that the run did not move. "
		    "Plan "
		    "again from fresh lists before you give up the source.",
		    COUNTED(tally->new_keys, "key"));
	if (tally->inconsistent > 0)
		verify_warn(verification, TOPIC_CLUSTER,
		    "The HSMs of the source disagree about %zu planned %s.",
		    COUNTED(tally->inconsistent, "key"));
	if (tally->unseen > 0)
		verify_warn(verification, TOPIC_LISTS,
		    "The lists do not show whether %zu planned %s arrived.", tally->unseen,
		    plural(tally->unseen, "key has", "keys have"));
	if (tally->doubted > 0)
		verify_warn(verification, TOPIC_RESULTS,
		    "The run's CSV does not claim to have moved and proved %zu unproved %s. Run "
		    "migrate.sh again.",
		    COUNTED(tally->doubted, "key"));
	if (tally->replaced > 0)
		verify_warn(verification, TOPIC_RESULTS,
		    "For %zu unproved %s, the run's CSV names another copy than the lists have. "
		    "The "
		    "CSV is of another run, or the copy was replaced. Run migrate.sh again.",
		    COUNTED(tally->replaced, "key"));
	if (tally->unshown != 0)
		report_unshown(verification, tally->unshown);
}

void verify_check_keys(struct verification *verification)
{
	const struct migration_plan *plan = &verification->plan;
	struct tally tally = {0};

	for (size_t i = 0; i < plan->n_keys; i++)
		prepare(verification, &plan->keys[i]);
	if (plan->kind == DESTINATION_KMS)
		verify_pair_kms_keys(verification);
	else
		verify_pair_keys(verification);
	for (size_t i = 0; i < plan->n_keys; i++) {
		if (!plan->keys[i].is_transport_key)
			judge(verification, &plan->keys[i], &tally);
	}
	add_transport_keys(verification, &verification->source);
	add_transport_keys(verification, &verification->destination);
	add_unplanned_keys(verification, &tally);
	add_extra_keys(verification);
	verify_add_extra_kms_keys(verification);
	report(verification, &tally);
}
