/*
 * Builds the command that repairs a quorum value that differs between HSMs. The command sets the
 * latest value again, so that it reaches the HSMs that missed it.
 */
#include "lab/check/repair/repair.h"

#include <string.h>

bool repair_may_change_users(const struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (user->is_locked || user->is_inconsistent || user->password_differs)
			return true;
	}
	return cluster->n_key_stores > 0 &&
	       (cluster->kms_refused_on != 0 ||
		   strcmp(cluster->key_stores->state, "CONNECTED") != 0);
}

/*
 * Returns true if AWS would allow every HSM to use the most recently set quorum value for
 * 'service'. AWS doesn't allow the 'user' service to require more approvals than the 'quorum'
 * service. This limit doesn't apply if the 'quorum' service requires no approvals.
 */
static bool respects_quorum_order(const struct inventory *cluster, enum quorum_service service)
{
	for (size_t i = 0; service != QUORUM_CLUSTER && i < cluster->n_hsms; i++) {
		const unsigned *own = cluster->hsms[i].quorum,
			       value = cluster->last_quorum[service];
		const unsigned user = service == QUORUM_USER ? value : own[QUORUM_USER];
		const unsigned limit = service == QUORUM_QUORUM ? value : own[QUORUM_QUORUM];

		if (limit >= QUORUM_MIN && user > limit)
			return false;
	}
	return true;
}

static size_t count_admins_on_all(const struct inventory *cluster)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster->n_users; i++)
		count += cluster->users[i].admin_on == cluster->serving;
	return count;
}

/*
 * A quorum value that differs between HSMs is repaired by applying the most recently set value to
 * all of them. Returns the reason why that isn't possible now for 'service', or NULL if it is
 * possible.
 */
static const char *find_blocker(const struct checker *checker, enum quorum_service service)
{
	const struct inventory *cluster = checker->cluster;
	const unsigned value = cluster->last_quorum[service];
	const struct approvers now = approvers_for_service(cluster, service, cluster->serving);
	const struct approvers then = approvers_for_value(cluster, value);

	if (value == 0)
		return "No repair command is shown, because the audit logs don't show which quorum "
		       "value was set most recently.";
	if (value >= QUORUM_MIN && (count_admins_on_all(cluster) < value ||
				       (then.ready_after_repairs < value &&
					   (approvers_suffice(&now) || !approvers_suffice(&then)))))
		return "No repair command is shown, because the cluster would have too few "
		       "approvers to meet the new quorum value. First ask more admins to register "
		       "a signing key.";
	if (!respects_quorum_order(cluster, service))
		return "No repair command is shown, because AWS would reject the new quorum value. "
		       "Managing users (the 'user' service) can't require more approvals than "
		       "changing quorum values (the 'quorum' service).";
	if (service == QUORUM_USER && value < QUORUM_MIN && repair_may_change_users(checker) &&
	    access_can_manage_users(cluster, cluster->serving))
		return "First fix the reported problems with user accounts. " NEXT_CHECK;
	return NULL;
}

/*
 * Chooses the service whose quorum value to repair. Only one value is repaired at a time, because
 * changing it can affect how many approvals the next change needs.
 */
static enum quorum_service choose_service(const struct checker *checker)
{
	for (enum quorum_service each = 0; each < QUORUM_VALUES; each++) {
		if (checker->cluster->quorum_lower_on[each] != 0 && !find_blocker(checker, each))
			return each;
	}
	return QUORUM_SERVICES;
}

void repair_quorum_value(struct checker *checker, enum quorum_service service)
{
	const char *blocker = find_blocker(checker, service);
	const unsigned last = checker->cluster->last_quorum[service];
	char value[sizeof("4294967295")];

	(void)snprintf(value, sizeof(value), "%u", last);
	if (last == 0)
		advise(checker, "Set the quorum value again while all HSMs are reachable.");
	else
		advise(checker,
		    "Set the quorum value to %s on all HSMs, to match the most recent change.",
		    value);
	if (blocker)
		advise(checker, " %s", blocker);
	else if (choose_service(checker) != service)
		advise(checker, " First correct the quorum value for the '%s' service. " NEXT_CHECK,
		    quorum_service_name(choose_service(checker)));
	else if (repair_run_as_admin(checker, QUORUM_QUORUM))
		step_cli(checker, "quorum", "token-sign", "set-quorum-value", "--service",
		    quorum_service_name(service), "--value", value);
}
