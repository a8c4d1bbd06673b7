/* Finds the key labels and IDs that will be ambiguous on the destination. */
#include "lab/plan/private.h"

#include "base/array.h"

#include <string.h>

/*
 * Wildcard usernames for the index below, which records the keys that each user can see. ANYBODY
 * matches every key that at least one user can see. ALL matches the keys that all users can see,
 * such as public keys.
 */
#define ANYBODY ""
#define ALL "*"

/* An index entry, which records that 'user' can see a key whose label or ID is 'text'. */
struct entry {
	const char *text, *user;
	const struct plan_key *key;
};

struct index {
	struct pool *pool;
	struct entry *entries;
	size_t count;
};

/* The references of the first few keys that match a search. */
struct matches {
	uint64_t references[PLAN_TAKEN_MAX];
	size_t count;
};

static void add_entry(
    struct index *index, const char *text, const char *user, const struct plan_key *key)
{
	*POOL_ADD(index->pool, index->entries, index->count) = (struct entry){text, user, key};
}

/*
 * Returns true for a public key. Also returns true if the owner is unknown, because the key could
 * then belong to any user.
 */
static bool is_visible_to_all(const struct plan_key *key)
{
	return !key_is_described(key->record) || key->record->class == KEY_CLASS_PUBLIC;
}

static void add_label(struct index *index, const struct plan_key *key)
{
	if (key->record->label[0] == '\0')
		return;
	add_entry(index, key->record->label, ANYBODY, key);
	if (is_visible_to_all(key)) {
		add_entry(index, key->record->label, ALL, key);
		return;
	}
	add_entry(index, key->record->label, key->record->owner, key);
	for (const char *const *name = key->record->sharees; *name; name++)
		add_entry(index, key->record->label, *name, key);
}

/* Returns the key's 'id' attribute, or NULL if the attribute is empty or unknown. */
static const char *id_of(const struct plan_key *key)
{
	const char *id = key_value(key->record, ATTR_ID);

	return id && strcmp(id, "0x") != 0 ? id : NULL;
}

static void add_id(struct index *index, const struct plan_key *key)
{
	if (id_of(key))
		add_entry(index, id_of(key), ANYBODY, key);
}

static int by_text_and_user(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;
	const int order = strcmp(x->text, y->text);

	return order != 0 ? order : strcmp(x->user, y->user);
}

static int by_text(const void *a, const void *b)
{
	const struct entry *x = a, *y = b;
	const int order = by_text_and_user(x, y);

	return order != 0 ? order : COMPARE(x->key->record->reference, y->key->record->reference);
}

static void sort(struct index *index)
{
	array_sort(index->entries, index->count, sizeof(*index->entries), by_text);
}

static void add_match(struct matches *matches, uint64_t reference)
{
	for (size_t i = 0; i < matches->count; i++) {
		if (matches->references[i] == reference)
			return;
	}
	matches->references[matches->count++] = reference;
}

static void find(const struct index *index, const char *text, const char *user,
    const struct plan_key *key, struct matches *matches)
{
	const struct entry wanted = {text, user};
	size_t low = array_lower_bound(
	    &wanted, index->entries, index->count, sizeof(wanted), by_text_and_user);

	for (; low < index->count && matches->count < PLAN_TAKEN_MAX &&
	       by_text_and_user(&wanted, &index->entries[low]) == 0;
	    low++) {
		if (index->entries[low].key != key)
			add_match(matches, index->entries[low].key->record->reference);
	}
}

/* Finds the other keys that have the same label as 'key' and are visible to the same user. */
static struct matches find_label(const struct index *index, const struct plan_key *key)
{
	struct matches matches = {.count = 0};
	const char *label = key->needs_label ? key->record->name : key->record->label;

	if (is_visible_to_all(key)) {
		find(index, label, ANYBODY, key, &matches);
		return matches;
	}
	find(index, label, key->record->owner, key, &matches);
	find(index, label, ALL, key, &matches);
	for (const char *const *name = key->record->sharees; *name; name++)
		find(index, label, *name, key, &matches);
	return matches;
}

static void record_label_conflict(
    struct planner *planner, struct plan_key *key, const struct matches *matches)
{
	for (size_t i = 0; i < matches->count; i++)
		*POOL_ADD(&planner->plan->pool, key->label_taken_by, key->n_label_taken_by) =
		    matches->references[i];
	planner->plan->n_labels_taken++;
	plan_add_reason(planner, key, "The destination has a different key with the same label.");
}

static bool creates_copy(const struct plan *plan, const struct plan_key *key)
{
	const enum route route = plan->decisions[key->decision].route;

	return route_moves(route) && route != ROUTE_RESTORE && route != ROUTE_IN_PLACE &&
	       key->copy == 0;
}

static void check_key(struct planner *planner, struct plan_key *key, const struct index *theirs,
    const struct index *ours, const struct index *ids)
{
	const enum route route = planner->plan->decisions[key->decision].route;
	struct matches taken = find_label(theirs, key);
	struct matches same_id = {.count = 0};

	/*
	 * If the destination already has a copy of this key under a different key reference,
	 * replicating the key creates a duplicate label.
	 */
	if (route == ROUTE_REPLICATE && key->copy != 0 && key->copy != key->record->reference &&
	    taken.count < PLAN_TAKEN_MAX)
		add_match(&taken, key->copy);
	if (taken.count > 0)
		record_label_conflict(planner, key, &taken);
	key->shares_label = find_label(ours, key).count > 0;
	if (id_of(key) && creates_copy(planner->plan, key))
		find(ids, id_of(key), ANYBODY, key, &same_id);
	key->shares_id = same_id.count > 0;
	if (key->shares_id)
		plan_add_reason(planner, key,
		    "AWS might reject this key, because another key has the same 'id' attribute.");
}

static bool will_be_on_destination(const struct plan *plan, const struct plan_key *key)
{
	return key->copy != 0 || route_moves(plan->decisions[key->decision].route);
}

void plan_find_clashes(struct planner *planner)
{
	struct index theirs = {&planner->scratch}, ours = theirs, ids = theirs;
	struct plan *plan = planner->plan;
	const bool carries_all = plan_carries_all_keys(plan);

	if (plan->kind == DESTINATION_KMS)
		return;
	for (size_t i = 0; i < plan->destination_keys.count; i++) {
		/*
		 * Skip keys that might be copies of source keys, because the plan reports them
		 * separately.
		 */
		if (plan->destination_keys.rows[i].possible_copy != 0)
			continue;
		add_label(&theirs, &plan->destination_keys.rows[i]);
		add_id(&ids, &plan->destination_keys.rows[i]);
	}
	for (size_t i = 0; i < plan->n_keys + plan->other_keys.count; i++) {
		const bool is_selected = i < plan->n_keys;
		const struct plan_key *key =
		    is_selected ? &plan->keys[i] : &plan->other_keys.rows[i - plan->n_keys];

		if (is_selected ? will_be_on_destination(plan, key)
				: carries_all || key->copy != 0) {
			add_label(&ours, key);
			add_id(&ids, key);
		}
	}
	sort(&theirs);
	sort(&ours);
	sort(&ids);
	for (size_t i = 0; i < plan->n_keys; i++) {
		if (route_moves(plan->decisions[plan->keys[i].decision].route))
			check_key(planner, &plan->keys[i], &theirs, &ours, &ids);
	}
	plan->pool.failed |= planner->scratch.failed;
}
