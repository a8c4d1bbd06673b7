/*
 * Decides whether two keys have the same key material. For keys of real clusters, it has to rely on
 * public keys, key check values, and attributes.
 */
#include "lab/key/private.h"

#include <string.h>

#define ZERO_CHECK_VALUE "0x000000"

bool key_has_check_value(const struct key_view *view)
{
	static const unsigned char zeros[sizeof(view->check_value)];

	return view->has_check_value && memcmp(view->check_value, zeros, sizeof(zeros)) != 0;
}

struct key_evidence key_evidence(const struct key_record *key)
{
	const struct key_record *real = key_real_record(key);
	const char *check_value = key_value(real, ATTR_CHECK_VALUE);

	if (real->known & (FACT(ATTR_MODULUS) | FACT(ATTR_EC_POINT)))
		return (struct key_evidence){real->public_digits, real->public_digits != NULL};
	/*
	 * Ignore the key check value of an RSA or EC key, because it depends on how the HSM encodes
	 * the key.
	 */
	if (!check_value || strcmp(check_value, ZERO_CHECK_VALUE) == 0 ||
	    real->spec.type == KEY_RSA || real->spec.type == KEY_EC)
		return (struct key_evidence){NULL, false};
	return (struct key_evidence){check_value + strlen("0x"), false};
}

static enum key_match unknown(const char **reason, const char *text)
{
	if (reason)
		*reason = text;
	return MATCH_UNKNOWN;
}

/*
 * Returns the key's curve, ML-DSA parameter set, or size, depending on its type. Returns 0 if the
 * value is unknown.
 */
static uint64_t size_of(const struct key_spec *spec)
{
	if (spec->type == KEY_EC)
		return spec->curve;
	return spec->type == KEY_ML_DSA ? spec->mldsa_algorithm : spec->size;
}

/*
 * Returns true if the classes, types, and sizes of two keys allow their material to be equal.
 * Secret keys may differ in type, because a secret can be unwrapped as any type of the same length.
 */
static bool have_compatible_types(const struct key_record *a, const struct key_record *b)
{
	const struct key_spec *x = &key_real_record(a)->spec, *y = &key_real_record(b)->spec;

	return a->class == b->class && (x->type == y->type || a->class == KEY_CLASS_SECRET) &&
	       (size_of(x) == size_of(y) || size_of(x) == 0 || size_of(y) == 0);
}

bool key_has_fingerprint(const struct key_record *key)
{
	static const unsigned char none[KEY_FINGERPRINT_LEN];

	return memcmp(key->fingerprint, none, sizeof(none)) != 0;
}

/*
 * Returns true if the fingerprints of two keys prove that the keys are the same.
 *
 * Equal fingerprints aren't always enough. A twin contains dummy keys, and two dummy keys can be
 * identical even if the real keys differ. This happens when keys in two cloned clusters have the
 * same key reference.
 */
static bool fingerprints_prove_match(const struct key_record *a, const struct key_record *b)
{
	if (memcmp(a->fingerprint, b->fingerprint, KEY_FINGERPRINT_LEN) != 0 ||
	    !key_has_fingerprint(a))
		return false;
	if (!key_is_from_lists(a) || !key_is_from_lists(b))
		return true;
	if (a->provenance == PROVENANCE_UNRECORDED)
		return a->spec.type != KEY_GENERIC_SECRET;
	return key_real_record(a) == key_real_record(b) ||
	       (key_evidence(a).digits && key_evidence(b).digits);
}

static bool was_generated_locally(const struct key_record *key)
{
	return key->provenance == PROVENANCE_OWN && key->is_generated;
}

static bool was_never_wrapped(const struct key_record *key)
{
	const struct key_record *real = key_real_record(key);

	return real->is_generated && real->provenance == PROVENANCE_LISTED &&
	       (real->known & real->flags & FACT(ATTR_NEVER_EXTRACTABLE)) &&
	       key->class != KEY_CLASS_PUBLIC;
}

/*
 * Returns true if two keys were generated separately, and so can't be copies of each other.
 * Replication preserves a key's reference and type. So if two HSM-generated keys have different
 * references or types, they are separate keys.
 */
static bool were_generated_separately(const struct key_record *a, const struct key_record *b)
{
	const struct key_record *x = key_real_record(a), *y = key_real_record(b);
	const bool would_be_replicas =
	    (x->is_generated && y->is_generated) || was_never_wrapped(a) || was_never_wrapped(b);

	return (would_be_replicas &&
		   (x->reference != y->reference || x->spec.type != y->spec.type)) ||
	       was_generated_locally(a) || was_generated_locally(b);
}

static enum key_match match_by_saved_values(
    const struct key_record *a, const struct key_record *b, const char **reason)
{
	const struct key_record *x = key_real_record(a), *y = key_real_record(b);
	const struct key_evidence one = key_evidence(a), other = key_evidence(b);

	if (one.digits && other.digits && x->spec.type == y->spec.type) {
		if (strcmp(one.digits, other.digits) != 0)
			return MATCH_DIFFERENT;
		if (one.is_public || x->reference == y->reference || strcmp(x->name, y->name) == 0)
			return MATCH_SAME;
		return unknown(reason, "The key check values match, but a 24-bit value is too "
				       "short to prove that the keys are identical");
	}
	if (were_generated_separately(a, b))
		return MATCH_DIFFERENT;
	if (x->spec.type == KEY_GENERIC_SECRET || y->spec.type == KEY_GENERIC_SECRET)
		return unknown(reason, "The key material can't be compared, because the inventory "
				       "doesn't include key check values for generic secret keys");
	return unknown(reason, "The key material can't be compared, because the inventory has no "
			       "key check value or public key to compare");
}

enum key_match key_same_material(
    const struct key_record *a, const struct key_record *b, const char **reason)
{
	if (!key_knows(key_real_record(a), KIND_FACTS) ||
	    !key_knows(key_real_record(b), KIND_FACTS))
		return unknown(reason,
		    "The inventory doesn't show the key's type, key check value, or public key");
	if (!have_compatible_types(a, b))
		return MATCH_DIFFERENT;
	if (fingerprints_prove_match(a, b))
		return MATCH_SAME;
	if (a->provenance == PROVENANCE_UNRECORDED || b->provenance == PROVENANCE_UNRECORDED)
		return unknown(reason,
		    "This twin was created by an earlier version of localhsm. That version "
		    "didn't record the real cluster's key check values or public keys. Run "
		    "'localhsm twin DIRECTORY' to create the twin again");
	if (a->provenance == PROVENANCE_OWN && b->provenance == PROVENANCE_OWN)
		return MATCH_DIFFERENT;
	return match_by_saved_values(a, b, reason);
}
