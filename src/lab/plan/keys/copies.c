/* Finds the copy that a destination has of a key, as scripts/migrate.sh will recognize it. */
#include "lab/plan/private.h"

#include "base/array.h"

#include <stdlib.h>
#include <string.h>

/* What a key that is made anew cannot keep. */
#define ORIGIN_FLAGS                                                                               \
	(ATTRIBUTE_BIT(ATTR_LOCAL) | ATTRIBUTE_BIT(ATTR_ALWAYS_SENSITIVE) |                        \
	    ATTRIBUTE_BIT(ATTR_NEVER_EXTRACTABLE))

/* A key of the destination. */
struct present_key {
	struct plan_key *row;
	struct key_identity identity;
	bool is_taken; /* it stands for a key of the source */
};

/* Equal versions are equal keys, unless a twin has made them up. Opening them takes time. */
static bool has_same_version(
    const struct planner *planner, const struct merged_key *key, const struct plan_side *other_side)
{
	const struct merged_key *other = key ? plan_find_key(other_side, key->handle) : NULL;

	if (planner->source.record && planner->destination.record)
		return false;
	return planner->plan->kind == DESTINATION_CLONE && other && !other->differs &&
	       !key->differs && other->version == key->version;
}

static struct present_key *add_present(struct planner *planner)
{
	struct plan_keys *theirs = &planner->plan->destination_keys;
	struct present_key *present = &planner->present[theirs->count];

	present->row = &theirs->rows[theirs->count++];
	return present;
}

static int read_key(struct planner *planner, const struct merged_key *merged, struct error *err)
{
	const struct plan_side *side = &planner->destination;
	struct key_object key;
	struct present_key *present;
	int rc = partition_inspect_key(&side->hsms[merged->first], merged->handle, &key, err);

	if (rc != 0)
		return rc;
	present = add_present(planner);
	rc = twin_identify(
	    &planner->facts, side->open.cluster.cluster_id, &key, &present->identity, err);
	if (rc == 0)
		rc = plan_row_make(
		    &planner->plan->pool, present->row, side, &key.view, &present->identity, err);
	key_object_done(&key);
	return rc;
}

static int read_omitted_key(
    struct planner *planner, const struct listed_key *key, struct error *err)
{
	struct present_key *present = add_present(planner);
	int rc = twin_identify_listed(key, &present->identity, err);

	return rc != 0 ? rc
		       : plan_row_make(&planner->plan->pool, present->row, &planner->destination,
			     &key->view, &present->identity, err);
}

/* identity may be NULL, which comes before all of that label. */
static int compare_present(
    const struct present_key *key, const char *label, const struct key_identity *identity)
{
	const int order = strcmp(key->row->label, label);

	return order != 0 || !identity ? order : twin_identity_order(&key->identity, identity);
}

static int by_label(const void *a, const void *b)
{
	const struct present_key *x = *(struct present_key *const *)a,
				 *y = *(struct present_key *const *)b;
	const int order = compare_present(x, y->row->label, &y->identity);

	return order != 0 ? order : COMPARE(x, y);
}

static int index_by_label(struct planner *planner, struct error *err)
{
	const size_t count = planner->plan->destination_keys.count;

	planner->by_label = pool_array(&planner->scratch, count, sizeof(struct present_key *));
	if (!planner->by_label)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; i < count; i++)
		planner->by_label[i] = &planner->present[i];
	qsort((void *)planner->by_label, count, sizeof(struct present_key *), by_label);
	return 0;
}

int plan_read_destination(struct planner *planner, struct error *err)
{
	const struct plan_side *side = &planner->destination;
	struct plan_keys *theirs = &planner->plan->destination_keys;
	const size_t most = plan_count_known_keys(side);
	const struct listed_key *omitted;
	int rc = 0;

	theirs->rows = pool_array(&planner->plan->pool, most, sizeof(*theirs->rows));
	planner->present = pool_array(&planner->scratch, most, sizeof(*planner->present));
	if (!theirs->rows || !planner->present)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < side->keys.count; i++) {
		if (!has_same_version(planner, &side->keys.keys[i], &planner->source))
			rc = read_key(planner, &side->keys.keys[i], err);
	}
	planner->n_held = theirs->count;
	for (size_t at = 0; rc == 0 && (omitted = plan_next_omitted_key(side, &at)) != NULL;)
		rc = read_omitted_key(planner, omitted, err);
	return rc == 0 ? index_by_label(planner, err) : rc;
}

static bool has_people_of(const struct plan_key *copy, const struct plan_key *key)
{
	const ptrdiff_t len = key->values - key->sharees;

	if (copy->values - copy->sharees != len ||
	    memcmp(copy->sharees, key->sharees, (size_t)len) != 0)
		return false;
	return !copy->shows_quorum || !key->shows_quorum ||
	       (copy->manage_quorum == key->manage_quorum && copy->use_quorum == key->use_quorum);
}

static bool has_id_of(const struct plan_key *copy, const struct plan_key *key)
{
	const char *ours = plan_key_value(key, ATTR_ID), *theirs = plan_key_value(copy, ATTR_ID);

	return !ours || !theirs || strcmp(ours, theirs) == 0;
}

/* The flags that the runbook sets last, and can still set on the copy. */
static uint64_t unfinished_flags(const struct plan_key *copy)
{
	if (!(copy->flags & ATTRIBUTE_BIT(ATTR_MODIFIABLE)))
		return 0;
	return ATTRIBUTE_BIT(ATTR_MODIFIABLE) | (copy->flags & ATTRIBUTE_BIT(ATTR_DESTROYABLE)) |
	       (~copy->flags & ATTRIBUTE_BIT(ATTR_TRUSTED));
}

/* Of two keys with equal material. What is presumed makes no difference. */
static enum copy_state compare_settings(const struct plan_key *copy, const struct plan_key *key)
{
	const uint64_t differing =
	    (copy->flags ^ key->flags) & ~(copy->presumed | key->presumed | ORIGIN_FLAGS);

	if ((differing & ~unfinished_flags(copy)) != 0 || !has_people_of(copy, key) ||
	    !has_id_of(copy, key))
		return COPY_DIFFERENT;
	return differing != 0 ? COPY_UNFINISHED : COPY_EQUAL;
}

static bool is_claimed(const struct plan_key *copy)
{
	return copy->copy != 0 || copy->possible_copy != 0;
}

static enum copy_state compare_copy(
    const struct candidate *candidate, const struct present_key *present, const char **doubt)
{
	const struct plan_key *copy = present->row, *key = candidate->row;
	const bool is_replica = candidate->planner->plan->kind == DESTINATION_CLONE &&
				copy->reference == key->reference;
	const bool are_described = copy->is_described && key->is_described;
	enum key_match match;

	if (present->is_taken || (are_described && strcmp(copy->owner, key->owner) != 0))
		return COPY_NONE;
	if (are_described && copy->spec.type != key->spec.type)
		return COPY_NONE;
	match = twin_pair(&candidate->identity, &present->identity, doubt);
	if (match == MATCH_DIFFERENT)
		return COPY_NONE;
	/* Clones know a key by its reference. */
	if (are_described && (match == MATCH_SAME || is_replica))
		return compare_settings(copy, key);
	return is_claimed(copy) ? COPY_NONE : COPY_POSSIBLE;
}

/* Looks among the keys of the label that seem to have this material. Without identity it takes the
 * first that the lists cannot tell from the key. */
static void search(
    struct candidate *candidate, const struct key_identity *identity, struct present_key **best)
{
	struct present_key *const *keys = candidate->planner->by_label;
	const size_t count = candidate->planner->plan->destination_keys.count;
	const struct plan_key *row = candidate->row;
	char reference[KEY_REFERENCE_SIZE];
	/* A key without a label gets its old reference as one. */
	const char *label =
	    row->label[0] != '\0' ? row->label : key_reference_text(row->reference, reference);
	const enum copy_state enough = identity ? COPY_EQUAL : COPY_POSSIBLE;
	size_t low = 0;

	for (size_t high = count; low < high;) {
		const size_t middle = low + (high - low) / 2;

		if (compare_present(keys[middle], label, identity) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < count && candidate->copy != enough &&
	       compare_present(keys[low], label, identity) == 0;
	     low++) {
		const char *doubt = NULL;
		enum copy_state found;

		if (!identity && is_claimed(keys[low]->row))
			continue;
		found = compare_copy(candidate, keys[low], &doubt);
		if (found > candidate->copy) {
			candidate->copy = found;
			candidate->doubt = doubt;
			*best = keys[low];
		}
	}
}

static int by_row(const void *reference, const void *key)
{
	return compare_references(reference, &((const struct present_key *)key)->row->reference);
}

/* A clone's key may have got another label. The keys that a twin omits follow the others. */
static struct present_key *find_replica(struct candidate *candidate)
{
	const struct planner *planner = candidate->planner;
	struct present_key *present = bsearch(&candidate->row->reference, planner->present,
	    planner->n_held, sizeof(*present), by_row);

	if (present)
		candidate->copy = compare_copy(candidate, present, &candidate->doubt);
	return candidate->copy != COPY_NONE ? present : NULL;
}

void plan_find_copy(struct candidate *candidate)
{
	struct planner *planner = candidate->planner;
	struct plan_key *row = candidate->row;
	struct present_key *best = NULL;

	if (has_same_version(planner, candidate->merged, &planner->destination)) {
		candidate->copy = COPY_EQUAL;
		row->copy = row->reference;
		return;
	}
	if (planner->plan->kind == DESTINATION_CLONE)
		best = find_replica(candidate);
	if (!best)
		search(candidate, &candidate->identity, &best);
	if (!best && planner->facts.count > 0)
		search(candidate, NULL, &best);
	if (best && candidate->copy == COPY_POSSIBLE) {
		row->possible_copy = best->row->reference;
		best->row->possible_copy = row->reference;
	} else if (best) {
		best->is_taken = candidate->copy > COPY_DIFFERENT;
		row->copy = best->row->reference;
		best->row->copy = row->reference;
	}
}

void plan_drop_copies(struct planner *planner)
{
	struct plan_keys *theirs = &planner->plan->destination_keys;
	size_t kept = 0;

	for (size_t i = 0; i < theirs->count; i++) {
		if (theirs->rows[i].copy == 0)
			theirs->rows[kept++] = theirs->rows[i];
	}
	theirs->count = kept;
}
