/* Where a cluster is a twin: what its lists do not show of a key. */
#include "base/bytes.h"
#include "base/error.h"
#include "lab/compare/private.h"
#include "localhsm/key-difference.h"

static const struct key_identity *identity_of(const struct merged_pair *pair, enum side side)
{
	const struct compare *compare = pair->compare;

	return &compare->listed[side].identities[pair->merged[side] - compare->keys[side].keys];
}

/* Why even what the lists show of the key is no fact; or NULL. */
static const char *doubt_listing(const struct key_identity *identity)
{
	if (identity->provenance != PROVENANCE_LISTED)
		return NULL;
	if (identity->listed->has_conflict)
		return "The lists disagree about the key";
	return identity->listed->is_inconsistent
		   ? "The real HSMs disagree about the key, and the lists do not show what each has"
		   : NULL;
}

/* A flag that a rehearsal has changed is no longer presumed. twin_pair judges the material. */
static uint64_t presumed_of(const struct key_identity *identity, const struct key_view *key)
{
	const struct listed_key *listed = identity->listed;

	if (identity->provenance != PROVENANCE_LISTED)
		return 0;
	return (listed->absent | listed->view.inconsistent) & ~(listed->view.flags ^ key->flags) &
	       ~(ATTRIBUTE_BIT(ATTR_CHECK_VALUE) | ATTRIBUTE_BIT(ATTR_MODULUS) |
		   ATTRIBUTE_BIT(ATTR_EC_POINT));
}

static uint64_t compared_attributes(const struct compare *compare)
{
	uint64_t compared = 0;

	for (enum key_attribute i = 0; i < ATTR_COUNT; i++)
		compared |= compare->by_material && compare_is_of_origin(i) ? 0 : ATTRIBUTE_BIT(i);
	return compared;
}

/* A rehearsal's copy has taken over what was presumed, so what is equal in them is no news. */
static void forget_inherited(struct key_doubt *doubt, const struct key_object *const keys[SIDES])
{
	const struct key_view *a = &keys[SIDE_SOURCE]->view, *b = &keys[SIDE_DESTINATION]->view;

	for (enum side i = SIDE_SOURCE; i < SIDES; i++) {
		doubt->presumed[i] &= key_view_differences(a, b);
		if (a->manage_quorum == b->manage_quorum && a->use_quorum == b->use_quorum)
			doubt->lacks_quorum_values[i] = false;
	}
}

struct key_doubt compare_doubt_keys(
    const struct merged_pair *pair, const struct key_object *const keys[SIDES])
{
	const struct key_identity *a = identity_of(pair, SIDE_SOURCE);
	const struct key_identity *b = identity_of(pair, SIDE_DESTINATION);
	struct key_doubt doubt = {.identities = {a, b}};

	doubt.match = twin_pair(a, b, &doubt.reason);
	for (enum side i = SIDE_SOURCE; i < SIDES; i++) {
		const struct key_identity *identity = doubt.identities[i];
		const char *reason = doubt_listing(identity);

		doubt.reason = doubt.reason ? doubt.reason : reason;
		doubt.material[i] = identity->listed ? &identity->listed->view : &keys[i]->view;
		doubt.presumed[i] =
		    presumed_of(identity, &keys[i]->view) & compared_attributes(pair->compare);
		doubt.lacks_quorum_values[i] = identity->provenance == PROVENANCE_LISTED &&
					       !identity->listed->has_quorum_values;
	}
	if (doubt.match == MATCH_SAME &&
	    (a->provenance == PROVENANCE_COPY || b->provenance == PROVENANCE_COPY))
		forget_inherited(&doubt, keys);
	for (enum side i = SIDE_SOURCE; i < SIDES; i++)
		doubt.is_partial =
		    doubt.is_partial || doubt.presumed[i] != 0 || doubt.lacks_quorum_values[i];
	return doubt;
}

bool compare_shows_material(const struct key_doubt *doubt, enum key_attribute attribute)
{
	for (enum side i = SIDE_SOURCE; i < SIDES; i++) {
		const struct key_identity *identity = doubt->identities[i];

		if (identity->provenance == PROVENANCE_UNRECORDED ||
		    (identity->listed && !listed_key_shows(identity->listed, attribute)))
			return false;
	}
	return doubt->match == MATCH_DIFFERENT;
}

/* One difference names them all: Client SDK 3 leaves out several of every key. */
static void tell_presumed(
    struct compare *compare, const struct key_doubt *doubt, struct difference difference)
{
	const uint64_t presumed = doubt->presumed[SIDE_SOURCE] | doubt->presumed[SIDE_DESTINATION];
	const char *texts[SIDES];
	struct bytes reason = BYTES_INIT;
	const char *separator = "The lists do not show ";

	for (enum key_attribute i = 0; i < ATTR_COUNT; i++) {
		if (!(presumed & ATTRIBUTE_BIT(i)))
			continue;
		bytes_append_format(&reason, "%s%s", separator, key_attribute_name(i));
		separator = ", ";
	}
	if (doubt->lacks_quorum_values[SIDE_SOURCE] || doubt->lacks_quorum_values[SIDE_DESTINATION])
		bytes_append_format(&reason, "%skey-quorum-values", separator);
	for (enum side i = SIDE_SOURCE; i < SIDES; i++)
		texts[i] =
		    doubt->presumed[i] || doubt->lacks_quorum_values[i] ? "unknown" : "known";
	difference.member = difference_kind_name(DIFFERENCE_ATTRIBUTE);
	difference.source = texts[SIDE_SOURCE];
	difference.destination = texts[SIDE_DESTINATION];
	difference.reason = bytes_text(&reason);
	compare->found->pool.failed |= bytes_failed(&reason);
	if (reason.len > 0)
		compare_add(compare, &difference);
	bytes_done(&reason);
}

void compare_tell_doubt(
    const struct merged_pair *pair, const struct key_doubt *doubt, const char *label)
{
	char names[SIDES][KEY_REFERENCE_SIZE];
	const struct difference difference = {
	    .kind = DIFFERENCE_UNKNOWN,
	    .name = names[SIDE_SOURCE],
	    .destination_reference = pair->compare->by_material ? names[SIDE_DESTINATION] : NULL,
	    .label = label,
	    .member = difference_kind_name(
		doubt->match == MATCH_UNKNOWN ? DIFFERENCE_MATERIAL : DIFFERENCE_KEY_COVERAGE),
	    .source = "unknown",
	    .destination = "unknown",
	    .reason = doubt->reason,
	};

	for (enum side i = SIDE_SOURCE; i < SIDES; i++)
		key_reference_text(pair->merged[i]->handle, names[i]);
	if (doubt->reason)
		compare_add(pair->compare, &difference);
	tell_presumed(pair->compare, doubt, difference);
}

/* Fills reason if a key of the side may have the same material. */
static bool find_lookalike(const struct compare *compare, enum side side,
    const struct key_identity *key, struct error *reason)
{
	const char *why = NULL;
	const struct key_identity *other =
	    twin_index_find(&compare->listed[side].index, key, MATCH_UNKNOWN, &why);
	char name[KEY_REFERENCE_SIZE];

	if (!other)
		return false;
	key_reference_text(
	    compare->keys[side].keys[other - compare->listed[side].identities].handle, name);
	error_raisef(reason, ERR_LAB, "It is unknown whether key %s of the %s is the same. %s",
	    name, side == SIDE_SOURCE ? "source" : "destination", why);
	return true;
}

bool compare_doubt_absence(const struct merged_pair *pair, struct error *reason)
{
	const struct compare *compare = pair->compare;
	const enum side has = pair->merged[SIDE_SOURCE] ? SIDE_SOURCE : SIDE_DESTINATION;
	const enum side lacks = has == SIDE_SOURCE ? SIDE_DESTINATION : SIDE_SOURCE;
	const struct key_identity *key = identity_of(pair, has);

	if (compare->by_material &&
	    !twin_index_find(&compare->listed[lacks].index, key, MATCH_SAME, NULL) &&
	    find_lookalike(compare, lacks, key, reason))
		return true;
	/* The real cluster cannot have a key that was generated here. */
	if (!compare_has_gaps(compare, lacks) ||
	    (key->provenance == PROVENANCE_OWN && key->is_generated))
		return false;
	error_raisef(reason, ERR_LAB, "The lists of the %s have gaps, and may lack the key",
	    lacks == SIDE_SOURCE ? "source" : "destination");
	return true;
}

int compare_doubt_deletion(const struct compare *compare, const struct key_object *key,
    struct error *refusal, struct error *err)
{
	const struct listed_side *source = &compare->listed[SIDE_SOURCE];
	const struct key_identity *original;
	struct key_identity identity;
	int rc = twin_identify(compare->listed[SIDE_DESTINATION].facts,
	    compare->sides[SIDE_DESTINATION].cluster.cluster_id, key, &identity, err);

	if (rc != 0)
		return rc;
	original = twin_index_find(&source->index, &identity, MATCH_SAME, NULL);
	if (original)
		compare_refuse_copy(
		    compare->keys[SIDE_SOURCE].keys[original - source->identities].handle, refusal);
	else if (doubt_listing(&identity))
		error_raisef(refusal, ERR_LAB, "%s", doubt_listing(&identity));
	else if (!find_lookalike(compare, SIDE_SOURCE, &identity, refusal) &&
		 presumed_of(&identity, &key->view) != 0)
		error_raisef(refusal, ERR_LAB,
		    "The lists lack attributes of the key, so it is unknown whether it may be "
		    "deleted");
	return 0;
}
