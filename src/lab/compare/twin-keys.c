/*
 * Determines which properties of a key can't be compared, because they weren't collected from the
 * real cluster.
 */
#include "base/bytes.h"
#include "base/error.h"
#include "lab/compare/private.h"
#include "localhsm/key-difference.h"

#include <fnmatch.h>
#include <string.h>

/* An inventory doesn't record 'collect --mask', so recognize the forms in its apply_masks(). */
bool compare_looks_masked(const struct key_view *key)
{
	if (key->label[0] != '\0')
		return fnmatch("label-[0-9][0-9][0-9][0-9][0-9]", key->label, 0) == 0;
	return key->id_len == 4 && key->id[0] == 0 && key->id[1] == 0;
}

const char *compare_doubt_label(const struct key_record *key)
{
	return key->provenance == PROVENANCE_LISTED && key->label &&
		       strcmp(key->label, "inconsistent") == 0
		   ? "The real cluster's HSMs might have different labels for this key, because "
		     "'key list' shows the label as 'inconsistent'"
		   : NULL;
}

/*
 * Returns an explanation if the inventory's data about a real key is contradictory or differs
 * between HSMs. Otherwise, returns NULL.
 */
static const char *explain_unreliable_key(const struct key_record *key)
{
	if (key->provenance != PROVENANCE_LISTED || !key->listed)
		return NULL;
	if (key->listed->has_conflict)
		return "The inventory files contain conflicting information about this key";
	return key->listed->is_inconsistent
		   ? "This key is inconsistent across the real cluster's HSMs. The inventory "
		     "doesn't show what each HSM stores"
		   : compare_doubt_label(key);
}

/*
 * Returns a bit mask of the attributes whose values on the real key are unknown. The mask omits
 * attributes that were later changed in the simulator. It also omits the key material, which
 * key_same_material() compares.
 */
static uint64_t assumed_attributes(const struct key_record *key)
{
	if (key->provenance != PROVENANCE_LISTED || !key->listed)
		return 0;
	return (key->presumed | key->disputed) & ~(key->listed->flags ^ key->flags) &
	       ~(FACT(ATTR_CHECK_VALUE) | FACT(ATTR_MODULUS) | FACT(ATTR_EC_POINT));
}

/*
 * Clears the "unknown" flag of each attribute or quorum that has the same value on a key and its
 * simulated copy. The value on the real cluster may be unknown, but it was copied with the key, so
 * it can't be a difference.
 */
static void ignore_inherited_assumptions(
    struct key_doubt *doubt, const struct key_object *const keys[SIDES])
{
	const struct key_view *a = &keys[SIDE_SOURCE]->view, *b = &keys[SIDE_DESTINATION]->view;

	for (enum side i = SIDE_SOURCE; i < SIDES; i++) {
		doubt->presumed[i] &= key_view_differences(a, b);
		if (a->manage_quorum == b->manage_quorum && a->use_quorum == b->use_quorum)
			doubt->lacks_quorum_values[i] = false;
	}
}

struct key_doubt compare_find_unknown_properties(
    const struct merged_pair *pair, const struct key_object *const keys[SIDES])
{
	const struct key_record *a = compare_record_of(pair, SIDE_SOURCE);
	const struct key_record *b = compare_record_of(pair, SIDE_DESTINATION);
	struct key_doubt doubt = {0};

	doubt.match = key_same_material(a, b, &doubt.reason);
	for (enum side i = SIDE_SOURCE; i < SIDES; i++) {
		const struct key_record *key = i == SIDE_SOURCE ? a : b;

		doubt.reason = doubt.reason ? doubt.reason : explain_unreliable_key(key);
		doubt.real[i] = key->listed ? key->listed : key;
		doubt.presumed[i] =
		    assumed_attributes(key) & ~(pair->compare->by_material ? ORIGIN_FACTS : 0);
		doubt.lacks_quorum_values[i] =
		    key->provenance == PROVENANCE_LISTED && !key_knows(key, QUORUM_FACTS);
	}
	if (doubt.match == MATCH_SAME &&
	    (a->provenance == PROVENANCE_COPY || b->provenance == PROVENANCE_COPY))
		ignore_inherited_assumptions(&doubt, keys);
	for (enum side i = SIDE_SOURCE; i < SIDES; i++)
		doubt.is_partial =
		    doubt.is_partial || doubt.presumed[i] != 0 || doubt.lacks_quorum_values[i];
	return doubt;
}

bool compare_shows_material(const struct key_doubt *doubt, enum key_attribute attribute)
{
	for (enum side i = SIDE_SOURCE; i < SIDES; i++) {
		if (doubt->real[i]->provenance != PROVENANCE_OWN &&
		    !key_knows(doubt->real[i], FACT(attribute)))
			return false;
	}
	return doubt->match == MATCH_DIFFERENT;
}

/*
 * Reports all of a key's unknown attributes as one difference. Separate differences would flood the
 * output, because Client SDK 3 omits several attributes of every key.
 */
static void report_unknown_attributes(
    struct compare *compare, const struct key_doubt *doubt, struct difference difference)
{
	const uint64_t presumed = doubt->presumed[SIDE_SOURCE] | doubt->presumed[SIDE_DESTINATION];
	const char *texts[SIDES];
	struct bytes reason = BYTES_INIT;
	const char *separator = "The following key attributes are missing from the inventory: ";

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

void compare_report_unknown_key(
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
	report_unknown_attributes(pair->compare, doubt, difference);
}

/*
 * Returns true and sets 'reason' if the cluster has a key that might have the same key material as
 * 'key'.
 */
static bool find_possible_copy(const struct compare *compare, enum side side,
    const struct key_record *key, struct error *reason)
{
	const char *why = NULL;
	const struct key_record *other =
	    key_index_find(&compare->sides[side].index, key, MATCH_UNKNOWN, &why);
	char name[KEY_REFERENCE_SIZE];

	if (!other)
		return false;
	key_reference_text(other->reference, name);
	error_raisef(reason, ERR_LAB,
	    "This key might have the same key material as key %s on the %s cluster. %s", name,
	    side == SIDE_SOURCE ? "source" : "destination", why);
	return true;
}

bool compare_may_exist_on_both(const struct merged_pair *pair, struct error *reason)
{
	const struct compare *compare = pair->compare;
	const enum side has = pair->merged[SIDE_SOURCE] ? SIDE_SOURCE : SIDE_DESTINATION;
	const enum side lacks = has == SIDE_SOURCE ? SIDE_DESTINATION : SIDE_SOURCE;
	const struct key_record *key = compare_record_of(pair, has);

	if (compare->by_material &&
	    !key_index_find(&compare->sides[lacks].index, key, MATCH_SAME, NULL) &&
	    find_possible_copy(compare, lacks, key, reason))
		return true;
	/*
	 * A key that was generated in the simulator can't exist on a real cluster, even if that
	 * cluster's saved key list is incomplete.
	 */
	if (!compare_has_gaps(compare, lacks) ||
	    (key->provenance == PROVENANCE_OWN && key->is_generated))
		return false;
	error_raisef(reason, ERR_LAB,
	    "The key might exist on both clusters, because the inventory of the %s cluster is "
	    "incomplete",
	    lacks == SIDE_SOURCE ? "source" : "destination");
	return true;
}

void compare_check_twin_deletion(
    const struct compare *compare, const struct key_record *key, struct error *refusal)
{
	if (explain_unreliable_key(key))
		error_raisef(refusal, ERR_LAB, "%s", explain_unreliable_key(key));
	else if (!find_possible_copy(compare, SIDE_SOURCE, key, refusal) &&
		 assumed_attributes(key) != 0)
		error_raisef(refusal, ERR_LAB,
		    "The inventory is missing some of the key's attributes, so it might not be "
		    "safe to delete the key");
}
