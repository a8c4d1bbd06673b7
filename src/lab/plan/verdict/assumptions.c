/* Describes what a plan assumes, and what it could not check. */
#include "lab/plan/private.h"

#include "base/guess.h"
#include "localhsm/api-kms.h"

static void note_assumed_key_settings(struct planner *planner)
{
	const struct plan_tally *tally = &planner->tally;

	if (tally->assumed_hash > 0)
		plan_note(planner, NOTE_ASSUMPTION,
		    "CloudHSM doesn't record which hash function an HMAC key is used with, so the "
		    "plan assumes the default hash function for %zu HMAC %s. The plan uses SHA-256 "
		    "for keys of at least 32 bytes, and SHA-224 for shorter keys. Find out which "
		    "hash function your applications use, and specify it with --hmac-hash.",
		    COUNTED(tally->assumed_hash, "key"));
	if (tally->assumed_usage > 0)
		plan_note(planner, NOTE_ASSUMPTION,
		    "If a private key's attributes don't indicate how it is used, the plan assumes "
		    "the key usage SIGN_VERIFY. This assumption affects %zu %s. To choose another "
		    "usage that the key type supports, specify it with --key-usage.",
		    COUNTED(tally->assumed_usage, "key"));
}

/*
 * Lists the cluster settings for which the plan assumes default values, because they weren't
 * collected from the real cluster.
 */
static void note_unknown_settings(
    struct planner *planner, const struct plan_side *side, const struct plan_endpoint *endpoint)
{
	struct name_list facts = NAME_LIST_INIT;

	if (side->cluster.twin && !side->cluster.twin->has_facts) {
		plan_note(planner, NOTE_UNKNOWN,
		    "The %s cluster is a twin that was created by an earlier version of localhsm. "
		    "That version didn't record which settings it copied from the real cluster. As "
		    "a result, the twin might have inaccurate data about key attributes, HSMs, "
		    "backup retention, quorum values, mutual TLS settings, and key stores. To use "
		    "the real cluster's data, run 'localhsm plan' with --inventory.",
		    plan_side_name(planner, side));
		return;
	}
	for (const struct setting_name *setting = plan_setting_names; setting->json_name;
	    setting++) {
		if (endpoint->presumed & setting->shown)
			name_list_add(&facts, setting->display_name);
	}
	if (facts.count > 0)
		plan_note(planner, NOTE_UNKNOWN,
		    "The plan assumes default values for these settings, which are missing from "
		    "the %s cluster's inventory: %s.",
		    plan_side_name(planner, side), name_list_text(planner, &facts));
}

static void note_unknown_key_data(struct planner *planner)
{
	struct name_list attributes = NAME_LIST_INIT, possible = NAME_LIST_INIT;
	const struct plan *plan = planner->plan;
	const struct twin_record *record = planner->source.cluster.twin;
	size_t incomplete = 0, without_quorum = 0;
	uint64_t presumed = 0;

	for (size_t at = 0; at < plan->n_keys; at++) {
		const struct plan_key *key = &plan->keys[at];

		presumed |= key->record->presumed;
		incomplete += key->record->presumed != 0;
		without_quorum += !key_knows(key->record, QUORUM_FACTS);
		if (key->possible_copy != 0)
			name_list_add_key(&possible, key);
	}
	for (enum key_attribute attribute = 0; attribute < ATTR_COUNT; attribute++) {
		if (presumed & ATTRIBUTE_BIT(attribute))
			name_list_add_label(&attributes, key_attribute_name(attribute), "");
	}
	if (incomplete > 0)
		plan_note(planner, NOTE_UNKNOWN,
		    "The inventory has incomplete data for %zu %s, so the plan assumes default "
		    "values for the following attributes: %s.",
		    COUNTED(incomplete, "key"), name_list_text(planner, &attributes));
	if (without_quorum > 0 && record && record->has_facts)
		plan_note(planner, NOTE_UNKNOWN,
		    "The inventory doesn't show quorum values for %zu %s, so the plan assumes that "
		    "no approvals are required.",
		    COUNTED(without_quorum, "key"));
	if (possible.count > 0)
		plan_note(planner, NOTE_UNKNOWN,
		    "The destination might already have a copy of %zu source %s: %s. The "
		    "destination has keys with the same labels, but the inventory doesn't show "
		    "whether the key material matches. During the migration, the runbook compares "
		    "the source key with the destination key. If the keys differ, the destination "
		    "will have two keys with the same label.",
		    COUNTED(possible.count, "key"), name_list_text(planner, &possible));
}

static void note_unknown(struct planner *planner)
{
	const struct plan *plan = planner->plan;

	note_unknown_settings(planner, &planner->source, &plan->source);
	note_unknown_settings(planner, &planner->destination, &plan->destination);
	if (plan->kind == DESTINATION_CLUSTER && plan->source.is_twin &&
	    plan->destination.is_twin &&
	    (!*plan->source.certificate_sha256 || !*plan->destination.certificate_sha256))
		plan_note(planner, NOTE_UNKNOWN,
		    "localhsm detects clones by comparing cluster certificates, but the inventory "
		    "is missing a cluster certificate. The plan therefore assumes that the "
		    "destination is not a clone of the source.");
	note_unknown_key_data(planner);
	if (plan->source.is_twin && plan_creates_cluster(plan))
		plan_note(planner, NOTE_UNKNOWN,
		    "The inventory doesn't show your account's quotas, and it might not include "
		    "all of the account's clusters.");
}

/*
 * Adds a note for a guess, unless it is already in the NULL-terminated array 'noted'. Comparing
 * pointers is sufficient, because guess_text() returns static strings.
 */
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

	if (planner->assumes_des3_rejection)
		note_guess(planner, noted, guess_text(GUESS_DES3_IN_FIPS));
	if (planner->assumes_hsm1_rejection)
		note_guess(planner, noted, guess_text(GUESS_REPLICATE_TO_HSM1));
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
	    "This plan doesn't cover session keys or certificate objects. %s",
	    planner->source.cluster.twin
		? "The inventory doesn't show wrap templates, client versions, or the mechanisms "
		  "that your applications use."
		: "The plan doesn't check which mechanisms your applications use.");
	if (plan_find_user(&planner->source, KMS_USER))
		plan_note(planner, NOTE_UNCHECKED,
		    "While a KMS key store is connected, only KMS knows the password for " KMS_USER
		    ". Without that password, localhsm can't read the details of the keys in the "
		    "key store. As a result, localhsm reports those keys as unverified.");
	plan_note_unapplied_rules(planner, &planner->source);
	plan_note_unapplied_rules(planner, &planner->destination);
}

void plan_note_assumptions(struct planner *planner)
{
	note_assumed_key_settings(planner);
	note_unknown(planner);
	note_guesses(planner);
	note_unchecked(planner);
}
