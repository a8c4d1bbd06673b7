/* Implements the rules that check whether clients can currently use a cluster. */
#include "lab/check/repair/repair.h"

#include <string.h>

#define UNLESS_REPLACED                                                                            \
	"AWS normally replaces a degraded HSM automatically. If it doesn't, add a new HSM first, " \
	"and then delete the degraded one."

static uint64_t unreachable_hsms(const struct inventory *cluster)
{
	uint64_t mask = 0;

	for (size_t i = 0; i < cluster->n_hsms; i++)
		mask |= (uint64_t)cluster->hsms[i].faults.has[FAULT_UNREACHABLE] << i;
	return mask & inventory_hsms(cluster, HSM_ACTIVE);
}

static void repair_fault(struct checker *checker, uint64_t hsms, enum fault_kind kind)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *locked =
	    kind == FAULT_UNREACHABLE
		? access_find_hidden_lock(cluster, ~access_responding_hsms(cluster))
		: NULL;

	advise(checker, "Clear the injected fault.");
	if (locked) {
		advise(checker,
		    " No repair command is shown, because clearing the fault would lock out a "
		    "user. User %s is locked on the following HSMs: %s. The lock has no effect "
		    "while those HSMs are unreachable, but it will block the user's logins after "
		    "you clear the fault. Before you run 'localhsm fault clear', make sure that an "
		    "admin can unlock the account. " NEXT_CHECK,
		    locked->name, checker_hsm_names(checker, locked->locked_on));
		return;
	}
	for (; hsms != 0; hsms &= hsms - 1)
		step_localhsm(checker, "fault", "clear", "--hsm-id",
		    cluster->hsms[__builtin_ctzll(hsms)].hsm_id, "--kind", fault_kind_name(kind));
}

static void repair_unreachable(struct checker *checker)
{
	repair_fault(checker, unreachable_hsms(checker->cluster), FAULT_UNREACHABLE);
}

void rule_not_ready(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (check_is_in_service(cluster) && cluster->state != CLUSTER_INITIALIZED)
		return;
	finding_begin(checker, NULL);
	if (check_is_in_service(cluster)) {
		checker->severity = SEVERITY_WARNING;
		say(checker, "The cluster has been activated, but its state is still INITIALIZED.");
		repair_by_waiting(checker);
	} else if (cluster->state == CLUSTER_INITIALIZED) {
		say(checker, "The cluster is initialized, but not activated.");
		advise(checker, "Activate the cluster by setting the password of its first admin.");
		if (cluster->client.is_known)
			step_cli(checker, "cluster", "activate");
		else
			advise(checker, " " JOIN_FIRST);
	} else if (cluster->state == CLUSTER_UNINITIALIZED) {
		say(checker, "The cluster hasn't been initialized with a signed certificate yet.");
		if (inventory_hsms(cluster, HSM_ACTIVE) == 0)
			repair_by_new_hsm(checker);
		else
			advise(checker, "Sign the cluster's certificate signing request (CSR) with "
					"your CA, and then call initialize-cluster.");
	} else {
		say(checker, "Clients can't use the cluster while it is in the %s state.",
		    cluster_state_name(cluster->state));
		repair_by_waiting(checker);
	}
}

void rule_no_hsm(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (!(check_is_in_service(cluster) || cluster->state == CLUSTER_INITIALIZED) ||
	    !checker_require(checker, SHOWN_HSMS) || inventory_hsms(cluster, HSM_ACTIVE) != 0)
		return;
	finding_begin(checker, NULL);
	say(checker, "The cluster has no active HSM, so clients can't connect.");
	repair_by_new_hsm(checker);
}

void rule_unreachable(struct checker *checker)
{
	const uint64_t active = inventory_hsms(checker->cluster, HSM_ACTIVE);

	if (checker->cluster->is_from_lists && !checker->cluster->has_contents && active != 0)
		checker_note_missing(checker, checker->cluster->cluster_id,
		    "The inventory doesn't show whether any HSM in the cluster is reachable.");
	if (active == 0 || unreachable_hsms(checker->cluster) != active)
		return;
	finding_begin(checker, NULL);
	say(checker, "Clients can't connect, because the simulated 'unreachable' fault is set on "
		     "every HSM.");
	repair_unreachable(checker);
}

static void examine_fault(
    struct checker *checker, const struct inventory_hsm *hsm, enum fault_kind kind)
{
	const bool never_ends = fault_kind_is_counted(kind) && hsm->faults.amount[kind] == 0;

	finding_begin(checker, hsm->hsm_id);
	if (never_ends)
		checker->severity = SEVERITY_CRITICAL;
	say(checker, "The '%s' fault was injected into HSM %s.", fault_kind_name(kind),
	    hsm->hsm_id);
	if (never_ends)
		say(checker, " Requests to the HSM will keep failing until you clear the fault.");
	if (hsm->has_failed_creation && repair_failed_creation(checker))
		return;
	if (kind == FAULT_TAMPER) {
		advise(checker, "The HSM was zeroized and is being replaced automatically. ");
		repair_by_waiting(checker);
		return;
	}
	repair_fault(checker, UINT64_C(1) << (hsm - checker->cluster->hsms), kind);
}

static void examine_listed_hsms(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const size_t active = check_count_hsms(inventory_hsms(cluster, HSM_ACTIVE));

	checker_note_limit(checker, "A saved inventory doesn't show whether an HSM responds slowly "
				    "or fails to store changes.");
	if (inventory_is_partly_listed(cluster)) {
		finding_begin(checker, NULL);
		say(checker,
		    "The client that collected the inventory reached only %zu of %zu HSMs.",
		    cluster->saved.n_serials, active);
		advise(checker, "Check the client's network routes and security group, and then "
				"collect the inventory again.");
	}
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if (cluster->hsms[i].state != HSM_DEGRADED)
			continue;
		finding_begin(checker, cluster->hsms[i].hsm_id);
		say(checker, "HSM %s is DEGRADED.", cluster->hsms[i].hsm_id);
		advise(checker, UNLESS_REPLACED);
	}
}

void rule_hsm_fault(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->is_from_lists)
		examine_listed_hsms(checker);
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		const bool *has = cluster->hsms[i].faults.has;

		/* A tampered HSM never serves again, so don't report its other faults. */
		for (unsigned kind = 0; kind < FAULT_KINDS; kind++) {
			if (has[FAULT_TAMPER] ? kind == FAULT_TAMPER : has[kind])
				examine_fault(checker, &cluster->hsms[i], (enum fault_kind)kind);
		}
	}
}

static void say_cause(struct checker *checker, const char *message)
{
	const size_t len = message ? strlen(message) : 0;

	if (len > 0)
		say(checker, ": %s", message);
	say(checker, "%s", len > 0 && message[len - 1] == '.' ? "" : ".");
}

void rule_degraded(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->state != CLUSTER_DEGRADED)
		return;
	finding_begin(checker, NULL);
	say(checker, "The cluster is DEGRADED");
	say_cause(checker, cluster->state_message);
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		const struct inventory_hsm *hsm = &cluster->hsms[i];

		if (hsm->state != HSM_DEGRADED)
			continue;
		say(checker, " HSM %s is DEGRADED", hsm->hsm_id);
		say_cause(checker,
		    hsm->faults.has[FAULT_TAMPER] ? "it was tampered with" : hsm->state_message);
	}
	if (inventory_hsms(cluster, HSM_DEGRADED) == 0)
		advise(checker, "If the cluster stays in this state, contact AWS Support.");
	else if (cluster->is_from_lists)
		advise(checker, UNLESS_REPLACED);
	else if (!repair_failed_creation(checker))
		repair_by_waiting(checker);
}

void rule_key_availability(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const uint64_t active = inventory_hsms(cluster, HSM_ACTIVE);
	const size_t responding = cluster->saved.n_serials > 0
				      ? cluster->saved.n_serials
				      : check_count_hsms(active & ~unreachable_hsms(cluster));

	if (!check_is_in_service(cluster) || cluster->client.takes_one_hsm ||
	    responding != HSMS_FOR_KEYS - 1 || !checker_require(checker, SHOWN_HSMS))
		return;
	if (cluster->is_from_lists) {
		checker_note_limit(checker,
		    "Only one HSM is available. Clients must disable the key availability "
		    "check to use keys on a single HSM. The inventory doesn't show "
		    "whether your clients have disabled the check.");
		return;
	}
	if (!cluster->client.is_known) {
		checker_note_limit(checker,
		    "Only one HSM is available. Clients must disable the key availability "
		    "check to use keys on a single HSM. localhsm can't tell whether the "
		    "key availability check is disabled, because this host's client isn't "
		    "configured for the cluster.");
		return;
	}
	finding_begin(checker, NULL);
	say(checker,
	    "Only one HSM is reachable, so the client on this host can't create or use keys. The "
	    "client requires two HSMs unless you disable the key availability check.");
	if (check_count_hsms(active) >= HSMS_FOR_KEYS)
		repair_unreachable(checker);
	else
		repair_by_new_hsm(checker);
}
