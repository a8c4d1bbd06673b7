/* Declares the internals that key comparison, the key index, and key pairing share. */
#ifndef LOCALHSM_LAB_KEY_PRIVATE_H
#define LOCALHSM_LAB_KEY_PRIVATE_H

#include "lab/key.h"

/*
 * A local replica of a real cluster contains dummy keys. If 'key' is such a dummy key or a copy of
 * one, returns the real key's record. Otherwise, returns 'key' itself.
 */
static inline const struct key_record *key_real_record(const struct key_record *key)
{
	return key->listed ? key->listed : key;
}

bool key_has_fingerprint(const struct key_record *key);

struct key_entry {
	const struct key_record *key;
	/*
	 * The properties to sort by. Each entry stores them because qsort() has no context
	 * argument.
	 */
	uint64_t facts;
	unsigned group;
	unsigned char lookup_value[KEY_FINGERPRINT_LEN];
	size_t position; /* Breaks ties between entries that are otherwise equal. */
	/*
	 * Number of consecutive entries, starting with this one, that searches can skip because
	 * their keys are already paired.
	 */
	size_t n_paired;
};

enum candidate_result { CANDIDATE_REJECTED, CANDIDATE_ACCEPTED, CANDIDATE_PAIRED };

struct key_search {
	const struct key_record *key;
	enum material_test material; /* The search may skip keys that fail this test. */
	/*
	 * Evaluates a candidate. If it returns CANDIDATE_PAIRED, all later searches skip the entry.
	 */
	enum candidate_result (*check_candidate)(
	    const struct key_search *search, const struct key_entry *entry);
	void *context;
};

void key_index_add_at(
    struct pool *pool, struct key_index *index, const struct key_record *key, size_t position);
/*
 * Returns the first entry that has the same properties as the search key and that the callback
 * accepts. Returns NULL if there is none.
 */
const struct key_entry *key_index_search(
    const struct key_index *index, const struct key_search *search);

#endif
