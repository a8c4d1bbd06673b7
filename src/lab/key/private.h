/* What the rule, the index and the pairing of keys share. */
#ifndef LOCALHSM_LAB_KEY_PRIVATE_H
#define LOCALHSM_LAB_KEY_PRIVATE_H

#include "lab/key.h"

/* The record that has what is known of the real material. */
static inline const struct key_record *key_real(const struct key_record *key)
{
	return key->listed ? key->listed : key;
}

bool key_has_fingerprint(const struct key_record *key);

struct key_entry {
	const struct key_record *key;
	uint64_t facts; /* those of the index, because qsort passes no context */
	unsigned group;
	unsigned char mark[KEY_FINGERPRINT_LEN];
	size_t position; /* it decides among equals */
	size_t taken;    /* so many entries from this one on are known to be KEY_TAKEN */
};

enum key_verdict { KEY_REFUSED, KEY_FOUND, KEY_TAKEN };

struct key_search {
	const struct key_record *key;
	enum material_test material; /* the search may pass over keys that fail it */
	/* An entry that is KEY_TAKEN is not offered to any search again. */
	enum key_verdict (*judge)(const struct key_search *search, const struct key_entry *entry);
	void *context;
};

void key_index_add_at(
    struct pool *pool, struct key_index *index, const struct key_record *key, size_t position);
/* The first entry that is KEY_FOUND, among those that have the facts of the key; or NULL. */
const struct key_entry *key_index_search(
    const struct key_index *index, const struct key_search *search);

#endif
