/* Declares the internals that key comparison, the key index, and key pairing share. */
#ifndef LOCALHSM_LAB_KEY_PRIVATE_H
#define LOCALHSM_LAB_KEY_PRIVATE_H

#include "lab/key.h"

/*
 * A twin contains dummy keys. If 'key' is such a dummy key or a copy of one, returns the real key's
 * record. Otherwise, returns 'key' itself.
 */
static inline const struct key_record *key_real_record(const struct key_record *key)
{
	return key->listed ? key->listed : key;
}

bool key_has_fingerprint(const struct key_record *key);

struct key_entry {
	const struct key_record *key;
	/*
	 * Bit mask of the key properties to sort by. Every entry stores a copy, because qsort()
	 * can't pass extra data to its comparison function.
	 */
	uint64_t facts;
	unsigned group;
	unsigned char lookup_value[KEY_FINGERPRINT_LEN];
	size_t position; /* Breaks ties between entries that are otherwise equal. */
	/*
	 * The number of consecutive entries, starting with this one, whose keys have already been
	 * matched with another key. Searches skip these entries.
	 */
	size_t n_paired;
};

enum candidate_result { CANDIDATE_REJECTED, CANDIDATE_ACCEPTED, CANDIDATE_PAIRED };

struct key_search {
	const struct key_record *key;
	/* How closely the key material must match. The search may skip keys that don't qualify. */
	enum material_test material;
	/*
	 * Decides whether an index entry matches the search. Returning CANDIDATE_PAIRED means that
	 * the entry was already matched with another key, so all later searches skip it.
	 */
	enum candidate_result (*check_candidate)(
	    const struct key_search *search, const struct key_entry *entry);
	void *context;
};

/* Adds a key to the index under the specified position, once for each way of looking up the key. */
void key_index_add_at(
    struct pool *pool, struct key_index *index, const struct key_record *key, size_t position);
/*
 * Searches the index for a key with the same properties as 'search->key'. Returns the first such
 * entry that check_candidate() accepts, or NULL if there is none.
 */
const struct key_entry *key_index_search(
    const struct key_index *index, const struct key_search *search);

#endif
