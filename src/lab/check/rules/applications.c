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
struct sight {
	const struct key_record *key;
	const char *user;
	const char *name; /* The key's label or ID, depending on the rule. */
};

static int by_name_and_user(const void *a, const void *b)
{
	const struct sight *x = a, *y = b;
	int order = strcmp(x->name, y->name);

	if (order == 0)
		order = COMPARE(x->key->class, y->key->class);
	return order != 0 ? order : strcmp(x->user, y->user);
}

struct sights {
	struct pool pool;
	struct sight *items;
	size_t count;
};

/*
 * Adds an entry for each combination of a key and a user who can see it. Returns the number of keys
 * that were skipped because data is missing.
 */
static size_t list_sights(
    const struct inventory *cluster, enum key_attribute attribute, struct sights *sights)
{
	size_t unknown = 0;

	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct key_record *key = &cluster->keys[i];
		const bool is_public = key->class == KEY_CLASS_PUBLIC;
		struct sight sight = {key, is_public ? "" : key->owner, key_value(key, attribute)};

		if (key->disputed & ATTRIBUTE_BIT(attribute))
			continue;
		if (!key_is_shown(key, ATTRIBUTE(CLASS) | ATTRIBUTE_BIT(attribute))) {
			unknown += !key_is_hidden_by_kms(cluster, key);
			continue;
		}
		if (strcmp(sight.name, attribute == ATTR_ID ? "0x" : "") == 0)
			continue;
		for (size_t j = 0; j <= (is_public ? 0 : key->n_sharees); j++) {
			sight.user = j > 0 ? key->sharees[j - 1] : sight.user;
			*POOL_ADD(&sights->pool, sights->items, sights->count) = sight;
		}
	}
	return unknown;
}

/* Records that a user can see 'count' keys with the same class and the same label or ID. */
struct clash {
	const char *user;
	size_t count;
};

static void find_clashes(
    const struct inventory *cluster, struct sight *sights, size_t count, struct clash *clashes)
{
	array_sort(sights, count, sizeof(*sights), by_name_and_user);
	for (size_t first = 0, end = 0; first < count; first = end) {
		while (end < count && by_name_and_user(&sights[first], &sights[end]) == 0)
			end++;
		for (size_t i = first; end - first > 1 && i < end; i++)
			clashes[sights[i].key - cluster->keys] =
			    (struct clash){sights[i].user, end - first};
	}
}

void rule_duplicates(struct checker *checker)
{
	const enum key_attribute attribute =
	    checker->rule == RULE_DUPLICATE_ID ? ATTR_ID : ATTR_LABEL;
	const struct inventory *cluster = checker->cluster;
	struct sights sights = {0};
	const size_t unknown = list_sights(cluster, attribute, &sights);
	struct clash *clashes = pool_array(&sights.pool, cluster->n_keys, sizeof(*clashes));

	checker->report->pool.failed |= !clashes;
	if (clashes)
		find_clashes(cluster, sights.items, sights.count, clashes);
	for (size_t i = 0; clashes && i < cluster->n_keys; i++) {
		const struct key_record *key = &cluster->keys[i];

		if (clashes[i].count == 0)
			continue;
		found_key(checker, key);
		if (clashes[i].user[0] != '\0')
			say(checker,
			    "User %s has access to %zu %s keys with the same '%s' attribute, so a "
			    "search might return the wrong key.",
			    clashes[i].user, clashes[i].count,
			    key->class == KEY_CLASS_SECRET ? "secret" : "private",
			    key_attribute_name(attribute));
		else
			say(checker,
			    "All users have access to %zu public keys with the same '%s' "
			    "attribute, so a search might return the wrong key.",
			    clashes[i].count, key_attribute_name(attribute));
		advise(checker,
		    "Decide which key your applications need, and ask the owners of the other keys "
		    "to change the '%s' attribute of those keys.",
		    key_attribute_name(attribute));
	}
	keys_not_checked(checker, unknown);
	pool_done(&sights.pool);
}
