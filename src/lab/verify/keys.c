/* Gives each key of the plan its row and its end. */
#include "lab/verify/private.h"

#include "localhsm/api-kms.h"

#include <string.h>

static const char of_kms_user[] =
    "The key belongs to " KMS_USER ", as whom nobody can log in while its key store is connected.";

/* What KMS keeps of a key. */
#define KMS_FACTS (KIND_FACTS | MATERIAL_FACTS | FACT(ATTR_CURVE) | FACT(ATTR_KEY_LENGTH_BYTES))

/* What a list shows in place of a byte that is not UTF-8. */
#define REPLACEMENT_CHARACTER "\xef\xbf\xbd"

/* Counts for the findings. */
struct tally {
	size_t unshown_keys, doubted, replaced, unfinished, inconsistent, inexact;
	uint64_t unshown; /* facts that a copy should have, and its list lacks */
};

/* Decides whether the key is owed. */
static void oblige(const struct migration_plan *plan, struct planned_key *key)
{
	const bool keeps_all = is_in_place(plan) || is_clone(plan);
	struct planned_user *owner =
	    key->is_unseen ? verify_find_user(plan, key->wanted.owner) : NULL;

	if (owner && !key_is_described(&key->facts))
		owner->is_unlisted = true;
	if (is_in_place(plan) && key->waiver == WAIVER_FILTER)
		key->waiver = WAIVER_NONE;
	if (key->waiver == WAIVER_NONE && !is_in_place(plan) &&
	    (key->route == ROUTE_ROTATE || key->route == ROUTE_STAYS))
		key->waiver = WAIVER_FINAL;
	if (key->waiver == WAIVER_NONE && key->is_unseen && !keeps_all &&
	    is_of_kms_user(&key->wanted)) {
		key->waiver = WAIVER_FINAL;
		key->reason = KEY_STORE_STAYS;
	}
	/* A plan that was made after a killed run has that run's transport keys. */
	key->is_transport_key = plan_is_transport_key(&key->wanted);
	key->must_arrive = !key->is_transport_key && key->waiver == WAIVER_NONE &&
			   (route_moves(key->route) || is_in_place(plan) ||
			       (key->is_unseen && keeps_all && key->on_source));
}

/* Whether another key has taken the reference of one that the plan waives. */
static bool is_superseded(const struct migration_plan *plan, const struct planned_key *key)
{
	return key->on_source && !is_clone(plan) && !is_in_place(plan) &&
	       (key->waiver == WAIVER_FINAL || key->waiver == WAIVER_FILTER) &&
	       key_differences(&key->facts, key->on_source, KIND_FACTS | MATERIAL_FACTS) != 0;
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
	oblige(&verification->plan, key);
	if (is_superseded(&verification->plan, key))
		source->is_paired[key->on_source - source->keys] = false;
	if (!verify_keeps_reference(&verification->plan, key)) {
		key->wanted.known &= ~ORIGIN_FACTS;
		if (key->new_label)
			key_record_set_label(&key->wanted, key->new_label);
		else if (key->earlier_copy != 0 && key->wanted.label[0] == '\0')
			key_record_set_label(
			    &key->wanted, verify_reference(verification, reference));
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
	else if (!is_in_place(&verification->plan) && verify_would_show(source, row->owner))
		verify_add_detail(verification, row, "The source's lists no longer have the key.");
	for (size_t i = first; i < row->n_differences; i++)
		row->differences[i].is_on_source = true;
}

/* An admin's list has the keys of a key store, which no other list has. */
static bool would_show(const struct verify_side *side, const char *owner)
{
	return verify_would_show(side, owner) ||
	       (side->cluster && side->cluster->lists.has_admin_list &&
		   (!owner || strcmp(owner, KMS_USER) == 0));
}

static void judge_absent(
    struct verification *verification, const struct planned_key *key, struct row *row)
{
	const struct verify_side *side = &verification->destination;

	row->result = would_show(side, row->owner) ? RESULT_MISSING : RESULT_UNPROVED;
	if (row->result == RESULT_UNPROVED)
		verify_add_detail(verification, row,
		    "No list of the destination has its owner's keys, so it may be missing.");
	else if (side->has_gaps)
		verify_add_detail(
		    verification, row, "The lists of the destination lack it, but have gaps.");
	else if (key->is_unseen && is_clone(&verification->plan))
		verify_add_detail(verification, row,
		    "The plan could not see it. Have an admin copy it with 'key replicate'.");
}

static void add_clash(
    struct verification *verification, const struct label_clash *clash, struct row *row)
{
	struct pool *pool = &verification->pool;

	verify_add_difference(verification, row,
	    &(struct mismatch){"keys-with-label", pool_format(pool, "%zu", clash->expected),
		pool_format(pool, "%zu", clash->actual)});
	verify_add_detail(verification, row,
	    pool_format(pool,
		"Under this label, %s also finds %s on the destination. Give that key another "
		"label, or delete it.",
		clash->user, verify_reference(verification, clash->other)));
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
	if (key->clash.user)
		add_clash(verification, &key->clash, row);
	if (!verify_keeps_reference(&verification->plan, key) &&
	    strstr(key->wanted.label, REPLACEMENT_CHARACTER)) {
		verify_add_detail(verification, row, "The lists may not show its label exactly.");
		tally->inexact++;
	}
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

/*
 * An unproved key has only the run's word. Of a key that keeps its reference, the run has seen no
 * more than the lists show.
 */
static enum end weigh_claim(struct verification *verification, const struct planned_key *key,
    struct row *row, struct tally *tally)
{
	const struct claim *claim = row->claim;
	const bool is_whole = verify_keeps_reference(&verification->plan, key);

	if (row->new_reference[0] == '\0') {
		tally->unshown_keys++;
		return END_GAP;
	}
	if (!claim || strcmp(claim->result, "left") == 0) {
		if (!claim && !key->is_unseen)
			verify_add_detail(verification, row, "No CSV of the run has the key.");
		return END_LIMIT;
	}
	if (strcmp(claim->result, "moved") != 0) {
		++*(is_whole ? &tally->unfinished : &tally->doubted);
		return is_whole ? END_LIMIT : END_GAP;
	}
	if (is_whole)
		return END_LIMIT;
	if (strcmp(claim->new_reference, row->new_reference) == 0)
		return END_MET_BY_RUN;
	verify_add_detail(verification, row, "The run's proof is of another key than this one.");
	tally->replaced++;
	/* Only a run gives a KMS key the description by which it was found. */
	return verification->plan.kind == DESTINATION_KMS ? END_LIMIT : END_GAP;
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

void verify_explain_owner(struct verification *verification, struct row *row)
{
	if (row->owner && strcmp(row->owner, KMS_USER) == 0 &&
	    (row->result == RESULT_UNPROVED || row->result == RESULT_EXTRA)) {
		row->result = RESULT_UNPROVED;
		verify_add_detail(verification, row, of_kms_user);
	}
}

void verify_waive_key(struct verification *verification, struct row *row, enum waiver waiver)
{
	row->waiver = waiver;
	verify_settle_key(verification, row, END_WAIVED);
	verify_add_row(verification, &verification->left, row);
	if (!row->owner || strcmp(row->owner, KMS_USER) != 0)
		return;
	row->result = RESULT_UNPROVED;
	row->detail = "The plan leaves it behind.";
	verify_explain_owner(verification, row);
	verify_add_row(verification, &verification->keys, row);
}

static const char *reason_of(const struct planned_key *key)
{
	if (key->reason)
		return key->reason;
	if (key->waiver == WAIVER_NONE)
		return "The plan could not see the key. Collect with its owner's password.";
	return key->waiver == WAIVER_USER ? "--leave-key waives the key."
					  : "The plan does not select the key.";
}

/* Of a key that the plan left undecided, or could not see. */
static void judge_open_key(struct verification *verification, const struct planned_key *key,
    struct row *row, struct tally *tally)
{
	struct row left = *row;

	if (!key->on_source && would_show(&verification->source, row->owner)) {
		row->detail = "The source no longer has the key.";
		verify_waive_key(verification, row, WAIVER_FINAL);
		return;
	}
	left.detail = reason_of(key);
	verify_add_row(verification, &verification->left, &left);
	row->result = RESULT_MISSING;
	if (key->copy)
		judge_copy(verification, key, row, tally);
	if (row->n_differences > 0)
		row->result = RESULT_DIFFERS;
	row->reason = left.detail;
	verification->open_keys++;
	verify_settle_key(verification, row, row->n_differences > 0 ? END_FAILED : END_GAP);
	verify_add_row(verification, &verification->keys, row);
}

/* A final reason explains why a key is absent, but not why its copy differs. */
static void judge_waived_key(struct verification *verification, const struct planned_key *key,
    struct row *row, struct tally *tally)
{
	if (!key->copy && !key->kms_key) {
		row->detail = reason_of(key);
		verify_waive_key(verification, row, key->waiver);
		return;
	}
	if (key->kms_key)
		verify_judge_kms_key(verification, key, row);
	else
		judge_copy(verification, key, row, tally);
	verify_add_detail(
	    verification, row, "The plan leaves it behind, but the destination has it.");
	if (row->n_differences > 0 && key->waiver == WAIVER_FINAL) {
		row->result = RESULT_DIFFERS;
		verification->failing[RESULT_DIFFERS]++;
		verify_settle_key(verification, row, END_FAILED);
	} else {
		row->result = row->n_differences > 0 ? RESULT_EXTRA : row->result;
		row->waiver = key->waiver;
		verify_settle_key(verification, row, END_WAIVED);
	}
	verify_explain_owner(verification, row);
	verify_add_row(verification, &verification->keys, row);
}

static void judge_owed_key(struct verification *verification, const struct planned_key *key,
    struct row *row, struct tally *tally)
{
	enum end end = END_FAILED;

	if (verification->plan.kind == DESTINATION_KMS)
		verify_judge_kms_key(verification, key, row);
	else if (key->copy)
		judge_copy(verification, key, row, tally);
	else
		judge_absent(verification, key, row);
	compare_source(verification, key, row);
	if (row->n_differences > 0 && row->result != RESULT_MISSING)
		row->result = RESULT_DIFFERS;
	if (row->result == RESULT_SAME)
		end = END_MET;
	else if (row->result == RESULT_UNPROVED)
		end = weigh_claim(verification, key, row, tally);
	tally->inconsistent += key->on_source && key->on_source->is_inconsistent;
	verify_settle_key(verification, row, end);
	verification->failing[row->result] += row_fails(row);
	verify_explain_owner(verification, row);
	verify_add_row(verification, &verification->keys, row);
}

static void judge(
    struct verification *verification, const struct planned_key *key, struct tally *tally)
{
	struct row row = begin_row(verification, key);

	if (key->must_arrive)
		judge_owed_key(verification, key, &row, tally);
	else if (key->waiver != WAIVER_NONE)
		judge_waived_key(verification, key, &row, tally);
	else
		judge_open_key(verification, key, &row, tally);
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

static void report_claims(struct verification *verification, const struct tally *tally)
{
	if (tally->doubted + tally->unfinished > 0)
		verify_add_finding(
		    verification, &(struct verify_finding){TOPIC_RESULTS, tally->doubted > 0,
				      pool_format(&verification->pool,
					  "The run's CSV does not claim to have moved and proved "
					  "%zu unproved %s. "
					  "Run migrate.sh again.",
					  COUNTED(tally->doubted + tally->unfinished, "key"))});
	if (tally->replaced > 0)
		verify_add_finding(verification, &(struct verify_finding){TOPIC_RESULTS,
						     verification->plan.kind != DESTINATION_KMS,
						     pool_format(&verification->pool,
							 "For %zu unproved %s, the run's CSV names "
							 "another copy than the lists have. "
							 "The CSV is of another run, or the copy "
							 "was replaced. Run migrate.sh again.",
							 COUNTED(tally->replaced, "key"))});
}

/* Only an admin's list shows the keys of a key store, and only by reference and label. */
static bool knows_key_store(const struct migration_plan *plan)
{
	for (size_t i = 0; i < plan->n_keys; i++) {
		if (plan->keys[i].is_unseen && !key_is_described(&plan->keys[i].facts))
			return true;
	}
	return false;
}

/* In place, a key that the plan could not see may be lost without a trace. */
static void report_unlisted_users(struct verification *verification)
{
	const struct migration_plan *plan = &verification->plan;

	for (size_t i = 0; is_in_place(plan) && i < plan->n_users; i++) {
		const struct planned_user *user = &plan->users[i];

		if (user->is_unlisted && !user->is_waived &&
		    (strcmp(user->name, KMS_USER) != 0 || !knows_key_store(plan)))
			verify_fail(verification, TOPIC_PLAN,
			    "The plan stands for the source, and lacks the key list of %s. Plan "
			    "from "
			    "whole lists of before the migration, or with --leave-user.",
			    user->name);
	}
}

static void report(struct verification *verification, const struct tally *tally)
{
	if (verification->open_keys > 0)
		verify_fail(verification, TOPIC_PLAN,
		    "The plan left %zu %s undecided, or could not see %s. Remove the cause, then "
		    "plan "
		    "and run again. 'localhsm plan --leave-key' waives a key.",
		    COUNTED(verification->open_keys, "key"),
		    plural(verification->open_keys, "it", "them"));
	report_unlisted_users(verification);
	if (tally->inconsistent > 0)
		verify_warn(verification, TOPIC_CLUSTER,
		    "The HSMs of the source disagree about %zu planned %s.",
		    COUNTED(tally->inconsistent, "key"));
	if (tally->unshown_keys > 0)
		verify_fail(verification, TOPIC_LISTS,
		    "The lists do not show whether %zu planned %s arrived.", tally->unshown_keys,
		    plural(tally->unshown_keys, "key has", "keys have"));
	report_claims(verification, tally);
	if (tally->inexact > 0)
		verify_warn(verification, TOPIC_PLAN,
		    "The label of %zu copied %s has U+FFFD, which lists show for bytes that are "
		    "not "
		    "UTF-8. If the original has such bytes, applications do not find the copy: set "
		    "its label through PKCS #11.",
		    COUNTED(tally->inexact, "key"));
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
	verify_find_label_clashes(verification);
	for (size_t i = 0; i < plan->n_keys; i++) {
		if (!plan->keys[i].is_transport_key)
			judge(verification, &plan->keys[i], &tally);
	}
	verify_add_unplanned_keys(verification);
	report(verification, &tally);
}
