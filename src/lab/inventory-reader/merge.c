/*
 * Merges the descriptions of a key that appears in several files. Also reports keys that are
 * unusable or have missing attributes.
 */
#include "lab/inventory-reader/private.h"

#include "base/array.h"

/*
 * Client SDK 3's getAttribute command omits these attributes, even when all attributes are
 * requested.
 */
#define OPTIONAL_ATTRIBUTES                                                                        \
	(ATTRIBUTE_BIT(ATTR_ALWAYS_SENSITIVE) | ATTRIBUTE_BIT(ATTR_NEVER_EXTRACTABLE) |            \
	    ATTRIBUTE_BIT(ATTR_DERIVE) | ATTRIBUTE_BIT(ATTR_DESTROYABLE) |                         \
	    ATTRIBUTE_BIT(ATTR_MODIFIABLE) | ATTRIBUTE_BIT(ATTR_TRUSTED) |                         \
	    ATTRIBUTE_BIT(ATTR_WRAP_WITH_TRUSTED))

/*
 * Ranks a description of a key by how much data it is missing. The most complete description has
 * the lowest rank.
 */
static int rank(const struct listed_key *key)
{
	if (key->refusal)
		return ATTR_COUNT + (key->view.owner[0] == '\0');
	return __builtin_popcountll(key->absent);
}

static int by_reference_and_rank(const void *a, const void *b)
{
	const int order = compare_references(a, b);

	return order != 0 ? order : rank(a) - rank(b);
}

static bool has_sharees_of(const struct key_view *key, const struct key_view *other)
{
	for (size_t i = 0; i < other->n_sharees; i++) {
		size_t at = 0;

		while (at < key->n_sharees &&
		       strcmp(key->sharees[at].username, other->sharees[i].username) != 0)
			at++;
		if (at == key->n_sharees)
			return false;
	}
	return key->n_sharees == other->n_sharees;
}

static bool agree(const struct listed_key *one, const struct listed_key *other)
{
	const struct key_view *a = &one->view, *b = &other->view;
	const uint64_t shown = ~(one->absent | other->absent);

	return a->type == b->type && a->class == b->class && ((a->flags ^ b->flags) & shown) == 0 &&
	       strcmp(a->owner, b->owner) == 0 && has_sharees_of(a, b) &&
	       (!(shown & ATTRIBUTE_BIT(ATTR_LABEL)) || strcmp(a->label, b->label) == 0) &&
	       (!(shown & ATTRIBUTE_BIT(ATTR_ID)) || memcmp(a->id, b->id, sizeof(a->id)) == 0) &&
	       (!a->has_check_value || !b->has_check_value ||
		   memcmp(a->check_value, b->check_value, sizeof(a->check_value)) == 0);
}

void reader_merge_keys(struct listed_cluster *cluster)
{
	size_t kept = 0;

	array_sort(cluster->keys, cluster->n_keys, sizeof(*cluster->keys), by_reference_and_rank);
	for (size_t i = 0; i < cluster->n_keys; i++) {
		struct listed_key key = cluster->keys[i],
				  *best = kept > 0 ? &cluster->keys[kept - 1] : NULL;

		if (!best || best->view.reference != key.view.reference) {
			cluster->keys[kept++] = key;
			continue;
		}
		if (key.has_conflict || (!key.refusal && !agree(best, &key)))
			best->has_conflict = true;
		best->is_inconsistent = best->is_inconsistent || key.is_inconsistent;
		/* A user who can't log in to every HSM doesn't see every copy of the key. */
		if (!key.refusal && !key.is_partial)
			best->is_partial = false;
		key_view_done(&key.view);
	}
	cluster->n_keys = kept;
}

/* Reports any problems with a key. Returns true if the key can be added to a twin. */
static bool check_key(struct saved_inventory *saved, const struct listed_cluster *cluster,
    const struct listed_key *key)
{
	char name[READER_NAME_SIZE];

	reader_key_name(key->view.reference, name);
	if (key->refusal) {
		reader_gap(saved, cluster, name, "%s", key->refusal);
		if (key->view.owner[0] == '\0') {
			reader_mark_keys_of(saved, cluster->evidence->only_unlisted_user);
			reader_mark_cause(saved, GAP_PRESUMED);
		}
		return false;
	}
	if (!key_view_flag(&key->view, ATTR_TOKEN)) {
		reader_note(
		    saved, cluster, name, "the key was skipped because it is a session key");
		return false;
	}
	if (key->has_conflict)
		reader_gap(saved, cluster, name,
		    "the inventory files disagree about this key, so localhsm used the data from "
		    "only one file. Make sure that all files are current and come from the same "
		    "cluster");
	if (key->is_inconsistent)
		reader_note(saved, cluster, name,
		    "the key is inconsistent across the real cluster's HSMs. In the twin, the key "
		    "is identical on every HSM");
	else if (strcmp(key->view.label, "inconsistent") == 0)
		reader_note(saved, cluster, name,
		    "localhsm assumes that this key's label is literally 'inconsistent'. However, "
		    "cloudhsm-cli also prints 'inconsistent' when a key's label differs between "
		    "HSMs. To check, run 'key list --filter attr.label=inconsistent'. If the "
		    "command lists the key, 'inconsistent' is the key's real label. Otherwise, the "
		    "label differs between HSMs");
	return true;
}

static void note_missing_attribute(struct saved_inventory *saved,
    const struct listed_cluster *cluster, enum key_attribute attribute)
{
	char first[READER_NAME_SIZE] = "";
	size_t count = 0;

	for (size_t i = 0; i < cluster->n_keys; i++) {
		if ((cluster->keys[i].absent & ATTRIBUTE_BIT(attribute)) && count++ == 0)
			reader_key_name(cluster->keys[i].view.reference, first);
	}
	if (count == 0)
		return;
	(OPTIONAL_ATTRIBUTES & ATTRIBUTE_BIT(attribute) ? reader_note : reader_gap)(saved, cluster,
	    key_attribute_name(attribute),
	    "the inventory doesn't show this key attribute for %zu of %zu keys (for example, %s), "
	    "so localhsm uses the attribute's default value",
	    count, cluster->n_keys, first);
	reader_mark_cause(saved, GAP_PRESUMED);
}

/* Moves an unusable key to cluster->omitted. A session key is freed instead. */
static void omit_key(
    struct saved_inventory *saved, struct listed_cluster *cluster, struct listed_key *key)
{
	const bool is_session_key =
	    !((key->absent | key->view.inconsistent | key->view.flags) & FACT(ATTR_TOKEN));
	struct listed_key *omitted =
	    is_session_key ? NULL : POOL_ADD(&saved->pool, cluster->omitted, cluster->n_omitted);

	key->is_omitted = true;
	if (omitted && !saved->pool.failed)
		*omitted = *key;
	else
		key_view_done(&key->view);
}

void reader_filter_keys(struct saved_inventory *saved, struct listed_cluster *cluster)
{
	size_t kept = 0;

	for (size_t i = 0; i < cluster->n_keys; i++) {
		struct listed_key key = cluster->keys[i];

		if (check_key(saved, cluster, &key))
			cluster->keys[kept++] = key;
		else
			omit_key(saved, cluster, &key);
	}
	cluster->n_keys = kept;
	for (unsigned i = 0; i < ATTR_COUNT; i++)
		note_missing_attribute(saved, cluster, (enum key_attribute)i);
}
