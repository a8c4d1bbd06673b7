/* What a plan presumes, does not know, guesses of AWS, and has not checked. */
#include "lab/plan/private.h"

#include "base/guess.h"
#include "lab/plan/words.h"
#include "localhsm/api-kms.h"

static void note_presumed(struct planner *planner)
{
	const struct plan_tally *tally = &planner->tally;

	if (tally->presumed_hash > 0)
		plan_note(planner, NOTE_PRESUMED,
		    "The HMAC hash of %zu %s: which one do your applications use? Give "
		    "--hmac-hash.",
		    COUNTED(tally->presumed_hash, "key"));
	if (tally->presumed_usage > 0)
		plan_note(planner, NOTE_PRESUMED,
		    "Signing, for %zu %s whose attributes allow no usage of KMS. Give --key-usage.",
		    COUNTED(tally->presumed_usage, "key"));
}

/* What the lists of a twin did not show */

static void note_unknown_facts(
    struct planner *planner, const struct plan_side *side, const struct plan_place *place)
{
	struct bytes facts = BYTES_INIT;

	if (side->cluster.twin && !side->cluster.twin->has_facts) {
		plan_note(planner, NOTE_UNKNOWN,
		    "An earlier version made the twin of the %s, and kept no record of what its "
		    "lists showed. Its attributes, HSMs, retention, quorum values, mutual TLS and "
		    "key stores are presumed. Plan with --lists instead.",
		    plan_side_name(planner, side));
		return;
	}
	for (const struct fact_name *fact = plan_fact_names; fact->member; fact++) {
		if (place->presumed & fact->shown)
			bytes_append_format(&facts, "%s%s", facts.len > 0 ? ", " : "", fact->words);
	}
	if (facts.len > 0 || bytes_failed(&facts))
		plan_note(planner, NOTE_UNKNOWN,
		    "The lists of the %s do not show these, so defaults are presumed: %s.",
		    plan_side_name(planner, side), pool_take(&planner->plan->pool, &facts));
}

static void note_unknown_of_keys(struct planner *planner)
{
	struct name_list attributes = NAME_LIST_INIT, possible = NAME_LIST_INIT;
	const struct plan *plan = planner->plan;
	const struct twin_record *record = planner->source.cluster.twin;
	size_t lacking = 0, without_quorum = 0;
	uint64_t presumed = 0;

	for (size_t at = 0; at < plan->n_keys; at++) {
		const struct plan_key *key = &plan->keys[at];

		presumed |= key->record->presumed;
		lacking += key->record->presumed != 0;
		without_quorum += !key_knows(key->record, QUORUM_FACTS);
		if (key->possible_copy != 0)
			name_list_add_key(&possible, key);
	}
	for (enum key_attribute attribute = 0; attribute < ATTR_COUNT; attribute++) {
		if (presumed & ATTRIBUTE_BIT(attribute))
			name_list_add(&attributes, key_attribute_name(attribute));
	}
	if (lacking > 0)
		plan_note(planner, NOTE_UNKNOWN,
		    "The lists lack attributes of %zu %s, so defaults are presumed: %s.",
		    COUNTED(lacking, "key"), name_list_text(&attributes));
	if (without_quorum > 0 && record && record->has_facts)
		plan_note(planner, NOTE_UNKNOWN,
		    "The lists show no quorum values of %zu %s, so none are presumed.",
		    COUNTED(without_quorum, "key"));
	if (possible.count > 0)
		plan_note(planner, NOTE_UNKNOWN,
		    "Whether the destination has %zu %s already (%s) is unknown: it has a key of "
		    "that label, and the lists cannot tell them apart. The run compares them. If "
		    "they differ, the label is taken.",
		    COUNTED(possible.count, "key"), name_list_text(&possible));
}

static void note_unknown(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	note_unknown_facts(planner, &planner->source, &plan->source);
	note_unknown_facts(planner, &planner->destination, &plan->destination);
	if (plan->kind == DESTINATION_CLUSTER && plan->source.is_twin &&
	    plan->destination.is_twin &&
	    (!*plan->source.certificate_sha256 || !*plan->destination.certificate_sha256))
		plan_note(planner, NOTE_UNKNOWN,
		    "The lists lack a cluster certificate, so it is presumed that the destination "
		    "is no clone.");
	note_unknown_of_keys(planner);
	if (plan->source.is_twin && plan_makes_cluster(plan))
		plan_note(planner, NOTE_UNKNOWN,
		    "No list shows the account's quotas, or clusters that were not collected.");
}

/* Guesses */

/* Each guess once: it is known by the address of its text. noted ends with NULL. */
static void note_guess(struct planner *planner, const char **noted, const char *guess)
{
	while (*noted && *noted != guess)
		noted++;
	if (*noted || !guess)
		return;
	*noted = guess;
	plan_note(planner, NOTE_GUESS, "%s", guess);
}

static void note_guesses(struct planner *planner)
{
	const struct plan *plan = planner->plan;
	const char *noted[GUESS_COUNT + 1] = {NULL};

	if (planner->rests_on_des3)
		note_guess(planner, noted, guess_text(GUESS_DES3_IN_FIPS));
	for (size_t i = 0; i < plan->n_decisions; i++) {
		if (plan->decisions[i].n_keys > 0)
			note_guess(planner, noted, plan->decisions[i].guess);
	}
	for (size_t i = 0; i < plan->n_users; i++)
		note_guess(planner, noted, plan->decisions[plan->users[i].decision].guess);
}

static void note_unchecked(struct planner *planner)
{
	plan_note(planner, NOTE_UNCHECKED,
	    "Session keys and certificate objects are not planned. %s",
	    planner->source.cluster.twin
		? "Lists show no templates, client versions or mechanisms in use."
		: "The mechanisms that applications use are not checked.");
	if (plan_find_user(&planner->source, KMS_USER))
		plan_note(planner, NOTE_UNCHECKED,
		    "While a key store is connected, only KMS has the password of " KMS_USER
		    ". Its keys then cannot be listed in full or proved, and leave a gap in a "
		    "twin.");
	plan_note_unapplied_rules(planner, &planner->source);
	plan_note_unapplied_rules(planner, &planner->destination);
}

void plan_note_doubts(struct planner *planner)
{
	note_presumed(planner);
	note_unknown(planner);
	note_guesses(planner);
	note_unchecked(planner);
}
