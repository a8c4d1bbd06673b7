/*
 * Searches among keys without asking the rule about each. Entries are sorted by facts, group and
 * mark. Between most groups the rule tells keys apart by a mark alone, so a search can bisect.
 */
#include "lab/key/private.h"

#include "base/array.h"
#include "base/pool.h"

#include <string.h>

enum group {
	/* Each key is in one of these. The mark is its evidence, except in the third. */
	GROUP_MARKED,           /* by evidence that can be compared with that of all others here */
	GROUP_MARKED_GENERATED, /* the same, of a key that an HSM has generated */
	GROUP_GENERATED,        /* without evidence: only a replica has its reference, its mark */
	GROUP_REST,
	/* These have keys a second time. */
	GROUP_FINGERPRINTS,
	GROUP_REFERENCES, /* those of GROUP_MARKED_GENERATED */
};

static enum group group_of(const struct key_record *key)
{
	const struct key_record *real = key_real(key);
	const struct key_evidence evidence = key_evidence(key);

	if (!key_knows(real, KIND_FACTS) || key->provenance == PROVENANCE_UNRECORDED)
		return GROUP_REST;
	if (!evidence.digits)
		return real->is_generated ? GROUP_GENERATED : GROUP_REST;
	if (!evidence.is_public && real->spec.type != KEY_AES)
		return GROUP_REST;
	return real->is_generated ? GROUP_MARKED_GENERATED : GROUP_MARKED;
}

static struct key_entry entry_of(
    const struct key_index *index, const struct key_record *key, enum group group)
{
	struct key_entry entry = {key, index->round.facts, group};
	const char *digits = key_evidence(key).digits;
	const size_t len = digits ? strlen(digits) : 0;
	const size_t used = len < sizeof(entry.mark) ? len : sizeof(entry.mark);

	if (group == GROUP_FINGERPRINTS)
		memcpy(entry.mark, key->fingerprint, sizeof(entry.mark));
	else if (group == GROUP_GENERATED || group == GROUP_REFERENCES)
		for (size_t i = 0; i < sizeof(uint64_t); i++)
			entry.mark[i] = (unsigned char)(key_real(key)->reference >> (56 - 8 * i));
	else if (digits && index->round.material != ANY_MATERIAL)
		memcpy(entry.mark, digits + len - used, used);
	return entry;
}

static void add(struct pool *pool, struct key_index *index, const struct key_record *key,
    enum group group, size_t position)
{
	struct key_entry *entry = POOL_ADD(pool, index->entries, index->count);

	*entry = entry_of(index, key, group);
	entry->position = position;
	index->groups |= 1U << group;
}

void key_index_add_at(
    struct pool *pool, struct key_index *index, const struct key_record *key, size_t position)
{
	const enum material_test test = index->round.material;
	const enum group group = test == ANY_MATERIAL ? GROUP_REST : group_of(key);

	if (test != ANY_MATERIAL && test != ALIKE_MATERIAL && key_has_fingerprint(key))
		add(pool, index, key, GROUP_FINGERPRINTS, position);
	if (test == POSSIBLE_MATERIAL && group == GROUP_MARKED_GENERATED)
		add(pool, index, key, GROUP_REFERENCES, position);
	if (test == POSSIBLE_MATERIAL || test == ANY_MATERIAL ||
	    (test != EQUAL_FINGERPRINT && key_evidence(key).digits))
		add(pool, index, key, group, position);
}

void key_index_add(struct pool *pool, struct key_index *index, const struct key_record *key)
{
	key_index_add_at(pool, index, key, index->count);
}

static int by_group(const void *left, const void *right)
{
	const struct key_entry *a = left, *b = right;
	const int order = COMPARE(a->group, b->group);

	return order != 0 ? order : key_order(a->key, b->key, a->facts);
}

static int by_mark(const void *left, const void *right)
{
	const struct key_entry *a = left, *b = right;
	const int order = by_group(a, b);

	return order != 0 ? order : memcmp(a->mark, b->mark, sizeof(a->mark));
}

static int by_position(const void *left, const void *right)
{
	const struct key_entry *a = left, *b = right;
	const int order = by_mark(a, b);

	return order != 0 ? order : COMPARE(a->position, b->position);
}

void key_index_sort(struct key_index *index)
{
	array_sort(index->entries, index->count, sizeof(*index->entries), by_position);
}

/* Later searches skip the whole run of taken entries in one step. */
static size_t skip_taken(const struct key_index *index, size_t first)
{
	size_t at = first;

	while (at < index->count && index->entries[at].taken > 0)
		at += index->entries[at].taken;
	if (at > first)
		index->entries[first].taken = at - first;
	return at;
}

static const struct key_entry *search_group(const struct key_index *index,
    const struct key_search *search, enum group group, bool needs_mark)
{
	int (*const order)(const void *, const void *) = needs_mark ? by_mark : by_group;
	struct key_entry wanted;
	size_t at;

	if (!(index->groups & 1U << group))
		return NULL;
	wanted = entry_of(index, search->key, group);
	at = array_lower_bound(&wanted, index->entries, index->count, sizeof(wanted), order);
	while ((at = skip_taken(index, at)) < index->count &&
	       order(&wanted, &index->entries[at]) == 0) {
		struct key_entry *entry = &index->entries[at++];
		const enum key_verdict verdict = search->judge(search, entry);

		if (verdict == KEY_FOUND)
			return entry;
		entry->taken = verdict == KEY_TAKEN;
	}
	return NULL;
}

static const struct key_entry *search_possible(
    const struct key_index *index, const struct key_search *search)
{
	const enum group own = group_of(search->key);
	const bool is_marked = own == GROUP_MARKED || own == GROUP_MARKED_GENERATED;
	const bool is_generated = own == GROUP_GENERATED || own == GROUP_MARKED_GENERATED;
	const struct key_entry *found = search_group(index, search, GROUP_MARKED, is_marked);

	if (!found)
		found = search_group(index, search,
		    own == GROUP_GENERATED ? GROUP_REFERENCES : GROUP_MARKED_GENERATED,
		    is_marked || is_generated);
	if (!found)
		found = search_group(index, search, GROUP_GENERATED, is_generated);
	return found ? found : search_group(index, search, GROUP_REST, false);
}

const struct key_entry *key_index_search(
    const struct key_index *index, const struct key_search *search)
{
	static const enum group by_evidence[] = {GROUP_MARKED, GROUP_MARKED_GENERATED, GROUP_REST};
	const struct key_entry *found;

	if (search->material == ANY_MATERIAL)
		return search_group(index, search, GROUP_REST, false);
	found = search_group(index, search, GROUP_FINGERPRINTS, true);
	if (!found && search->material == POSSIBLE_MATERIAL)
		return search_possible(index, search);
	for (size_t i = 0; !found && i < ARRAY_LENGTH(by_evidence); i++) {
		if (key_evidence(search->key).digits)
			found = search_group(index, search, by_evidence[i], true);
	}
	return found;
}

struct wanted_match {
	enum key_match match;
	const char **reason;
};

static enum key_verdict judge_match(const struct key_search *search, const struct key_entry *entry)
{
	const struct wanted_match *wanted = search->context;

	return key_same_material(search->key, entry->key, wanted->reason) == wanted->match
		   ? KEY_FOUND
		   : KEY_REFUSED;
}

const struct key_record *key_index_find(const struct key_index *index, const struct key_record *key,
    enum key_match match, const char **reason)
{
	const struct key_entry *found = key_index_search(index,
	    &(struct key_search){key, match == MATCH_SAME ? SAME_MATERIAL : POSSIBLE_MATERIAL,
		judge_match, &(struct wanted_match){match, reason}});

	return found ? found->key : NULL;
}
