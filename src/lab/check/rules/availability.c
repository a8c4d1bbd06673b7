/* Rules about whether clients can use a cluster now. */
#include "lab/check/checker.h"

#include <string.h>

/* The key availability check asks for so many. */
#define HSMS_FOR_KEYS 2

bool is_in_service(const struct inventory *cluster)
{
	const enum cluster_state state = cluster->state;

	/* The control plane learns of the activation some time after the HSMs. */
	if (state == CLUSTER_INITIALIZED)
		return cluster->n_users > 0 && cluster->users[0].role != ROLE_UNACTIVATED_ADMIN;
	return state == CLUSTER_ACTIVE || state == CLUSTER_DEGRADED ||
	       state == CLUSTER_UPDATE_IN_PROGRESS || cluster_state_is_migrating(state);
}

size_t count_hsms(uint64_t mask)
{
	return (size_t)__builtin_popcountll(mask);
}

static uint64_t unreachable_hsms(const struct inventory *cluster)
{
	uint64_t mask = 0;

	for (size_t i = 0; i < cluster->n_hsms; i++)
		mask |= (uint64_t)cluster->hsms[i].faults.has[FAULT_UNREACHABLE] << i;
	return mask & inventory_hsms(cluster, HSM_ACTIVE);
}

static void repair_by_waiting(struct checker *checker)
{
	advise(checker, "Wait%s.", checker->cluster->is_from_lists ? "" : ", or advance the clock");
	if (!checker->cluster->is_from_lists)
		step_localhsm(checker, "clock", "advance", "--by", "30m");
}

static void repair_unreachable(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	advise(checker, "Clear the fault.");
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if ((unreachable_hsms(cluster) >> i) & 1U)
			step_localhsm(checker, "fault", "clear", "--hsm-id",
			    cluster->hsms[i].hsm_id, "--kind", fault_kind_name(FAULT_UNREACHABLE));
	}
}

static size_t count_in_zone(const struct inventory *cluster, const char *zone)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster->n_hsms; i++)
		count += strcmp(cluster->hsms[i].zone, zone) == 0;
	return count;
}

void repair_by_new_hsm(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const char *zone = NULL;

	if (inventory_hsms(cluster, HSM_CREATE_IN_PROGRESS) != 0) {
		advise(checker, "An HSM is being created. ");
		repair_by_waiting(checker);
		return;
	}
	for (size_t i = 0; i < cluster->n_subnets; i++) {
		if (!zone ||
		    count_in_zone(cluster, cluster->subnets[i].zone) < count_in_zone(cluster, zone))
			zone = cluster->subnets[i].zone;
	}
	advise(checker, "Add an HSM%s.%s",
	    cluster->is_from_lists ? ", which AWS bills by the hour" : "", migration_note(cluster));
	if (zone)
		step_api(checker, "cloudhsmv2", "create-hsm", "--cluster-id", cluster->cluster_id,
		    "--availability-zone", zone);
}

void rule_not_ready(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (is_in_service(cluster) && cluster->state != CLUSTER_INITIALIZED)
		return;
	found(checker, NULL);
	say(checker, "The cluster is %s", cluster_state_name(cluster->state));
	if (is_in_service(cluster)) {
		checker->severity = SEVERITY_WARNING;
		say(checker, ", although it has been activated.");
		repair_by_waiting(checker);
	} else if (cluster->state == CLUSTER_INITIALIZED) {
		say(checker, ", but not activated.");
		advise(checker, "Set the password of its first admin.");
		step_cli(checker, "cluster", "activate");
	} else if (cluster->state == CLUSTER_UNINITIALIZED) {
		say(checker, ": it is not initialized with a certificate.");
		if (inventory_hsms(cluster, HSM_ACTIVE) == 0)
			repair_by_new_hsm(checker);
		else
			advise(checker, "Sign its request with a CA, and call initialize-cluster.");
	} else {
		say(checker, ".");
		repair_by_waiting(checker);
	}
}

void rule_no_hsm(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (!(is_in_service(cluster) || cluster->state == CLUSTER_INITIALIZED) ||
	    !shows(checker, SHOWN_HSMS) || inventory_hsms(cluster, HSM_ACTIVE) != 0)
		return;
	found(checker, NULL);
	say(checker, "The cluster has no active HSM, so clients cannot connect.");
	repair_by_new_hsm(checker);
}

void rule_unreachable(struct checker *checker)
{
	const uint64_t active = inventory_hsms(checker->cluster, HSM_ACTIVE);

	if (checker->cluster->is_from_lists && !checker->cluster->has_contents)
		not_checked(checker, "No list shows whether an HSM answers.");
	if (active == 0 || unreachable_hsms(checker->cluster) != active)
		return;
	found(checker, NULL);
	say(checker, "Every HSM has the fault unreachable, so clients cannot connect.");
	repair_unreachable(checker);
}

static void judge_fault(
    struct checker *checker, const struct inventory_hsm *hsm, enum fault_kind kind)
{
	const bool never_ends = fault_kind_is_counted(kind) && hsm->faults.amount[kind] == 0;

	found(checker, hsm->hsm_id);
	if (never_ends)
		checker->severity = SEVERITY_CRITICAL;
	say(checker, "%s has the fault %s%s.", hsm->hsm_id, fault_kind_name(kind),
	    never_ends ? ", without end" : "");
	if (kind == FAULT_TAMPER) {
		advise(checker, "It has wiped itself. Delete it.");
		step_api(checker, "cloudhsmv2", "delete-hsm", "--cluster-id",
		    checker->cluster->cluster_id, "--hsm-id", hsm->hsm_id);
		return;
	}
	advise(checker, "Clear the fault.");
	step_localhsm(
	    checker, "fault", "clear", "--hsm-id", hsm->hsm_id, "--kind", fault_kind_name(kind));
}

static void judge_listed_hsms(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const size_t active = count_hsms(inventory_hsms(cluster, HSM_ACTIVE));

	not_checked(
	    checker, "Lists do not show whether an HSM is slow, or refuses or loses changes.");
	if (cluster->lists.n_serials > 0 && cluster->lists.n_serials < active) {
		found(checker, NULL);
		say(checker, "The client that made the lists reached only %zu of %zu HSMs.",
		    cluster->lists.n_serials, active);
		advise(checker, "Check its routes and security group, and run collect again.");
	}
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if (cluster->hsms[i].state != HSM_DEGRADED)
			continue;
		found(checker, cluster->hsms[i].hsm_id);
		say(checker, "%s is DEGRADED.", cluster->hsms[i].hsm_id);
		advise(checker, "If AWS does not replace it, add an HSM and delete this one.");
	}
}

void rule_hsm_fault(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->is_from_lists)
		judge_listed_hsms(checker);
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		for (unsigned kind = 0; kind < FAULT_KINDS; kind++) {
			if (cluster->hsms[i].faults.has[kind])
				judge_fault(checker, &cluster->hsms[i], (enum fault_kind)kind);
		}
	}
}

void rule_key_availability(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const uint64_t active = inventory_hsms(cluster, HSM_ACTIVE);
	const size_t answering = cluster->lists.n_serials > 0
				     ? cluster->lists.n_serials
				     : count_hsms(active & ~unreachable_hsms(cluster));

	if (!is_in_service(cluster) || cluster->client.takes_one_hsm ||
	    answering != HSMS_FOR_KEYS - 1 || !shows(checker, SHOWN_HSMS))
		return;
	if (cluster->is_from_lists) {
		not_checked(checker, "With one HSM, a client can use no key unless it has "
				     "--disable-key-availability-check. Lists do not show that.");
		return;
	}
	found(checker, NULL);
	say(checker,
	    "Only one HSM answers. The key availability check needs two, so keys cannot be "
	    "made or used.");
	if (count_hsms(active) >= HSMS_FOR_KEYS)
		repair_unreachable(checker);
	else
		repair_by_new_hsm(checker);
}
