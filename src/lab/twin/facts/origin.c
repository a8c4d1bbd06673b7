/*
 * A twin has a dummy key in place of each real key. This file uses a dummy key's fingerprint to
 * find the real key that it represents.
 */
#include "lab/twin.h"

#include "base/array.h"
#include "partition/key/trace.h"

#include <string.h>

static_assert(KEY_FINGERPRINT_LEN == FINGERPRINT_LEN,
    "The constant KEY_FINGERPRINT_LEN in lab/key.h must equal FINGERPRINT_LEN in "
    "partition/key/trace.h");

static int compare_fingerprints(const struct key_record *a, const struct key_record *b)
{
	return memcmp(a->fingerprint, b->fingerprint, sizeof(a->fingerprint));
}

static int by_fingerprint(const void *key, const void *item)
{
	return compare_fingerprints(key, *(const struct key_record *const *)item);
}

static const struct key_record *find_by_fingerprint(
    const struct twin_facts *facts, const struct key_record *key)
{
	const struct key_record *const *keys = facts->by_fingerprint, *counterpart = NULL;
	size_t at = array_lower_bound(key, (const void *)keys, facts->n_fingerprints,
	    sizeof(const struct key_record *), by_fingerprint);

	for (; at < facts->n_fingerprints && compare_fingerprints(keys[at], key) == 0; at++) {
		if (keys[at]->class == key->class)
			return keys[at];
		counterpart = keys[at];
	}
	return counterpart;
}

void twin_find_origin(
    const struct twin_facts *facts, const char *cluster_id, struct key_record *key)
{
	const struct twin_record *record = twin_record_of(facts, cluster_id);

	key->listed = record ? twin_record_key(record, key->reference) : NULL;
	key->provenance = PROVENANCE_LISTED;
	if (key->listed && compare_fingerprints(key->listed, key) == 0)
		return;
	key->listed = find_by_fingerprint(facts, key);
	if (key->listed)
		key->provenance = PROVENANCE_COPY;
	else
		key->provenance =
		    record && !record->has_facts ? PROVENANCE_UNRECORDED : PROVENANCE_OWN;
}
