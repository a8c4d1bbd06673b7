/* Where a cluster is a twin: what its lists do not show of the cluster and its users. */
#include "base/error.h"
#include "lab/compare/private.h"

#include <string.h>

int compare_open_twins(struct compare *compare, struct error *err)
{
	struct inventory *source = &compare->sides[SIDE_SOURCE].cluster;
	struct inventory *destination = &compare->sides[SIDE_DESTINATION].cluster;
	struct twin_facts *facts = compare->facts;
	int rc;

	/* Beside its original or its own earlier state, a twin stands for itself. */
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

/* NULL if the side stands for itself. */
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

bool compare_knows_quorum(const struct compare *compare)
{
	return is_shown(compare, SHOWN_QUORUM) || compare_has_rehearsed_clone(compare);
}

static bool presumes_clones(const struct compare *compare)
{
	return compare->clones && !compare_has_rehearsed_clone(compare) &&
	       !is_shown(compare, SHOWN_CLONES);
}

/* HSMs refuse these if the user, key or share is there already. */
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
		return "It is unknown what the twin presumed, so nothing is deleted or changed. "
		       "Make "
		       "the twin again";
	if (compare_has_gaps(compare, SIDE_SOURCE) || compare_has_gaps(compare, SIDE_DESTINATION))
		return "It is unknown what the lists lack, so nothing is deleted or changed. Close "
		       "their gaps, and make the twin again";
	if (presumes_clones(compare))
		return "It is unknown whether the clusters are clones, so nothing is deleted or "
		       "changed";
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
			   ? "The lists of one cluster may lack users"
			   : NULL;
	if (user->is_disputed)
		return "The real HSMs disagree about the user, and the lists do not show what each "
		       "has";
	return user->is_presumed ? "The lists do not show the user's role, lock or registration"
				 : NULL;
}

/* is_unknown says on which sides. */
static void tell(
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

void compare_tell_gaps(struct compare *compare)
{
	bool old[SIDES], gaps[SIDES], clones[SIDES], quorum[SIDES];

	for (enum side i = SIDE_SOURCE; i < SIDES; i++) {
		const struct twin_record *record = record_of(compare, i);

		old[i] = lacks_facts(compare, i);
		gaps[i] = compare_has_gaps(compare, i);
		clones[i] = !old[i] && presumes_clones(compare);
		quorum[i] =
		    !compare_knows_quorum(compare) && !twin_record_shows(record, SHOWN_QUORUM);
	}
	tell(compare, old, "facts",
	    "An earlier version made the twin, and did not keep what its lists showed. Make the "
	    "twin again");
	tell(compare, gaps, "lists",
	    "The lists have gaps, so the real cluster may have more users and keys. "
	    "'localhsm twin' names the gaps");
	tell(compare, clones, "clones",
	    "Only an equal key suggests that the clusters are clones. Save the whole "
	    "answer "
	    "of 'describe-clusters', which has their certificates");
	tell(compare, quorum, difference_kind_name(DIFFERENCE_QUORUM_VALUE),
	    "The twin has no record of the real quorum values. Save the answer of 'quorum "
	    "token-sign list-quorum-values'");
}
