/* Finds the copy that a destination has of a key, as scripts/migrate.sh will recognize it. */
#include "lab/plan/private.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FLAG(attribute) (UINT64_C(1) << (attribute))
/* What a key that is made anew cannot keep. */
#define ORIGIN_FLAGS (FLAG(ATTR_LOCAL) | FLAG(ATTR_ALWAYS_SENSITIVE) | FLAG(ATTR_NEVER_EXTRACTABLE))

static int open_key(
    const struct plan_side *side, size_t index, struct key_object *key, struct error *err)
{
	const struct merged_key *merged = &side->keys.keys[index];

	return partition_inspect_key(&side->hsms[merged->first], merged->handle, key, err);
}

static int read_present(struct planner *planner, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < planner->destination.keys.count; i++) {
		struct key_object key;

		rc = open_key(&planner->destination, i, &key, err);
		if (rc != 0)
			return rc;
		rc = fingerprints_add(&planner->present, &key, i, err);
		key_object_done(&key);
	}
	fingerprints_sort(&planner->present);
	return rc;
}

/* A key without a label gets its old reference as one. */
static bool has_label_of(const struct key_view *copy, const struct key_view *key)
{
	char reference[KEY_LABEL_SIZE];

	(void)snprintf(reference, sizeof(reference), "0x%016" PRIx64, key->reference);
	return strcmp(copy->label, key->label[0] != '\0' ? key->label : reference) == 0;
}

static bool has_people_of(const struct key_object *copy, const struct key_view *key)
{
	for (size_t i = 0; i < key->n_sharees; i++) {
		if (!key_object_is_shared_with(copy, key->sharees[i].username))
			return false;
	}
	return copy->view.n_sharees == key->n_sharees &&
	       copy->view.manage_quorum == key->manage_quorum &&
	       copy->view.use_quorum == key->use_quorum;
}

/* The flags that the runbook sets last, and can still set on the copy. */
static uint64_t unfinished_flags(const struct key_view *copy)
{
	if (!key_view_flag(copy, ATTR_MODIFIABLE))
		return 0;
	return FLAG(ATTR_MODIFIABLE) | (copy->flags & FLAG(ATTR_DESTROYABLE)) |
	       (~copy->flags & FLAG(ATTR_TRUSTED));
}

/* Of two keys with equal material. */
static enum copy_state compare_copy(const struct key_object *copy, const struct key_view *key)
{
	const struct key_view *view = &copy->view;
	const uint64_t differing = (view->flags ^ key->flags) & ~ORIGIN_FLAGS;

	if (strcmp(view->owner, key->owner) != 0 || !has_label_of(view, key))
		return COPY_NONE;
	if ((differing & ~unfinished_flags(view)) != 0 || !has_people_of(copy, key) ||
	    view->id_len != key->id_len || memcmp(view->id, key->id, key->id_len) != 0)
		return COPY_DIFFERENT;
	return differing != 0 ? COPY_UNFINISHED : COPY_EQUAL;
}

int plan_find_copy(const struct candidate *candidate, enum copy_state *state, struct error *err)
{
	struct planner *planner = candidate->planner;
	const struct fingerprints *present = &planner->present;
	struct fingerprint *at, *best = NULL;
	struct key_digest digest;
	int rc = present->count == 0 ? read_present(planner, err) : 0;

	*state = COPY_NONE;
	if (rc != 0 || present->count == 0)
		return rc;
	rc = key_object_digest(candidate->key, &digest, err);
	at = rc == 0 ? fingerprints_find(present, &digest, candidate->key->view.class) : NULL;
	for (; at && *state != COPY_EQUAL; at = fingerprints_next(present, at)) {
		struct key_object copy;
		enum copy_state found;

		rc = open_key(&planner->destination, at->index, &copy, err);
		if (rc != 0)
			return rc;
		found = compare_copy(&copy, &candidate->key->view);
		key_object_done(&copy);
		if (found > *state) {
			*state = found;
			best = at;
		}
	}
	if (*state > COPY_DIFFERENT)
		best->is_taken = true;
	return rc;
}
