/*
 * Builds the headline and the counts at the top of the output. Keep the wording in sync with
 * scripts/migrate/runbook/summary.py, which prints the same counts.
 */
#include "lab/verdict.h"
#include "lab/verify/private.h"

/* Adds a space if 'out' already contains a sentence, and returns 'out'. */
static struct bytes *next_sentence(struct bytes *out)
{
	bytes_append_text(out, out->len > 0 ? " " : "");
	return out;
}

/* Adds a sentence unless 'count' is 0. Both formats must have exactly one conversion, %zu. */
#define SAY_COUNT(out, count, one, several)                                                        \
	do {                                                                                       \
		if ((count) > 0)                                                                   \
			bytes_append_format(                                                       \
			    next_sentence(out), (count) == 1 ? (one) : (several), count);          \
	} while (0)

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

	SAY_COUNT(out, keys[COUNTED_AS_VERIFIED], "%zu migrated key passed verification.",
	    "%zu migrated keys passed verification.");
	SAY_COUNT(out, keys[COUNTED_AS_NOT_VERIFIED], "%zu migrated key couldn't be verified.",
	    "%zu migrated keys couldn't be verified.");
	SAY_COUNT(
	    out, keys[COUNTED_AS_EXCLUDED], "%zu key was excluded.", "%zu keys were excluded.");
	SAY_COUNT(out, keys[COUNTED_AS_UNMOVABLE], "%zu key can't be migrated.",
	    "%zu keys can't be migrated.");
	SAY_COUNT(out, keys[COUNTED_AS_FAILED], "%zu key failed.", "%zu keys failed.");
	SAY_COUNT(out, keys[COUNTED_AS_UNKNOWN],
	    "%zu key couldn't be checked because of missing data.",
	    "%zu keys couldn't be checked because of missing data.");
}

static void say_users(struct bytes *out, const struct verification *verification)
{
	const size_t *states = verification->user_states;

	SAY_COUNT(out, states[STATE_FAILED],
	    "%zu user is missing from the destination or doesn't match the source.",
	    "%zu users are missing from the destination or don't match the source.");
	SAY_COUNT(out, states[STATE_MISSING_DATA], "%zu user couldn't be verified.",
	    "%zu users couldn't be verified.");
}

static void say_findings(struct bytes *out, const struct verification *verification)
{
	static const char *const sentences[TOPICS] = {
	    [TOPIC_LISTS] = "The inventory is incomplete, is outdated, or describes the wrong "
			    "clusters.",
	    [TOPIC_CLUSTER] = "The destination cluster doesn't meet the plan's requirements.",
	    [TOPIC_TRANSPORT_KEY] = "Some transport keys weren't deleted.",
	    [TOPIC_NEW_KEYS] = "The source has keys that are not in the plan.",
	    [TOPIC_USERS] = "The clone still has users who were deleted from the source.",
	    [TOPIC_QUORUM] = "A quorum value on the destination is either lower than required "
			     "or higher than the number of approvers.",
	    [TOPIC_MTLS] = "The destination's mutual TLS settings don't match the source's.",
	    [TOPIC_PLAN] = "Some keys are missing from the plan or have no migration method.",
	    [TOPIC_RESULTS] = "The key material of some migrated keys hasn't been compared with "
			      "that of the source keys.",
	};

	for (enum topic topic = 0; topic < TOPICS; topic++) {
		if (sentences[topic] && has_failure(verification, topic))
			bytes_append_text(next_sentence(out), sentences[topic]);
	}
}

static const char *describe_result(const struct verification *verification)
{
	if (verify_is_complete(verification))
		return verification->is_rehearsal ? "The rehearsal passed verification"
						  : "Verification passed";
	return verification->is_rehearsal ? "The rehearsal failed verification"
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
	if (total == 0) {
		bytes_append_text(&text, "The plan has no keys to migrate.");
	} else if (verification->n_other_destinations > 0) {
		verdict_append_key_counts(&text, migrated, total, 0);
		SAY_COUNT(&text, verification->keys_only_on_source,
		    "%zu key might exist only on the source.",
		    "%zu keys might exist only on the source.");
	} else {
		verdict_append_key_counts(
		    &text, migrated, total, verification->keys_only_on_source);
	}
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
