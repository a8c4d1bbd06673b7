/*
 * Implements the rules about duplicate key labels and IDs, which can make an application use the
 * wrong key.
 */
#include "lab/check/checker.h"

#include "base/array.h"

#include <string.h>

/*
 * A key together with one user who can see it. Public keys are visible to all users, so their
 * 'user' is empty.
 */
struct visible_key {
	const struct key_record *key;
	const char *user;
	const char *name; /* The key's label or ID, depending on the rule. */
};

static int by_name_and_user(const void *a, const void *b)
{
	const struct visible_key *x = a, *y = b;
	int order = strcmp(x->name, y->name);

	if (order == 0)
		order = COMPARE(x->key->class, y->key->class);
	return order != 0 ? order : strcmp(x->user, y->user);
}

struct visible_keys {
	struct pool pool;
	struct visible_key *items;
	size_t count;
};

/*
 * Adds each key to 'visible' once for every user who can see the key. Returns the number of keys
 * that were skipped because their attributes are unknown.
 */
static size_t list_visible_keys(
    const struct checker *checker, enum key_attribute attribute, struct visible_keys *visible)
{
	const struct inventory *cluster = checker->cluster;
	size_t unknown = 0;

	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct key_record *key = &cluster->keys[i];
		const bool is_public = key->class == KEY_CLASS_PUBLIC;
		struct visible_key visible_key = {
		    key, is_public ? "" : key->owner, key_value(key, attribute)};

		if (key->disputed & ATTRIBUTE_BIT(attribute))
			continue;
		if (!check_key_is_known(key, ATTRIBUTE(CLASS) | ATTRIBUTE_BIT(attribute))) {
			unknown += !checker_lacks_key_list(checker, key);
			continue;
		}
		if (strcmp(visible_key.name, attribute == ATTR_ID ? "0x" : "") == 0)
			continue;
		for (size_t j = 0; j <= (is_public ? 0 : key->n_sharees); j++) {
			visible_key.user = j > 0 ? key->sharees[j - 1] : visible_key.user;
			*POOL_ADD(&visible->pool, visible->items, visible->count) = visible_key;
		}
	}
	return unknown;
}

/* Records that a user can see 'count' keys with the same class and the same label or ID. */
struct duplicate {
	const char *user;
	size_t count;
};

static void find_duplicates(const struct inventory *cluster, struct visible_key *visible,
    size_t count, struct duplicate *duplicates)
{
	array_sort(visible, count, sizeof(*visible), by_name_and_user);
	for (size_t first = 0, end = 0; first < count; first = end) {
		while (end < count && by_name_and_user(&visible[first], &visible[end]) == 0)
			end++;
		for (size_t i = first; end - first > 1 && i < end; i++)
			duplicates[visible[i].key - cluster->keys] =
			    (struct duplicate){visible[i].user, end - first};
	}
}

void rule_duplicates(struct checker *checker)
{
	const enum key_attribute attribute =
	    checker->rule == RULE_DUPLICATE_ID ? ATTR_ID : ATTR_LABEL;
	const struct inventory *cluster = checker->cluster;
	struct visible_keys visible = {0};
	const size_t unknown = list_visible_keys(checker, attribute, &visible);
	struct duplicate *duplicates =
	    pool_array(&visible.pool, cluster->n_keys, sizeof(*duplicates));

	checker->report->pool.failed |= !duplicates;
	if (duplicates)
		find_duplicates(cluster, visible.items, visible.count, duplicates);
	for (size_t i = 0; duplicates && i < cluster->n_keys; i++) {
		const struct key_record *key = &cluster->keys[i];

		if (duplicates[i].count == 0)
			continue;
		finding_begin_key(checker, key);
		if (duplicates[i].user[0] != '\0')
			say(checker,
			    "User %s has access to %zu %s keys that have the same value for the "
			    "'%s' attribute. An application that searches by that attribute might "
			    "find the wrong key.",
			    duplicates[i].user, duplicates[i].count,
			    key->class == KEY_CLASS_SECRET ? "secret" : "private",
			    key_attribute_name(attribute));
		else
			say(checker,
			    "The cluster has %zu public keys that have the same value for the '%s' "
			    "attribute. Any user who searches by that attribute might find the "
			    "wrong key.",
			    duplicates[i].count, key_attribute_name(attribute));
		advise(checker,
		    "Decide which of these keys your applications should use. Then change the '%s' "
		    "attribute of each remaining key to a unique value. Only a key's owner can "
		    "make that change.",
		    key_attribute_name(attribute));
	}
	checker_note_unknown_keys(checker, unknown);
	pool_done(&visible.pool);
}
