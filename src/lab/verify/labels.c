/*
 * Detects ambiguous labels on the destination. Applications look up keys by label and class. If a
 * lookup matches more keys on the destination than on the source, an application may fail or use
 * the wrong key.
 */
#include "lab/verify/private.h"

#include <string.h>

/* This value replaces the username for public keys, which every user can see. */
#define EVERYBODY ""

/* How a key on the destination got its label. A clash names the key with the lowest value. */
enum origin {
	ORIGIN_RETIRED, /* The key is a copy, but its original has another label. */
	ORIGIN_UNKNOWN, /* The key isn't the copy of any key in the plan. */
	ORIGIN_MIGRATED /* The key is a copy that has its original's label. */
};

/* One key that a user would find by searching for a given label and class. */
struct search_hit {
	const char *label, *user;
	enum key_class class;
	enum origin origin;
	uint64_t reference;
};

struct search_hits {
	struct search_hit *at;
	size_t count;
};

static int by_search(const void *a, const void *b)
{
	const struct search_hit *x = a, *y = b;
	int order = strcmp(x->label, y->label);

	if (order == 0)
		order = COMPARE(x->class, y->class);
	return order != 0 ? order : strcmp(x->user, y->user);
}

/* A comparison function that makes array_lower_bound() return the position after the last match. */
static int after_search(const void *wanted, const void *item)
{
	return by_search(wanted, item) >= 0 ? 1 : -1;
}

/* Sorts search results so that keys that match the same search are adjacent. */
static int by_search_and_origin(const void *a, const void *b)
{
	const struct search_hit *x = a, *y = b;
	int order = by_search(x, y);

	if (order == 0)
		order = COMPARE(x->origin, y->origin);
	return order != 0 ? order : COMPARE(x->reference, y->reference);
}

/*
 * Enumerates the users who can see a key: the owner at index 0, followed by the users that the key
 * is shared with. Returns NULL after the last user.
 */
static const char *viewer(const struct key_record *key, size_t index)
{
	if (key->class == KEY_CLASS_PUBLIC)
		return index == 0 ? EVERYBODY : NULL;
	if (index == 0)
		return key->owner;
	return key_knows(key, FACT(FACT_SHAREES)) ? key->sharees[index - 1] : NULL;
}

static bool has_label(const struct key_record *key)
{
	return key_is_described(key) && key->label[0] != '\0';
}

static const char *current_label(const struct planned_key *key)
{
	return key->on_source && has_label(key->on_source) ? key->on_source->label
							   : key->wanted.label;
}

static void add_key(struct pool *pool, struct search_hits *search_hits,
    const struct key_record *key, enum origin origin)
{
	for (size_t i = 0; has_label(key) && viewer(key, i); i++)
		*POOL_ADD(pool, search_hits->at, search_hits->count) = (struct search_hit){
		    key->label, viewer(key, i), key->class, origin, key->reference};
}

/*
 * Records which keys each user would find by searching the source cluster by label. Keys that were
 * deleted after the migration plan was created are included. An unlabeled key is recorded under the
 * label that the migration gives it.
 */
static void add_source(
    const struct verification *verification, struct pool *pool, struct search_hits *search_hits)
{
	const struct migration_plan *plan = &verification->plan;

	for (size_t i = 0; i < verification->source.n_keys; i++)
		add_key(pool, search_hits, &verification->source.keys[i], ORIGIN_UNKNOWN);
	for (size_t at = 0; at < plan->n_keys; at++) {
		const struct planned_key *key = &plan->keys[at];

		if (key->is_required && !(key->on_source && has_label(key->on_source)))
			add_key(pool, search_hits, &key->wanted, ORIGIN_UNKNOWN);
	}
}

static void add_destination(
    const struct verification *verification, struct pool *pool, struct search_hits *search_hits)
{
	const struct verify_side *side = &verification->destination;

	for (size_t i = 0; i < side->n_keys; i++) {
		if (!side->is_paired[i])
			add_key(pool, search_hits, &side->keys[i], ORIGIN_UNKNOWN);
	}
	for (size_t i = 0; i < verification->plan.n_keys; i++) {
		const struct planned_key *key = &verification->plan.keys[i];

		if (key->copy)
			add_key(pool, search_hits, key->copy,
			    strcmp(key->copy->label, current_label(key)) == 0 ? ORIGIN_MIGRATED
									      : ORIGIN_RETIRED);
	}
}

/*
 * Returns the number of keys that match a search, and sets *first to the index of the first match.
 */
static size_t count_found(
    const struct search_hits *search_hits, const struct search_hit *search, size_t *first)
{
	*first = array_lower_bound(
	    search, search_hits->at, search_hits->count, sizeof(*search), by_search);
	return array_lower_bound(
		   search, search_hits->at, search_hits->count, sizeof(*search), after_search) -
	       *first;
}

static void check_key(
    struct planned_key *key, const struct search_hits *before, const struct search_hits *after)
{
	const struct key_record *wanted = &key->wanted;

	for (size_t i = 0; viewer(wanted, i) && !key->clash.user; i++) {
		const struct search_hit search = {wanted->label, viewer(wanted, i), wanted->class};
		size_t first;
		const size_t expected = count_found(before, &search, &first),
			     actual = count_found(after, &search, &first);

		/*
		 * Report a duplicate label if searching for the label finds more keys on the
		 * destination cluster than on the source. If the source has no match, the key was
		 * relabeled, and another check reports that.
		 */
		if (expected > 0 && actual > expected)
			key->clash = (struct label_clash){
			    *search.user ? search.user : wanted->owner, expected, actual,
			    after->at[first].reference, after->at[first].origin == ORIGIN_UNKNOWN};
	}
}

void verify_find_label_clashes(struct verification *verification)
{
	const struct migration_plan *plan = &verification->plan;
	struct search_hits before = {NULL, 0}, after = before;
	struct pool scratch = {0};

	/*
	 * Skip migrations to KMS, because KMS keys have no labels. Also skip in-place migrations,
	 * because there is no separate source cluster to compare with.
	 */
	if (plan->kind == DESTINATION_KMS || is_in_place(plan))
		return;
	add_source(verification, &scratch, &before);
	add_destination(verification, &scratch, &after);
	array_sort(before.at, before.count, sizeof(*before.at), by_search);
	array_sort(after.at, after.count, sizeof(*after.at), by_search_and_origin);
	for (size_t i = 0; !scratch.failed && after.at && i < plan->n_keys; i++) {
		struct planned_key *key = &plan->keys[i];

		/* If the original was relabeled after the plan, another check reports that. */
		if ((key->is_required || key->waiver != WAIVER_NONE) && key->copy &&
		    has_label(&key->wanted) && strcmp(key->wanted.label, current_label(key)) == 0)
			check_key(key, &before, &after);
	}
	verification->pool.failed |= scratch.failed;
	pool_done(&scratch);
}
