/*
 * Checks whether a key can be wrapped and exported from the source cluster. Migrations to another
 * cluster and to KMS share these checks.
 */
#include "lab/plan/private.h"

#include "localhsm/quorum.h"

int plan_step_client_works(struct candidate *candidate, struct error *err UNUSED)
{
	const char *obstacle = candidate->planner->obstacle;

	return *obstacle ? DECIDE(candidate, ROUTE_UNDECIDED, NULL, "%s", obstacle) : 0;
}

int plan_step_owner_logs_in(struct candidate *candidate, struct error *err UNUSED)
{
	const struct plan_side *source = &candidate->planner->source;
	const char *name = candidate->key->view.owner;
	const struct merged_user *owner = plan_find_user(source, name);

	if (!owner || owner->row.role != ROLE_CRYPTO_USER)
		return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
		    "The key's owner, %s, is not a crypto user on the source.", name);
	if (!plan_user_is_consistent(source, owner))
		return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
		    "The source cluster's HSMs have inconsistent data for the key's owner, "
		    "%s. " REPAIR_INCONSISTENCY,
		    name, candidate->planner->plan->check_command);
	if (partition_user_is_locked(&owner->row))
		return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
		    "The key's owner, %s, is locked. " UNLOCK_USER, name,
		    candidate->planner->plan->check_command,
		    plan_user_approvals(candidate->planner, source));
	if (inventory_user(&source->cluster, name)->is_unlisted)
		return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
		    "The inventory is missing the list of keys for user %s, who owns this key. "
		    "Collect the inventory again with that user's password, and then create a new "
		    "plan.",
		    name);
	return 0;
}

int plan_check_wrap(const struct candidate *candidate, bool is_trusted, struct error *refusal)
{
	const struct inventory *source = &candidate->planner->source.cluster;

	return partition_check_wrap(
	    &source->partitions[source->merged_keys.keys[candidate->index].first], WRAP_RSA_AES,
	    candidate->key, is_trusted, refusal);
}

int plan_step_wrappable(struct candidate *candidate, struct error *err)
{
	struct error refusal = ERROR_INIT;
	int rc = plan_check_wrap(candidate, false, &refusal);

	candidate->needs_trust = rc == ERR_WRAP_TRUSTED;
	if (candidate->needs_trust)
		rc = plan_check_wrap(candidate, true, &refusal);
	if (rc == 0 || plan_internal_error(rc, &refusal, err) != 0)
		return rc;
	if (rc == ERR_KEY_NOT_EXTRACTABLE)
		return DECIDE(candidate, ROUTE_ROTATE, NULL,
		    "The key is not extractable, so it can't be exported to this destination. To "
		    "use this destination, replace the key with a new one.");
	return DECIDE(candidate, ROUTE_ROTATE, NULL,
	    "The source can't wrap the key: %s. To use this destination, replace the key with a "
	    "new one.",
	    refusal.text);
}

int plan_check_capacity(
    const struct plan_side *side, const struct key_counts *more, struct error *refusal)
{
	const struct key_counts none = {0};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < side->cluster.n_partitions; i++)
		rc = partition_check_limits(&side->cluster.partitions[i],
		    side->cluster.key_counts ? &side->cluster.key_counts[i] : &none, more, refusal);
	return rc;
}

int plan_step_transport_key(struct candidate *candidate, struct error *err UNUSED)
{
	/*
	 * The source cluster must have room for a temporary public wrapping key. To migrate a
	 * generic secret to another cluster, it also needs room for a second temporary key, which
	 * the runbook uses to verify the copy.
	 */
	const bool needs_verification_key = candidate->key->view.type == KEY_GENERIC_SECRET &&
					    candidate->planner->plan->kind != DESTINATION_KMS;
	const struct key_counts transport = {.total = 1U + needs_verification_key, .asymmetric = 1};
	const struct plan_side *source = &candidate->planner->source;
	struct error refusal = ERROR_INIT;

	if (plan_check_capacity(source, &transport, &refusal) != 0)
		return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
		    "The source doesn't have enough capacity for the temporary keys that the "
		    "migration needs. %s",
		    error_advice(&refusal).text);
	if (candidate->needs_trust && !plan_has_admin(source))
		return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
		    "An admin must mark the transport key as trusted, but all admins on the source "
		    "are locked out.");
	return 0;
}

int plan_step_approvers(struct candidate *candidate, struct error *err UNUSED)
{
	const struct merged_users *users = &candidate->planner->source.cluster.merged_users;
	const unsigned needed = candidate->key->view.manage_quorum;
	unsigned approvers = 0;

	if (needed < QUORUM_MIN)
		return 0;
	for (size_t i = 0; i < users->count; i++)
		approvers += !users->users[i].registration_differs &&
			     partition_user_approves_key(&users->users[i].row, candidate->key);
	candidate->row->approvals = needed;
	if (approvers >= needed)
		return 0;
	return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
	    "Wrapping the key requires %u quorum approvals, but too few approvers have registered "
	    "a signing key on the source. The key's owner and the users that the key is shared "
	    "with can act as approvers. Ask these users to register signing keys, and then create "
	    "a new plan.",
	    needed);
}
