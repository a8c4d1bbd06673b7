/* Whether two keys are the same on the real clusters, although a twin has made up their material.
 */
#include "lab/twin.h"

#include "base/array.h"
#include "base/error.h"
#include "crypto/crypto.h"
#include "localhsm/key-numbers.h"
#include "partition/key/trace.h"

#include <stdlib.h>
#include <string.h>

_Static_assert(KEY_FINGERPRINT_LEN == FINGERPRINT_LEN, "twins keep the journal's fingerprints");

/* Identities */

static int abridge(const void *data, size_t len, unsigned char *to, size_t size, struct error *err)
{
	unsigned char digest[CRYPTO_SHA256_LEN];
	int rc = crypto_sha256(data, len, digest, err);

	if (rc == 0)
		memcpy(to, digest, size);
	return rc;
}

/* In one form, whichever client listed it. The modulus of DSA is a parameter that keys share. */
static struct key_number public_number(const struct key_view *key)
{
	const unsigned char *data = key->modulus.data;
	size_t len = key->type == KEY_RSA ? key->modulus.len : 0;

	if (key->type == KEY_EC && key->curve != CURVE_NONE)
		return key_bare_point(
		    key->curve, (struct key_number){key->ec_point.data, key->ec_point.len});
	for (; len > 0 && data[0] == 0; len--)
		data++;
	return (struct key_number){data, len};
}

/* What tells keys of one type apart at a glance; 0: not known. */
static uint32_t size_of(const struct key_view *key)
{
	if (key->class == KEY_CLASS_SECRET)
		return key->key_length_bytes;
	if (key->type == KEY_EC)
		return key->curve;
	return key->type == KEY_ML_DSA ? key->mldsa_algorithm : key->modulus_size_bits;
}

/*
 * The mark is what keys have in common if they are the same. Where nothing of the material is
 * shown, it is the reference that a generated key keeps, or the fingerprint, which the caller has
 * set.
 */
static int describe(const struct key_view *key, struct key_identity *identity, struct error *err)
{
	const struct key_number number = public_number(key);
	char reference[KEY_REFERENCE_SIZE];
	const char *label = listed_label_of(key, reference);
	int rc = abridge(label, strlen(label), identity->name, sizeof(identity->name), err);

	identity->class = key->class;
	identity->type = key->type;
	identity->size = size_of(key);
	identity->reference = key->reference;
	identity->has_public = number.len > 0;
	identity->has_check_value = key->has_check_value;
	memcpy(identity->check_value, key->check_value, sizeof(key->check_value));
	if (rc == 0 && identity->has_public)
		return abridge(
		    number.data, number.len, identity->mark, sizeof(identity->mark), err);
	if (key->has_check_value)
		memcpy(identity->mark, key->check_value, sizeof(key->check_value));
	else if (identity->listed && identity->is_generated)
		memcpy(identity->mark, &key->reference, sizeof(key->reference));
	else
		memcpy(identity->mark, identity->fingerprint, sizeof(identity->mark));
	return rc;
}

int twin_identify_listed(
    const struct listed_key *key, struct key_identity *identity, struct error *err)
{
	static const unsigned char none[KEY_FINGERPRINT_LEN];

	*identity = (struct key_identity){
	    .provenance = PROVENANCE_LISTED,
	    .listed = key,
	    .has_fingerprint = memcmp(key->fingerprint, none, sizeof(none)) != 0,
	    .has_shape = listed_key_shows(key, ATTR_KEY_TYPE) && listed_key_shows(key, ATTR_CLASS),
	    .is_generated =
		listed_key_shows(key, ATTR_LOCAL) && key_view_flag(&key->view, ATTR_LOCAL),
	};
	memcpy(identity->fingerprint, key->fingerprint, sizeof(key->fingerprint));
	return describe(&key->view, identity, err);
}

static const struct listed_key *find_by_fingerprint(
    const struct twin_facts *facts, enum key_class class, const unsigned char *fingerprint)
{
	const struct listed_key *const *keys = facts->by_fingerprint, *other_half = NULL;
	size_t low = 0, high = facts->n_fingerprints;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (memcmp(keys[middle]->fingerprint, fingerprint, KEY_FINGERPRINT_LEN) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < facts->n_fingerprints &&
	       memcmp(keys[low]->fingerprint, fingerprint, KEY_FINGERPRINT_LEN) == 0;
	     low++) {
		if (keys[low]->view.class == class)
			return keys[low];
		other_half = keys[low];
	}
	return other_half;
}

const struct listed_key *twin_find_listed(const struct twin_facts *facts, const char *cluster_id,
    uint64_t reference, enum key_class class, const unsigned char fingerprint[KEY_FINGERPRINT_LEN],
    enum key_provenance *provenance)
{
	const struct twin_record *record = twin_record_of(facts, cluster_id);
	const struct listed_key *key = record ? twin_record_key(record, reference) : NULL;

	if (key && memcmp(key->fingerprint, fingerprint, KEY_FINGERPRINT_LEN) == 0) {
		*provenance = PROVENANCE_LISTED;
		return key;
	}
	key = find_by_fingerprint(facts, class, fingerprint);
	if (key)
		*provenance = PROVENANCE_COPY;
	else
		*provenance = record && !record->has_facts ? PROVENANCE_UNRECORDED : PROVENANCE_OWN;
	return key;
}

int twin_identify(const struct twin_facts *facts, const char *cluster_id,
    const struct key_object *key, struct key_identity *identity, struct error *err)
{
	const struct key_view *view = &key->view;
	enum key_provenance provenance;
	const struct listed_key *listed;
	int rc;

	*identity = (struct key_identity){.has_fingerprint = true, .has_shape = true};
	rc = key_fingerprint(facts->store, key, identity->fingerprint, err);
	if (rc != 0)
		return rc;
	listed = twin_find_listed(
	    facts, cluster_id, view->reference, view->class, identity->fingerprint, &provenance);
	identity->is_generated = key_view_flag(view, ATTR_LOCAL);
	rc = listed ? twin_identify_listed(listed, identity, err) : describe(view, identity, err);
	identity->provenance = provenance;
	identity->class = view->class;
	return rc;
}

/* Pairs */

static enum key_match unknown(const char **reason, const char *text)
{
	if (reason)
		*reason = text;
	return MATCH_UNKNOWN;
}

/* A secret can be unwrapped as any type of its length. */
static bool may_fit(const struct key_identity *a, const struct key_identity *b)
{
	return a->class == b->class && (a->type == b->type || a->class == KEY_CLASS_SECRET) &&
	       (a->size == b->size || a->size == 0 || b->size == 0);
}

bool twin_is_from_lists(const struct key_identity *key)
{
	return key->provenance == PROVENANCE_LISTED || key->provenance == PROVENANCE_UNRECORDED;
}

static bool is_from_here(const struct key_identity *key)
{
	return key->provenance == PROVENANCE_OWN && key->is_generated;
}

static bool was_never_wrapped(const struct key_identity *key)
{
	return key->is_generated && key->listed &&
	       listed_key_shows(key->listed, ATTR_NEVER_EXTRACTABLE) &&
	       key_view_flag(&key->listed->view, ATTR_NEVER_EXTRACTABLE) &&
	       key->class != KEY_CLASS_PUBLIC;
}

/* An HSM generates a key once, and replication keeps its reference. */
static bool were_generated_apart(const struct key_identity *a, const struct key_identity *b)
{
	const bool would_be_replicas =
	    (a->is_generated && b->is_generated) || was_never_wrapped(a) || was_never_wrapped(b);

	return (would_be_replicas && (a->reference != b->reference || a->type != b->type)) ||
	       is_from_here(a) || is_from_here(b);
}

static enum key_match pair_by_lists(
    const struct key_identity *a, const struct key_identity *b, const char **reason)
{
	const bool has_check_values =
	    a->has_check_value && b->has_check_value && a->type == b->type;

	if (a->has_public && b->has_public)
		return memcmp(a->mark, b->mark, sizeof(a->mark)) == 0 ? MATCH_SAME
								      : MATCH_DIFFERENT;
	if (has_check_values && memcmp(a->check_value, b->check_value, sizeof(a->check_value)) != 0)
		return MATCH_DIFFERENT;
	if (has_check_values && a->has_public == b->has_public &&
	    (a->reference == b->reference || memcmp(a->name, b->name, sizeof(a->name)) == 0))
		return MATCH_SAME;
	if (has_check_values)
		return unknown(
		    reason, "The lists show only an equal check value, which has 24 bits");
	if (were_generated_apart(a, b))
		return MATCH_DIFFERENT;
	if (a->type == KEY_GENERIC_SECRET || b->type == KEY_GENERIC_SECRET)
		return unknown(reason, "The lists show nothing of a generic secret's material");
	return unknown(reason, "The lists show too little of the key's material");
}

enum key_match twin_pair(
    const struct key_identity *a, const struct key_identity *b, const char **reason)
{
	if (!a->has_shape || !b->has_shape)
		return unknown(reason, "The lists do not show the key's type and material");
	if (!may_fit(a, b))
		return MATCH_DIFFERENT;
	/* A twin gives clones equal material under one reference, even if the lists show none. */
	if (a->has_fingerprint && b->has_fingerprint &&
	    memcmp(a->fingerprint, b->fingerprint, sizeof(a->fingerprint)) == 0 &&
	    (!twin_is_from_lists(a) || !twin_is_from_lists(b) || a->has_public ||
		a->has_check_value || (a->listed && a->listed == b->listed)))
		return MATCH_SAME;
	if (a->provenance == PROVENANCE_UNRECORDED || b->provenance == PROVENANCE_UNRECORDED)
		return unknown(reason,
		    "An earlier version made the twin, and kept nothing of the real material. Make "
		    "the twin again");
	if (a->provenance == PROVENANCE_OWN && b->provenance == PROVENANCE_OWN)
		return MATCH_DIFFERENT;
	return pair_by_lists(a, b, reason);
}

int twin_identity_order(const struct key_identity *a, const struct key_identity *b)
{
	int order = memcmp(a->mark, b->mark, sizeof(a->mark));

	return order != 0 ? order : (int)a->class - (int)b->class;
}

/* Indexes */

/* Between some groups, twin_pair tells keys apart by the mark alone, so a search can bisect. */
enum group { GROUP_MARKED, GROUP_MARKED_GENERATED, GROUP_GENERIC_GENERATED, GROUP_REST };
_Static_assert(GROUP_REST + 1 == TWIN_INDEX_GROUPS, "an index counts the keys of each group");

static enum group group_of(const struct key_identity *key)
{
	if (!key->has_shape || key->provenance == PROVENANCE_UNRECORDED)
		return GROUP_REST;
	if (key->has_public || (key->has_check_value && key->type == KEY_AES))
		return key->is_generated ? GROUP_MARKED_GENERATED : GROUP_MARKED;
	return key->is_generated && key->type == KEY_GENERIC_SECRET ? GROUP_GENERIC_GENERATED
								    : GROUP_REST;
}

static bool differ_by_mark(enum group a, enum group b)
{
	const enum group low = a < b ? a : b, high = a < b ? b : a;

	return high != GROUP_REST && !(low == GROUP_MARKED && high == GROUP_GENERIC_GENERATED);
}

static int by_mark(const void *left, const void *right)
{
	const struct key_identity *a = *(const struct key_identity *const *)left;
	const struct key_identity *b = *(const struct key_identity *const *)right;
	int order = (int)group_of(a) - (int)group_of(b);

	if (order == 0)
		order = twin_identity_order(a, b);
	return order != 0 ? order : COMPARE(a->reference, b->reference);
}

int twin_index_add(struct twin_index *index, const struct key_identity *identity, struct error *err)
{
	const struct key_identity **grown = (const struct key_identity **)array_grow(
	    (void *)index->items, index->count, sizeof(const struct key_identity *));

	if (!grown)
		return error_raise(err, ERR_MEMORY);
	index->items = grown;
	grown[index->count++] = identity;
	index->groups[group_of(identity)]++;
	return 0;
}

void twin_index_sort(struct twin_index *index)
{
	if (index->count > 1)
		qsort((void *)index->items, index->count, sizeof(const struct key_identity *),
		    by_mark);
}

void twin_index_done(struct twin_index *index)
{
	free((void *)index->items);
	*index = (struct twin_index){.count = 0};
}

static size_t first_of_mark(
    const struct twin_index *index, size_t low, size_t high, const struct key_identity *key)
{
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (twin_identity_order(index->items[middle], key) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

const struct key_identity *twin_index_find(const struct twin_index *index,
    const struct key_identity *key, enum key_match match, const char **reason)
{
	size_t end = 0;

	for (enum group group = 0; group <= GROUP_REST; group++) {
		const bool bisects = match == MATCH_SAME || differ_by_mark(group_of(key), group);
		size_t i = end;

		end += index->groups[group];
		for (i = bisects ? first_of_mark(index, i, end, key) : i; i < end; i++) {
			if (bisects && twin_identity_order(index->items[i], key) != 0)
				break;
			if (twin_pair(key, index->items[i], reason) == match)
				return index->items[i];
		}
	}
	return NULL;
}
