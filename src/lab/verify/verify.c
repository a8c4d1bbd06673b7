/* The steps of a verification, and its verdict. */
#include "lab/verify/private.h"

#include "base/error.h"

#include <stdlib.h>

static size_t count_failing(const struct rows *rows)
{
	size_t count = 0;

	for (size_t i = 0; i < rows->count; i++)
		count += row_fails(&rows->at[i]);
	return count;
}

static size_t count_failures(const struct verification *verification, enum topic topic)
{
	size_t count = 0;

	for (size_t i = 0; i < verification->n_findings; i++)
		count +=
		    verification->findings[i].fails && verification->findings[i].topic == topic;
	return count;
}

bool verify_is_complete(const struct verification *verification)
{
	for (size_t i = 0; i < verification->n_findings; i++) {
		if (verification->findings[i].fails)
			return false;
	}
	return count_failing(&verification->keys) + count_failing(&verification->users) == 0;
}

const char *verify_summary(const struct verification *verification)
{
	return verification->summary;
}

static void say_count(struct bytes *out, size_t count, const char *one, const char *several)
{
	if (count > 0)
		bytes_append_format(out, " %zu %s.", count, plural(count, one, several));
}

static void say_keys(struct bytes *out, const struct verification *verification)
{
	const size_t *ends = verification->key_ends, *failing = verification->failing;

	bytes_append_format(out,
	    "Keys: %zu proved by the lists, %zu proved only by the run, %zu not proved, %zu "
	    "waived.",
	    ends[END_MET], ends[END_MET_BY_RUN], ends[END_LIMIT], ends[END_WAIVED]);
	say_count(out, failing[RESULT_MISSING], "key is missing", "keys are missing");
	say_count(out, failing[RESULT_DIFFERS], "key differs", "keys differ");
	say_count(out, failing[RESULT_UNPROVED], "key lacks evidence", "keys lack evidence");
	say_count(out, verification->open_keys, "key is undecided or unseen",
	    "keys are undecided or unseen");
}

static void say_users(struct bytes *out, const struct verification *verification)
{
	const size_t *ends = verification->user_ends;

	if (verification->plan.kind == DESTINATION_KMS)
		return;
	bytes_append_format(
	    out, " Users: %zu proved by the lists, %zu waived.", ends[END_MET], ends[END_WAIVED]);
	say_count(
	    out, ends[END_FAILED], "user is missing or differs", "users are missing or differ");
	say_count(out, ends[END_GAP], "user is undecided or not listed",
	    "users are undecided or not listed");
}

static void summarize(struct verification *verification)
{
	struct bytes text = BYTES_INIT;

	verification->headline = pool_format(&verification->pool, "The %s is %s.",
	    verification->is_rehearsal ? "rehearsal" : "migration",
	    verify_is_complete(verification) ? "complete" : "not complete");
	say_keys(&text, verification);
	say_users(&text, verification);
	say_count(&text, count_failures(verification, TOPIC_TRANSPORT_KEY), "transport key is left",
	    "transport keys are left");
	if (count_failures(verification, TOPIC_LISTS) > 0)
		bytes_append_text(&text, " The lists are incomplete, old or of other clusters.");
	if (count_failures(verification, TOPIC_CLUSTER) +
		count_failures(verification, TOPIC_QUORUM) +
		count_failures(verification, TOPIC_MTLS) >
	    0)
		bytes_append_text(&text, " The cluster is not as planned.");
	if (count_failures(verification, TOPIC_PLAN) > (verification->open_keys > 0))
		bytes_append_text(&text, " The plan lacks the keys of a user.");
	say_count(&text, verification->new_keys, "key of the source is not in the plan",
	    "keys of the source are not in the plan");
	verification->outcome = pool_take(&verification->pool, &text);
	verification->summary = pool_format(
	    &verification->pool, "%s %s", verification->headline, verification->outcome);
}

static void note_limits(struct verification *verification)
{
	const struct migration_plan *plan = &verification->plan;

	if (!plan->is_complete)
		verify_warn(verification, TOPIC_PLAN,
		    "The plan was made from incomplete lists, and may lack keys and users.");
	if (!plan->has_attributes)
		verify_unchecked(verification,
		    plan->kind == DESTINATION_IN_PLACE
			? "Attributes, sharees, quorum values and material of keys: the plan is of "
			  "an earlier version, and has only their labels, types and owners."
			: "Whether keys have changed on both sides alike: the plan is of an "
			  "earlier "
			  "version, and has only their labels, types and owners.");
	if (verification->key_ends[END_MET_BY_RUN] + verification->key_ends[END_LIMIT] > 0)
		verify_unchecked(verification, "The material of unproved keys.");
	verify_unchecked(verification,
	    plan->kind == DESTINATION_KMS
		? "Key policies, grants, aliases, and whether applications work."
		: "Passwords, the keys that users have registered, wrap templates, certificate "
		  "objects, and whether applications work.");
}

static int take_steps(struct verification *verification, struct error *err)
{
	const char *new_cluster = NULL;
	int rc = verify_read_plan(verification, err);

	if (rc == 0)
		rc = verify_read_lists(verification, err);
	if (rc != 0)
		return rc;
	verify_find_source(verification);
	rc = verify_read_results(verification, &new_cluster, err);
	if (rc == 0)
		rc = verify_find_destination(verification, new_cluster, err);
	if (rc != 0)
		return rc;
	verify_check_lists(verification);
	verify_check_keys(verification);
	verify_check_users(verification);
	note_limits(verification);
	summarize(verification);
	return pool_check(&verification->pool, err);
}

int verify_migration(
    const struct verify_request *request, struct verification **verification, struct error *err)
{
	struct verification *made = calloc(1, sizeof(*made));
	int rc;

	if (!made)
		return error_raise(err, ERR_MEMORY);
	made->request = *request;
	made->plan_file.path = request->plan;
	made->lists.path = request->lists;
	made->source.name = "source";
	made->destination.name = "destination";
	rc = take_steps(made, err);
	if (rc == 0)
		*verification = made;
	else
		verify_free(made);
	return rc;
}
