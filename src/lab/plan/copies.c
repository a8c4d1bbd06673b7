/* Finds the copy that a destination has of a key, as scripts/migrate.sh will recognize it. */
#include "lab/plan/private.h"

#include "lab/plan/words.h"

#include <stdlib.h>
#include <string.h>

/* What a key that is made anew cannot keep. */
#define ORIGIN_FLAGS                                                                               \
	(ATTRIBUTE_BIT(ATTR_LOCAL) | ATTRIBUTE_BIT(ATTR_ALWAYS_SENSITIVE) |                        \
	    ATTRIBUTE_BIT(ATTR_NEVER_EXTRACTABLE))

/* Equal versions are equal keys, and opening them takes time. */
static bool is_replica(
    const struct planner *planner, const struct merged_key *key, const struct plan_side *other_side)
{
	const struct merged_key *other = plan_find_key(other_side, key->handle);

	return planner->plan->kind == DESTINATION_CLONE && other && !other->differs &&
	       !key->differs && other->version == key->version;
}

static int add_present(struct planner *planner, const struct merged_key *merged, struct error *err)
{
	struct plan_keys *theirs = &planner->plan->destination_keys;
	struct key_object key;
	int rc = partition_inspect_key(
	    &planner->destination.hsms[merged->first], merged->handle, &key, err);

	if (rc != 0)
		return rc;
	rc = fingerprints_add(&planner->present, &key, theirs->count, err);
	if (rc == 0)
		rc = plan_row_make(&theirs->rows[theirs->count++], &key.view,
		    planner->plan->destination.is_twin ? MATERIAL_BITS : 0, err);
	key_object_done(&key);
	return rc;
}

int plan_read_destination(struct planner *planner, struct error *err)
{
	const struct merged_keys *keys = &planner->destination.keys;
	struct plan_keys *theirs = &planner->plan->destination_keys;
	int rc = 0;

	theirs->rows = calloc(keys->count + 1, sizeof(*theirs->rows));
	if (!theirs->rows)
		return error_raise(err, ERR_MEMORY);
	for (size_t i = 0; rc == 0 && i < keys->count; i++) {
		if (!is_replica(planner, &keys->keys[i], &planner->source))
			rc = add_present(planner, &keys->keys[i], err);
	}
	fingerprints_sort(&planner->present);
	return rc;
}

/* A key without a label gets its old reference as one. */
static bool has_label_of(const struct plan_key *copy, const struct plan_key *key)
{
	char reference[REFERENCE_TEXT_SIZE];

	return strcmp(copy->label, key->label[0] != '\0'
				       ? key->label
				       : plan_reference_text(key->reference, reference)) == 0;
}

static bool has_people_of(const struct plan_key *copy, const struct plan_key *key)
{
	const ptrdiff_t len = key->values - key->sharees;

	return copy->values - copy->sharees == len &&
	       memcmp(copy->sharees, key->sharees, (size_t)len) == 0 &&
	       copy->manage_quorum == key->manage_quorum && copy->use_quorum == key->use_quorum;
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

/* Of two keys with equal material. */
static enum copy_state compare_copy(
    const struct planner *planner, const struct plan_key *copy, const struct plan_key *key)
{
	const uint64_t differing =
	    (copy->flags ^ key->flags) & copy->shown & key->shown & ~ORIGIN_FLAGS;
	const bool is_replica =
	    planner->plan->kind == DESTINATION_CLONE && copy->reference == key->reference;

	if (!is_replica && (strcmp(copy->owner, key->owner) != 0 || !has_label_of(copy, key)))
		return COPY_NONE;
	if ((differing & ~unfinished_flags(copy)) != 0 || !has_people_of(copy, key) ||
	    !has_id_of(copy, key))
		return COPY_DIFFERENT;
	return differing != 0 ? COPY_UNFINISHED : COPY_EQUAL;
}

int plan_find_copy(struct candidate *candidate, struct error *err)
{
	struct planner *planner = candidate->planner;
	const struct fingerprints *present = &planner->present;
	struct plan_key *theirs = planner->plan->destination_keys.rows, *row = candidate->row;
	struct fingerprint *at, *best = NULL;
	struct key_digest digest;
	int rc;

	if (is_replica(planner, candidate->merged, &planner->destination)) {
		candidate->copy = COPY_EQUAL;
		row->copy = row->reference;
		return 0;
	}
	if (planner->plan->destination_keys.count == 0)
		return 0;
	rc = key_object_digest(candidate->key, &digest, err);
	at = rc == 0 ? fingerprints_find(present, &digest, row->class) : NULL;
	for (; at && candidate->copy != COPY_EQUAL; at = fingerprints_next(present, at)) {
		const enum copy_state found = compare_copy(planner, &theirs[at->index], row);

		if (found > candidate->copy) {
			candidate->copy = found;
			best = at;
		}
	}
	if (!best)
		return rc;
	best->is_taken = candidate->copy > COPY_DIFFERENT;
	row->copy = theirs[best->index].reference;
	theirs[best->index].copy = row->reference;
	return 0;
}

void plan_drop_copies(struct planner *planner)
{
	struct plan_keys *theirs = &planner->plan->destination_keys;
	size_t kept = 0;

	for (size_t i = 0; i < theirs->count; i++) {
		if (theirs->rows[i].copy == 0)
			theirs->rows[kept++] = theirs->rows[i];
		else
			free(theirs->rows[i].label);
	}
	theirs->count = kept;
}
