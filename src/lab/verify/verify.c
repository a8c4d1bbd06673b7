/* The steps of a verification, and its verdict. */
#include "lab/verify/private.h"

#include "base/error.h"

#include <stdlib.h>

static size_t count_failing(const struct rows *rows)
{
	size_t count = 0;

	for (size_t i = 0; i < rows->count; i++)
		count += rows->at[i].fails;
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
	const size_t *planned = verification->planned;
	size_t total = 0;

	for (enum result result = 0; result < RESULTS; result++)
		total += planned[result];
	if (total == 0)
		bytes_append_text(out, "The plan moves no key.");
	else
		bytes_append_format(out, "%zu of %zu planned %s %s the same.", planned[RESULT_SAME],
		    COUNTED(total, "key"), planned[RESULT_SAME] == 1 || total == 1 ? "is" : "are");
	say_count(out, planned[RESULT_MISSING], "is missing", "are missing");
	say_count(out, planned[RESULT_DIFFERS], "differs", "differ");
	say_count(out, planned[RESULT_UNPROVED], "is unproved", "are unproved");
}

static void summarize(struct verification *verification)
{
	struct bytes text = BYTES_INIT;

	verification->headline = pool_format(&verification->pool, "The %s is %s.",
	    verification->is_rehearsal ? "rehearsal" : "migration",
	    verify_is_complete(verification) ? "complete" : "not complete");
	say_keys(&text, verification);
	say_count(&text, count_failing(&verification->users), "user is missing or differs",
	    "users are missing or differ");
	say_count(&text, count_failures(verification, TOPIC_TRANSPORT_KEY), "transport key is left",
	    "transport keys are left");
	if (count_failures(verification, TOPIC_LISTS) > 0)
		bytes_append_text(&text, " The lists are incomplete, old or of other clusters.");
	if (count_failures(verification, TOPIC_CLUSTER) +
		count_failures(verification, TOPIC_QUORUM) +
		count_failures(verification, TOPIC_MTLS) >
	    0)
		bytes_append_text(&text, " The cluster is not as planned.");
	say_count(&text, verification->left.count, "key is left behind, as planned",
	    "keys are left behind, as planned");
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
	if (verification->planned[RESULT_UNPROVED] > 0)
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
