/*
 * Describes and compares keys for the tools that check clusters and migrations.
 *
 * A struct key_record describes one key. Any of its values can be unknown, because a saved
 * inventory of a real cluster may be incomplete. key_same_material() decides whether two records
 * refer to the same key material. A struct key_index searches many records by that rule, and
 * key_pair_rounds() matches original keys with their copies.
 *
 * Records don't own their strings. The strings are allocated from a pool or borrowed from other
 * records, and must outlive the record.
 */
#ifndef LOCALHSM_LAB_KEY_H
#define LOCALHSM_LAB_KEY_H

#include "base/attributes.h"
#include "localhsm/key.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct error;
struct pool;

/*
 * In this module, a "fact" is one property of a key. Every enum key_attribute is a fact, and this
 * enum adds the properties that aren't key attributes.
 */
enum { FACT_OWNER = ATTR_COUNT, FACT_SHAREES, FACT_MANAGE_QUORUM, FACT_USE_QUORUM, KEY_FACTS };
/* Returns the display name of a key property, such as "label" or "manage-quorum". */
const char *key_fact_name(unsigned fact);

/* A set of key properties is a 64-bit mask with one bit for each property. */
#define FACT(fact) ATTRIBUTE_BIT(fact)
#define ALL_FACTS (FACT(KEY_FACTS) - 1)
#define KIND_FACTS (FACT(ATTR_KEY_TYPE) | FACT(ATTR_CLASS))
#define QUORUM_FACTS (FACT(FACT_MANAGE_QUORUM) | FACT(FACT_USE_QUORUM))
#define MATERIAL_FACTS                                                                             \
	(FACT(ATTR_CHECK_VALUE) | FACT(ATTR_MODULUS) | FACT(ATTR_PUBLIC_EXPONENT) |                \
	    FACT(ATTR_EC_POINT))
/* Attributes that a key loses when it is unwrapped or imported into another cluster. */
#define ORIGIN_FACTS (FACT(ATTR_LOCAL) | FACT(ATTR_ALWAYS_SENSITIVE) | FACT(ATTR_NEVER_EXTRACTABLE))
#define FLAG_FACT(constant, value, name, kind, ...)                                                \
	| (ATTRIBUTE_##kind == ATTRIBUTE_BOOL ? FACT(constant) : 0)
#define FLAG_FACTS (0 EACH_KEY_ATTRIBUTE(FLAG_FACT))
/*
 * Settings that an exact copy of a key must share with the original. The type, class, key material,
 * label, and owner are compared separately.
 */
#define SETTING_FACTS                                                                              \
	((FLAG_FACTS & ~ORIGIN_FACTS) | FACT(ATTR_ID) | FACT(FACT_SHAREES) | QUORUM_FACTS)

/* Where a key came from, which determines whether its values can be trusted. */
enum key_provenance {
	/* The key was created or imported in the simulator, so all its values are known. */
	PROVENANCE_OWN,
	/* The key is a real key from a saved inventory, or the dummy key that represents one. */
	PROVENANCE_LISTED,
	/* The key is a copy of a dummy key, created during a practice migration. */
	PROVENANCE_COPY,
	/*
	 * The origin is unknown, because an older release built the cluster without recording it.
	 */
	PROVENANCE_UNRECORDED,
};

#define KEY_FINGERPRINT_LEN 16
#define KEY_TEXTS 16

/*
 * Describes one key. A field is valid only if its bit is set in 'known'. The strings are allocated
 * from a pool.
 */
struct key_record {
	uint64_t reference; /* Must be the first field, for compare_references(). */
	uint64_t known;
	/* Attributes that the saved inventory omits, so default values are assumed. */
	uint64_t presumed;
	/* Attributes that the saved inventory reports as inconsistent across HSMs. */
	uint64_t disputed;
	/*
	 * Bit mask of the Boolean attributes that are true. The bit for a wrap or unwrap template
	 * is set if the key has that template.
	 */
	uint64_t flags;
	struct key_spec spec;
	enum key_class class;
	unsigned manage_quorum, use_quorum;
	enum key_provenance provenance;
	const char *label, *owner;
	/*
	 * The key's label. If the label is empty, this is the key reference as text, because a
	 * migration uses the reference as the new label.
	 */
	const char *name;
	/* Sorted, NULL-terminated names of the users that the key is shared with. */
	const char *const *sharees;
	size_t n_sharees;
	/* True if an HSM generated the key, false if it was unwrapped or imported. */
	bool is_generated;
	bool is_inconsistent; /* True if the key differs between the cluster's HSMs. */
	bool has_conflict;    /* True if the saved inventory files disagree about the key. */
	/* True if the key is in the saved inventory but couldn't be added to the local replica. */
	bool is_omitted;
	/*
	 * A MAC of the simulated key material, independent of the key's type and class. It is all
	 * zeros if no fingerprint was computed.
	 */
	unsigned char fingerprint[KEY_FINGERPRINT_LEN];
	/*
	 * For a dummy key or a copy of one, the real key in the saved inventory that it represents.
	 * NULL for all other keys.
	 */
	const struct key_record *listed;
	/* These fields are private. Read them with key_value() and key_evidence(). */
	const char *texts[KEY_TEXTS], *public_digits;
};

/*
 * Initializes 'key' from 'view', with the provenance PROVENANCE_OWN. 'known' selects the valid
 * properties. Properties that don't apply to the key's type are marked as unknown.
 */
void key_record_make(
    struct pool *pool, struct key_record *key, const struct key_view *view, uint64_t known);
/*
 * Fills in unknown properties of 'key' from 'other'. Only the properties in the mask 'facts' are
 * copied. Strings are borrowed from 'other'.
 */
void key_record_fill_unknown(
    struct key_record *key, const struct key_record *other, uint64_t facts);
/* These setters store the string pointer without copying the string. */
void key_record_set_label(struct key_record *key, const char *label);
void key_record_set_owner(struct key_record *key, const char *owner);
/*
 * Normalizes a record so that it can be compared with a record from another type of HSM. Removes
 * leading zeros from RSA numbers and the DER header from an EC point. Marks the length and key
 * check value as unknown if they aren't comparable.
 */
void key_record_normalize(struct pool *pool, struct key_record *key);
/*
 * Converts a record to a struct key_view, which key filters and HSM policy checks require. The
 * caller must call key_view_done(), even on failure.
 */
MUST_CHECK int key_record_view(
    const struct key_record *key, struct key_view *view, struct error *err);

/*
 * Returns a property's value as 'key list' prints it, or NULL if the value is unknown. The names of
 * shared users are joined with commas.
 */
const char *key_value(const struct key_record *key, unsigned fact);
/*
 * Returns the properties in the mask 'facts' that differ between two keys. A property that is
 * unknown for either key is ignored.
 */
uint64_t key_differences(const struct key_record *a, const struct key_record *b, uint64_t facts);
/*
 * Returns the attributes in which a copy has more protection against export, change, or deletion
 * than the original. Applications can still use such a copy. The result also includes operations
 * that 'localhsm check' advises turning off on a wrapping key.
 */
uint64_t key_stricter_facts(const struct key_record *original, const struct key_record *copy);
/*
 * Compares two keys for sorting, by the properties in the mask 'facts'. An unknown value equals
 * only another unknown value.
 */
int key_order(const struct key_record *a, const struct key_record *b, uint64_t facts);

static inline bool key_knows(const struct key_record *key, uint64_t facts)
{
	return (key->known & facts) == facts;
}

static inline bool key_flag(const struct key_record *key, enum key_attribute attribute)
{
	return (key->flags & FACT(attribute)) != 0;
}

/*
 * Returns true if the key's type, class, and owner are known. They are unknown if only an admin
 * listed the key, because an admin sees just the reference and the label.
 */
static inline bool key_is_described(const struct key_record *key)
{
	return key_knows(key, KIND_FACTS | FACT(FACT_OWNER));
}

/*
 * Returns true if the record represents a key of a real cluster, and false if the key was created
 * or copied in the simulator.
 */
static inline bool key_is_from_lists(const struct key_record *key)
{
	return key->provenance == PROVENANCE_LISTED || key->provenance == PROVENANCE_UNRECORDED;
}

/* A non-secret value that identifies a key's material: a public key or a key check value. */
struct key_evidence {
	const char *digits; /* The value in hexadecimal, or NULL if none is available. */
	bool is_public;     /* True for an RSA modulus or EC point, false for a key check value. */
};
struct key_evidence key_evidence(const struct key_record *key);
/*
 * Returns true if the key has a usable key check value. A value of all zeros isn't usable, because
 * it may mean that the HSM didn't compute one.
 */
bool key_has_check_value(const struct key_view *view);

enum key_match { MATCH_DIFFERENT, MATCH_UNKNOWN, MATCH_SAME };
/*
 * Determines whether two keys have the same class and key material.
 *
 * Simulated keys are compared by fingerprint. Keys from a saved inventory match if their RSA moduli
 * or EC points are equal. A key check value has only 24 bits, so the key names or references must
 * also be equal. Two generic secrets from saved inventories can never be proved equal.
 *
 * If the result is MATCH_UNKNOWN and 'reason' isn't NULL, *reason is set to a static explanation
 * that has no final period.
 */
enum key_match key_same_material(
    const struct key_record *a, const struct key_record *b, const char **reason);

/* How closely the material of two keys must match in a search. */

enum material_test {
	POSSIBLE_MATERIAL, /* key_same_material() doesn't return MATCH_DIFFERENT. */
	/* The keys may be the same, and their public keys or key check values are equal. */
	EQUAL_EVIDENCE,
	SAME_MATERIAL, /* key_same_material() returns MATCH_SAME. */
	/* The simulated key material is identical, even if it is only dummy material. */
	EQUAL_FINGERPRINT,
	ANY_MATERIAL,
};

/* Extra bits for key_round.facts that require equal key names or equal key references. */
#define BY_NAME FACT(KEY_FACTS)
#define BY_REFERENCE FACT(KEY_FACTS + 1)

/* The criteria that two keys must meet to match in one round of pairing. */
struct key_round {
	uint64_t facts; /* Properties that must be equal, or unknown for both keys. */
	enum material_test material;
	unsigned purpose; /* Caller-defined tag, which the pairing callbacks can read. */
};

/*
 * A searchable set of keys. The index borrows the key records. A zero-initialized index is empty
 * and supports every type of search.
 */
struct key_index {
	struct key_round round;
	struct key_entry *entries;
	size_t count;
	unsigned groups; /* Bit mask of the internal groups that contain entries. */
	bool needs_sort; /* True if keys were added after the last key_index_sort(). */
};
/* Adds a key to the index. Call key_index_sort() after adding keys and before searching. */
void key_index_add(struct pool *pool, struct key_index *index, const struct key_record *key);
void key_index_sort(struct key_index *index);
/*
 * Returns an indexed key for which key_same_material() returns 'match', or NULL if there is none.
 * 'match' must be MATCH_SAME or MATCH_UNKNOWN.
 */
const struct key_record *key_index_find(const struct key_index *index, const struct key_record *key,
    enum key_match match, const char **reason);

/* Links a key to its counterpart in the other cluster, once the two keys are paired. */

struct key_slot {
	const struct key_record *key; /* NULL excludes this slot from pairing. */
	struct key_slot *partner;
};

/*
 * The state of a one-to-one matching of original keys with their copies. If several keys match
 * equally well, the earliest keys in the arrays are paired first.
 */
struct key_pairing {
	struct key_slot *originals, *copies;
	size_t n_originals, n_copies;
	/*
	 * Optional callbacks that restrict the pairing. offers() returns false to exclude a copy
	 * from a round, and accepts() returns false to reject a proposed pair.
	 */
	bool (*offers)(void *context, const struct key_round *round, size_t copy);
	bool (*accepts)(void *context, const struct key_round *round, size_t original, size_t copy);
	void *context;
};
/* Allocates an unpaired slot for each key in an array. Returns NULL if memory runs out. */
struct key_slot *key_slots(struct pool *pool, const struct key_record *keys, size_t count);
void key_pair(struct key_slot *original, struct key_slot *copy);
/*
 * Runs the matching rounds in order. Each round considers only the keys that are still unpaired. If
 * memory runs out, the pool is marked as failed.
 */
void key_pair_rounds(
    struct pool *pool, struct key_pairing *pairing, const struct key_round *rounds, size_t count);

#endif
