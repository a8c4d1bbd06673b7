/*
 * Builds the headline and the counts at the top of the output. Keep the wording in sync with
 * scripts/migrate/runbook/summary.py, which prints the same counts.
 */
#include "lab/verdict.h"
#include "lab/verify/private.h"

static void say_count(struct bytes *out, size_t count, const char *one, const char *several)
{
	if (count > 0)
		bytes_append_format(
		    out, "%s%zu %s", out->len > 0 ? " " : "", count, plural(count, one, several));
}

static bool has_failure(const struct verification *verification, enum topic topic)
{
	for (size_t i = 0; i < verification->n_findings; i++) {
		if (verification->findings[i].fails && verification->findings[i].topic == topic)
			return true;
	}
	return false;
}

static void say_keys(struct bytes *out, const struct verification *verification)
{
	const size_t *keys = verification->key_outcomes;

	say_count(out, keys[COUNTED_AS_VERIFIED], "migrated key is verified.",
	    "migrated keys are verified.");
	say_count(out, keys[COUNTED_AS_NOT_VERIFIED], "migrated key is not verified.",
	    "migrated keys are not verified.");
	say_count(out, keys[COUNTED_AS_EXCLUDED], "key was excluded.", "keys were excluded.");
	say_count(
	    out, keys[COUNTED_AS_UNMOVABLE], "key can't be migrated.", "keys can't be migrated.");
	say_count(out, keys[COUNTED_AS_FAILED], "key failed.", "keys failed.");
	say_count(out, keys[COUNTED_AS_UNKNOWN], "key couldn't be checked because of missing data.",
	    "keys couldn't be checked because of missing data.");
}

static void say_users(struct bytes *out, const struct verification *verification)
{
	const size_t *states = verification->user_states;

	say_count(out, states[STATE_FAILED],
	    "user is missing from the destination or doesn't match the source.",
	    "users are missing from the destination or don't match the source.");
	say_count(out, states[STATE_MISSING_DATA], "user couldn't be verified.",
	    "users couldn't be verified.");
}

static void say_findings(struct bytes *out, const struct verification *verification)
{
	static const char *const sentences[TOPICS] = {
	    [TOPIC_LISTS] = "The inventory is incomplete, is outdated, or describes the wrong "
			    "clusters.",
	    [TOPIC_CLUSTER] = "The destination cluster doesn't meet the plan's requirements.",
	    [TOPIC_TRANSPORT_KEY] =
		"Some temporary wrapping keys from the migration weren't deleted.",
	    [TOPIC_NEW_KEYS] = "The source has keys that are not in the plan.",
	    [TOPIC_QUORUM] = "A quorum value on the destination is lower than on the source, or "
			     "can't be met.",
	    [TOPIC_MTLS] = "The destination's mutual TLS settings don't match the source's.",
	    [TOPIC_PLAN] = "The plan doesn't specify how to migrate some keys.",
	    [TOPIC_RESULTS] = "Some migrated keys haven't been checked for matching key material.",
	};

	for (enum topic topic = 0; topic < TOPICS; topic++) {
		if (sentences[topic] && has_failure(verification, topic))
			bytes_append_format(out, "%s%s", out->len > 0 ? " " : "", sentences[topic]);
	}
}

static const char *describe_result(const struct verification *verification)
{
	if (verify_is_complete(verification))
		return verification->is_rehearsal ? "Verification of the rehearsal passed"
						  : "Verification passed";
	return verification->is_rehearsal ? "Verification of the rehearsal failed"
					  : "Verification failed";
}

static const char *write_headline(struct verification *verification)
{
	const size_t *keys = verification->key_outcomes;
	const size_t migrated = keys[COUNTED_AS_VERIFIED] + keys[COUNTED_AS_NOT_VERIFIED];
	struct bytes text = BYTES_INIT;
	size_t total = 0;

	for (enum key_category category = 0; category < KEY_CATEGORIES; category++)
		total += keys[category];
	bytes_append_format(&text, "%s: ", describe_result(verification));
	if (total == 0)
		bytes_append_text(&text, "the plan has no keys to migrate.");
	else
		verdict_append_key_counts(
		    &text, migrated, total, verification->keys_only_on_source);
	return pool_take(&verification->pool, &text);
}

void verify_summarize(struct verification *verification)
{
	struct bytes text = BYTES_INIT;

	say_keys(&text, verification);
	say_users(&text, verification);
	say_findings(&text, verification);
	verification->headline = write_headline(verification);
	verification->outcome = pool_take(&verification->pool, &text);
	verification->summary = pool_format(&verification->pool, "%s%s%s", verification->headline,
	    *verification->outcome != '\0' ? " " : "", verification->outcome);
}
