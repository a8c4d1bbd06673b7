/* Where a cluster is a twin: what its lists do not show of the cluster and its users. */
#include "base/error.h"
#include "base/ports.h"
#include "lab/compare/private.h"

#include <stdlib.h>
#include <string.h>

static int identify_key(struct compare *compare, enum side side, size_t index, struct error *err)
{
	const struct compared_cluster *cluster = &compare->sides[side];
	const struct merged_key *merged = &compare->keys[side].keys[index];
	struct listed_side *listed = &compare->listed[side];
	struct key_identity *identity = &listed->identities[index];
	struct key_object key;
	int rc = partition_inspect_key(&cluster->hsms[merged->first], merged->handle, &key, err);

	if (rc != 0)
		return rc;
	rc = twin_identify(listed->facts, cluster->cluster.cluster_id, &key, identity, err);
	key_object_done(&key);
	/* A rehearsal's copy stands for its original, and for no other key that is missing. */
	if (rc != 0 || (side == SIDE_DESTINATION && identity->provenance == PROVENANCE_COPY))
		return rc;
	return twin_index_add(&listed->index, identity, err);
}

static int identify_keys(struct compare *compare, enum side side, struct error *err)
{
	struct listed_side *listed = &compare->listed[side];
	const size_t count = compare->keys[side].count;
	int rc = 0;

	listed->identities = calloc(count + 1, sizeof(*listed->identities));
	if (!listed->identities)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		ports_progress(store_ports(compare->store), "Reading keys", i, count);
		rc = identify_key(compare, side, i, err);
	}
	twin_index_sort(&listed->index);
	return rc;
}

static int open_side(struct compare *compare, enum side side, struct error *err)
{
	const char *id = compare->sides[side].cluster.cluster_id;
	struct listed_side *listed = &compare->listed[side];

	listed->facts = &compare->facts[compare->is_apart ? side : SIDE_DESTINATION];
	listed->record = twin_record_of(listed->facts, id);
	return identify_keys(compare, side, err);
}

int compare_open_twins(struct compare *compare, struct error *err)
{
	struct store *const stores[SIDES] = {compare->source_store, compare->store};
	const char *const ids[SIDES] = {compare->sides[SIDE_SOURCE].cluster.cluster_id,
	    compare->sides[SIDE_DESTINATION].cluster.cluster_id};
	int rc = 0;

	/* Beside its original or its own earlier state, a twin stands for itself. */
	if (strcmp(ids[SIDE_SOURCE], ids[SIDE_DESTINATION]) == 0)
		return 0;
	for (enum side i = SIDE_SOURCE; rc == 0 && i < SIDES; i++) {
		rc = twin_gaps_read(stores[i], ids[i], &compare->listed[i].gaps, err);
		compare->by_lists = compare->by_lists || compare->listed[i].gaps.is_twin;
	}
	for (enum side i = compare->is_apart ? SIDE_SOURCE : SIDE_DESTINATION;
	     compare->by_lists && rc == 0 && i < SIDES; i++)
		rc = twin_facts_read(stores[i], &compare->facts[i], err);
	for (enum side i = SIDE_SOURCE; compare->by_lists && rc == 0 && i < SIDES; i++)
		rc = open_side(compare, i, err);
	return rc;
}

void compare_close_twins(struct compare *compare)
{
	for (enum side i = SIDE_SOURCE; i < SIDES; i++) {
		twin_index_done(&compare->listed[i].index);
		twin_gaps_done(&compare->listed[i].gaps);
		free(compare->listed[i].identities);
		twin_facts_done(&compare->facts[i]);
	}
}

/* NULL if the side stands for itself. */
static const struct twin_record *record_of(const struct compare *compare, enum side side)
{
	return compare->by_lists ? compare->listed[side].record : NULL;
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

const char *compare_doubt_user(
    const struct compare *compare, enum side side, const char *name, bool is_there)
{
	const struct twin_record *record = record_of(compare, side);
	const struct twin_gaps *gaps = &compare->listed[side].gaps;

	if (!record)
		return NULL;
	if (!is_there)
		return record->gaps > 0 && !twin_record_shows(record, SHOWN_USERS)
			   ? "The lists of one cluster may lack users"
			   : NULL;
	if (twin_gaps_user_is_inconsistent(gaps, name))
		return "The real HSMs disagree about the user, and the lists do not show what each "
		       "has";
	return twin_gaps_user_is_presumed(gaps, name)
		   ? "The lists do not show the user's role, lock or registration"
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
