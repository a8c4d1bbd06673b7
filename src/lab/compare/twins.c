/*
 * Supports comparisons that involve a twin. Users and settings that weren't collected from the real
 * cluster can't be compared, and this file identifies them.
 */
#include "base/error.h"
#include "lab/compare/private.h"

#include <string.h>

int compare_open_twins(struct compare *compare, struct error *err)
{
	struct inventory *source = &compare->sides[SIDE_SOURCE].cluster;
	struct inventory *destination = &compare->sides[SIDE_DESTINATION].cluster;
	struct twin_facts *facts = compare->facts;
	int rc;

	/*
	 * A twin normally represents a real cluster. The exception is when both clusters have the
	 * same ID. The other cluster is then a snapshot of the twin, or the simulated cluster that
	 * the twin was built from, so compare the simulated contents directly.
	 */
	compare->by_lists = (source->is_twin || destination->is_twin) &&
			    strcmp(source->cluster_id, destination->cluster_id) != 0;
	if (!compare->by_lists)
		return 0;
	rc = twin_facts_read(destination->store, &compare->pool, &facts[SIDE_DESTINATION], err);
	facts[SIDE_SOURCE] = facts[SIDE_DESTINATION];
	if (rc == 0 && compare->is_apart)
		rc = twin_facts_read(source->store, &compare->pool, &facts[SIDE_SOURCE], err);
	for (enum side i = SIDE_SOURCE; rc == 0 && i < SIDES; i++) {
		inventory_use_facts(&compare->sides[i].cluster, &facts[i]);
		rc = compare_index_keys(compare, i, err);
	}
	return rc;
}

/* If the cluster is a twin, returns the real cluster's values. Otherwise, returns NULL. */
static const struct twin_record *record_of(const struct compare *compare, enum side side)
{
	return compare->by_lists ? compare->sides[side].cluster.twin : NULL;
}

static bool is_shown(const struct compare *compare, enum shown_fact what)
{
	return twin_record_shows(record_of(compare, SIDE_SOURCE), what) &&
	       twin_record_shows(record_of(compare, SIDE_DESTINATION), what);
}

static bool lacks_facts(const struct compare *compare, enum side side)
{
	const struct twin_record *record = record_of(compare, side);

	return record && !record->has_facts;
}

bool compare_has_gaps(const struct compare *compare, enum side side)
{
	const struct twin_record *record = record_of(compare, side);

	return record && record->gaps > 0;
}

bool compare_has_rehearsed_clone(const struct compare *compare)
{
	return compare->clones &&
	       !record_of(compare, SIDE_SOURCE) != !record_of(compare, SIDE_DESTINATION);
}

bool compare_knows(const struct compare *compare, enum shown_fact setting)
{
	return is_shown(compare, setting) || compare_has_rehearsed_clone(compare);
}

static bool presumes_clones(const struct compare *compare)
{
	return compare->clones && !compare_has_rehearsed_clone(compare) &&
	       !is_shown(compare, SHOWN_CLONES);
}

/*
 * Returns true for commands that only add a user, key, or share. These are safe even if the data
 * about the cluster is incomplete, because the HSMs reject them if the item already exists.
 */
static bool only_adds(enum fix fix)
{
	return fix == FIX_USER_CREATE || fix == FIX_USER_REPLICATE || fix == FIX_KEY_REPLICATE ||
	       fix == FIX_KEY_SHARE;
}

const char *compare_doubt_fix(const struct compare *compare, enum fix fix)
{
	if (only_adds(fix))
		return NULL;
	if (lacks_facts(compare, SIDE_SOURCE) || lacks_facts(compare, SIDE_DESTINATION))
		return "This twin was created by an older version of localhsm, so it might not "
		       "match the real cluster. It therefore isn't safe to change or delete "
		       "anything on the real cluster based on this comparison. To re-create the "
		       "twin, run 'localhsm twin DIRECTORY'";
	if (compare_has_gaps(compare, SIDE_SOURCE) || compare_has_gaps(compare, SIDE_DESTINATION))
		return "The inventory is missing data, so it isn't safe to change or delete "
		       "anything. Collect a complete inventory, and run 'localhsm twin DIRECTORY' "
		       "again";
	if (presumes_clones(compare))
		return "The inventory doesn't show whether the clusters are clones. Without that "
		       "information, localhsm can't safely suggest a command that changes or "
		       "deletes data";
	return NULL;
}

const char *compare_doubt_user(const struct compare *compare, enum side side, const char *name)
{
	const struct twin_record *record = record_of(compare, side);
	const struct inventory_user *user = inventory_user(&compare->sides[side].cluster, name);

	if (!record)
		return NULL;
	if (!user)
		return record->gaps > 0 && !twin_record_shows(record, SHOWN_USERS)
			   ? "The user appears in only one cluster's inventory, but the other "
			     "inventory is incomplete, so the user might exist on both clusters"
			   : NULL;
	if (user->is_disputed)
		return "This user's settings differ from one HSM to another in the real cluster. "
		       "The inventory doesn't show what each HSM stores";
	return user->is_presumed ? "The inventory doesn't show the user's role, lock status, MFA "
				   "status, or signing key status"
				 : NULL;
}

bool compare_is_disputed(const struct compare *compare, enum side side, const char *name)
{
	const struct inventory_user *user = inventory_user(&compare->sides[side].cluster, name);

	return user && user->is_disputed;
}

/*
 * Reports that a cluster-wide property is unknown for at least one cluster. Does nothing if both
 * entries of 'is_unknown' are false.
 */
static void report_unknown_property(
    struct compare *compare, const bool is_unknown[SIDES], const char *member, const char *reason)
{
	const enum side named = is_unknown[SIDE_SOURCE] ? SIDE_SOURCE : SIDE_DESTINATION;
	const struct difference difference = {
	    .kind = DIFFERENCE_UNKNOWN,
	    .name = compare->sides[named].cluster.cluster_id,
	    .member = member,
	    .source = is_unknown[SIDE_SOURCE] ? "unknown" : "known",
	    .destination = is_unknown[SIDE_DESTINATION] ? "unknown" : "known",
	    .reason = reason,
	};

	if (is_unknown[named])
		compare_add(compare, &difference);
}

/*
 * Reports that a setting can't be compared, because it wasn't collected from the real cluster.
 * Skips twins from older versions of localhsm, which get one general warning from
 * compare_tell_gaps() instead.
 */
static void report_unknown_setting(
    struct compare *compare, enum shown_fact setting, enum difference_kind kind, const char *reason)
{
	bool is_unknown[SIDES];

	for (enum side i = SIDE_SOURCE; i < SIDES; i++)
		is_unknown[i] = !compare_knows(compare, setting) && !lacks_facts(compare, i) &&
				!twin_record_shows(record_of(compare, i), setting);
	report_unknown_property(compare, is_unknown, difference_kind_name(kind), reason);
}

void compare_tell_gaps(struct compare *compare)
{
	bool old[SIDES], gaps[SIDES], clones[SIDES];

	for (enum side i = SIDE_SOURCE; i < SIDES; i++) {
		old[i] = lacks_facts(compare, i);
		gaps[i] = compare_has_gaps(compare, i);
		clones[i] = !old[i] && presumes_clones(compare);
	}
	report_unknown_property(compare, old, "facts",
	    "This twin was created by an older version of localhsm, so the comparison might not be "
	    "accurate for the real cluster. To re-create the twin, run 'localhsm twin DIRECTORY'");
	report_unknown_property(compare, gaps, "lists",
	    "The inventory is missing data, so the real cluster might have more users and keys. "
	    "The output of 'localhsm twin' shows what is missing");
	report_unknown_property(compare, clones, "clones",
	    "The clusters have a key in common, so localhsm assumes that they are clones. To "
	    "confirm this, add the complete 'describe-clusters' output, including the cluster "
	    "certificates, to the inventory");
	report_unknown_setting(compare, SHOWN_QUORUM, DIFFERENCE_QUORUM_VALUE,
	    "The inventory doesn't show the real cluster's quorum values. Add the output of "
	    "'quorum token-sign list-quorum-values' to the inventory");
	report_unknown_setting(compare, SHOWN_ANCHORS, DIFFERENCE_TRUST_ANCHOR,
	    "The inventory doesn't show the real cluster's trust anchors. Add the output of "
	    "'cluster mtls list-trust-anchors' to the inventory");
	report_unknown_setting(compare, SHOWN_MTLS, DIFFERENCE_MTLS,
	    "The inventory doesn't show whether the real cluster enforces mutual TLS. Add the "
	    "output of 'cluster mtls get-enforcement' to the inventory");
}
