/*
 * Verifies a migration by comparing the plan, the inventories of both clusters, and the runbook's
 * results.
 *
 * run_steps() reads the inputs, identifies the clusters, and then checks the keys, users, quorum
 * values, and mutual TLS settings. Each key and user of the source cluster gets exactly one result.
 * The default result is "missing data", so nothing passes without evidence. Verification passes
 * only if none of the checks fail.
 */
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

static void note_limits(struct verification *verification)
{
	const struct migration_plan *plan = &verification->plan;

	if (verification->is_rehearsal && !verification->is_on_twin)
		verify_unchecked(verification,
		    "No real cluster was checked, because this inventory comes from "
		    "a rehearsal on a simulated cluster.");
	if (!plan->is_complete)
		verify_warn(verification, TOPIC_PLAN,
		    "The plan was created from an incomplete inventory, so it may be missing keys "
		    "and users.");
	if (!plan->has_attributes)
		verify_unchecked(verification,
		    plan->kind == DESTINATION_IN_PLACE
			? "Only the labels, types, and owners of keys were compared. The plan "
			  "contains no other attributes, because an earlier version of localhsm "
			  "created it."
			: "Key attributes were compared between the two clusters, but not with the "
			  "plan. The plan contains no key attributes, because an earlier version "
			  "of localhsm created it.");
	if (verification->key_states[STATE_UNVERIFIABLE] > 0)
		verify_unchecked(verification,
		    "The key material of some migrated keys wasn't compared, because the inventory "
		    "shows neither a public key nor a key check value for them.");
	verify_unchecked(
	    verification, plan->kind == DESTINATION_KMS
			      ? "This command doesn't check KMS key policies, grants, or aliases, "
				"and doesn't test your applications."
			      : "Passwords, wrap templates, certificate objects, and the values of "
				"signing keys weren't compared, because an inventory doesn't "
				"contain them. This command doesn't test your applications.");
}

static int run_steps(struct verification *verification, struct error *err)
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
	verify_read_progress(verification);
	verify_check_lists(verification);
	verify_check_keys(verification);
	if (verification->plan.kind != DESTINATION_KMS) {
		verify_check_users(verification);
		verify_check_mtls(verification);
		verify_check_quorums(verification);
	}
	note_limits(verification);
	verify_summarize(verification);
	return pool_check(&verification->pool, err);
}

int verify_migration(
    const struct verify_request *request, struct verification **verification, struct error *err)
{
	struct verification *created = calloc(1, sizeof(*created));
	int rc;

	if (!created)
		return error_raise(err, ERR_MEMORY);
	created->request = *request;
	created->plan_file.path = request->plan;
	created->lists.path = request->lists;
	created->source.name = "source";
	created->destination.name = "destination";
	rc = run_steps(created, err);
	if (rc == 0)
		*verification = created;
	else
		verify_free(created);
	return rc;
}
