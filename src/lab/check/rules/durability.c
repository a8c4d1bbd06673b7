/*
 * Implements the rules about surviving the loss of an HSM or an Availability Zone, and about key
 * and user limits.
 */
#include "lab/check/repair/repair.h"

#include "localhsm/hsm-rules.h"

#include <string.h>

#define FULL_PERCENT 90

/*
 * Returns the number of active HSMs, or 0 if the cluster isn't in service or its HSMs are unknown.
 */
static size_t count_active(struct checker *checker)
{
	return check_is_in_service(checker->cluster) && checker_require(checker, SHOWN_HSMS)
		   ? check_count_hsms(inventory_hsms(checker->cluster, HSM_ACTIVE))
		   : 0;
}

void rule_one_hsm(struct checker *checker)
{
	if (count_active(checker) != 1)
		return;
	finding_begin(checker, NULL);
	say(checker, "The cluster has only one HSM. If that HSM fails, you lose all changes made "
		     "since the last backup.");
	repair_by_new_hsm(checker);
}

void rule_two_hsms(struct checker *checker)
{
	if (count_active(checker) != 2)
		return;
	finding_begin(checker, NULL);
	say(checker,
	    "The cluster has only two HSMs, and clients require two HSMs by default. If one HSM "
	    "fails, running applications keep using the keys that they have already used or, in "
	    "Java, looked up, so you might not notice. However, an application that restarts can't "
	    "use any key until AWS replaces the HSM, and no client can list or create keys. You "
	    "can let clients use a single HSM by disabling the key availability check, but keys "
	    "that you create during an outage would then exist on only one HSM.");
	repair_by_new_hsm(checker);
}

void rule_one_zone(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const char *zone = NULL;

	if (count_active(checker) < 2)
		return;
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if (cluster->hsms[i].state != HSM_ACTIVE)
			continue;
		if (cluster->hsms[i].zone[0] == '\0') {
			checker_note_missing(checker, "clusters",
			    "The inventory doesn't show the Availability Zone of every HSM.");
			return;
		}
		if (zone && strcmp(zone, cluster->hsms[i].zone) != 0)
			return;
		zone = cluster->hsms[i].zone;
	}
	finding_begin(checker, NULL);
	say(checker,
	    "All HSMs are in Availability Zone %s, so an outage in that zone would make the "
	    "cluster unavailable.",
	    zone);
	if (cluster->n_subnets == 1)
		advise(checker,
		    "The cluster has only one subnet, and you can't add subnets to an existing "
		    "cluster. Restore a backup to a new cluster that has more subnets.");
	else
		repair_by_new_hsm(checker);
}

static bool report_if_nearly_full(
    struct checker *checker, uint64_t count, uint64_t limit, const char *what)
{
	if (count * 100 < limit * FULL_PERCENT)
		return false;
	finding_begin(checker, NULL);
	say(checker, "The cluster has %zu %s, out of a maximum of %zu.", (size_t)count, what,
	    (size_t)limit);
	advise(checker,
	    "Delete the %s that you no longer need, or create another cluster for more capacity.",
	    what);
	return true;
}

void rule_key_capacity(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const struct hsm_limits *limits = hsm_limits(cluster->type);
	uint64_t asymmetric = 0;

	for (size_t i = 0; i < cluster->n_keys; i++)
		asymmetric += cluster->keys[i].class != KEY_CLASS_SECRET;
	if (cluster->has_contents && checker_require(checker, SHOWN_TYPE) &&
	    !report_if_nearly_full(checker, cluster->n_keys, limits->keys, "keys"))
		(void)report_if_nearly_full(
		    checker, asymmetric, limits->asymmetric_keys, "asymmetric keys");
}

void rule_user_capacity(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	/* Add one for AWS's built-in appliance user, which also counts toward the limit. */
	if (checker_require(checker, SHOWN_USERS | SHOWN_TYPE))
		(void)report_if_nearly_full(
		    checker, cluster->n_users + 1, hsm_limits(cluster->type)->users, "users");
}
