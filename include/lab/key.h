/*
 * Describes and compares keys for the tools that check clusters and migrations.
 *
 * A struct key_record describes one key. Any of its values can be unknown, because an inventory may
 * be incomplete. key_same_material() decides whether two records refer to the same key material. A
 * struct key_index searches many records by that rule, and key_pair_rounds() matches original keys
 * with their copies.
 *
 * Records don't own their strings. The strings are allocated from a pool or borrowed from other
 * records, and must outlive the record.
 */
#ifndef LOCALHSM_LAB_KEY_H
#define LOCALHSM_LAB_KEY_H

#include "base/attributes.h"
#include "localhsm/key.h"

#include <stddef.h>
#include <stdint.h>

struct error;
struct pool;

/*
 * Identifiers for the key properties that aren't key attributes, such as the owner. They are
 * numbered after the values of enum key_attribute, so that one bit mask can contain both types. In
 * identifiers, a key property of either type is called a "fact".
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
 * Bit mask of the settings that an exact copy of a key must share with the original key. It omits
 * the type, class, key material, label, and owner, which are compared separately.
 */
#define SETTING_FACTS                                                                              \
	((FLAG_FACTS & ~ORIGIN_FACTS) | FACT(ATTR_ID) | FACT(FACT_SHAREES) | QUORUM_FACTS)

/*
 * Says whether a key is simulated or represents a key of a real cluster. All values of a simulated
 * key are known, but some values of a real key may not be.
 */
enum key_provenance {
	/* The key was created or imported in the simulator, so all its values are known. */
	PROVENANCE_OWN,
	/*
	 * The key belongs to a real cluster. It was read from an inventory, or it is the dummy key
	 * that represents the real key in a twin.
	 */
	PROVENANCE_LISTED,
	/*
	 * The key is a copy of a dummy key (a stand-in for a real cluster's key). The copy was
	 * created during a rehearsal.
	 */
	PROVENANCE_COPY,
	/*
	 * The key's origin is unknown. The key is in a twin, but an older localhsm release built
	 * that twin without recording the real cluster's keys. The key may represent a real key, or
	 * it may have been added to the twin later.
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
	/* This field must be first, because compare_references() reads the start of the struct. */
	uint64_t reference;
	uint64_t known;
	/*
	 * Bit mask of the attributes that are missing from the real cluster's inventory. Default
	 * values are assumed for them.
	 */
	uint64_t presumed;
	/* Bit mask of the attributes whose values differ between the HSMs of the real cluster. */
	uint64_t disputed;
	/*
	 * Bit mask of the key's Boolean attributes that are true. The mask also has one bit for the
	 * wrap template and one for the unwrap template, which are set if the key has them.
	 */
	uint64_t flags;
	/*
	 * Bit mask of the Boolean attributes that are true for the other half of this RSA key pair.
	 * key_link_pairs() sets this field.
	 */
	uint64_t paired_flags;
	struct key_spec spec;
	enum key_class class;
	unsigned manage_quorum, use_quorum;
	enum key_provenance provenance;
	const char *label, *owner;
	/*
	 * The key's label. If the key has no label, this is its key reference as a string. The
	 * runbook uses the same string as the label when it copies such a key, so the key and its
	 * copy can be matched by name.
	 */
	const char *name;
	/* Sorted, NULL-terminated names of the users that the key is shared with. */
	const char *const *sharees;
	size_t n_sharees;
	/* True if an HSM generated the key, false if it was unwrapped or imported. */
	bool is_generated;
	bool is_inconsistent; /* True if the key differs between the cluster's HSMs. */
	bool is_partial;      /* True if a saved inventory shows that some HSMs lack the key. */
	bool has_conflict;    /* True if the saved inventory files disagree about the key. */
	/*
	 * True if the key exists on the real cluster, but couldn't be added to the cluster's twin.
	 */
	bool is_omitted;
	/*
	 * A MAC that identifies the simulated key's material. It doesn't depend on the key's type
	 * or class. It is all zeros if it wasn't computed.
	 */
	unsigned char fingerprint[KEY_FINGERPRINT_LEN];
	/*
	 * A twin contains dummy keys. If this key is such a dummy key or a copy of one, the field
	 * points to the real key's record. Otherwise, it is NULL.
	 */
	const struct key_record *listed;
	/* These fields are private. Read them with key_value() and key_evidence(). */
	const char *texts[KEY_TEXTS], *public_digits;
};

/*
 * Initializes a key record from 'view', and marks it as a key that was created in the simulator
 * (PROVENANCE_OWN). 'known' is a bit mask of the properties that are valid in 'view'. Properties
 * that don't apply to the key's type are marked as unknown.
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
 * Sets 'paired_flags' for each RSA key of one cluster. A public key and a private key form a pair
 * if they have the same modulus and the same owner.
 */
void key_link_pairs(struct pool *pool, struct key_record *keys, size_t count);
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
 * Compares a key with its copy, and returns a bit mask of the attributes that are safely stricter
 * on the copy. Applications can still use such a copy. An attribute qualifies in two cases:
 * - It makes the copy harder to export, change, or delete.
 * - It turns off an operation that 'localhsm check' advises against, such as decryption with a
 *   wrapping key.
 *
 * Call key_link_pairs() first, because the result for an RSA key depends on both keys of the pair.
 */
uint64_t key_stricter_facts(const struct key_record *original, const struct key_record *copy);
/*
 * Compares two keys for sorting, by the properties in the mask 'facts'. An unknown value equals
 * only another unknown value.
 */
int key_order(const struct key_record *a, const struct key_record *b, uint64_t facts);

/* Returns true if the values of all properties in the mask 'facts' are known for the key. */
static inline bool key_knows(const struct key_record *key, uint64_t facts)
{
	return (key->known & facts) == facts;
}

/* Returns a Boolean attribute. The result is meaningful only if the attribute's value is known. */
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
 * Simulated keys are compared by a fingerprint of their key material. The key material of a real
 * cluster isn't available, so its keys are compared by their listed attributes:
 * - RSA and EC keys match if their moduli or EC points are equal.
 * - Other keys match if they have the same key check value, and also the same name or reference. A
 *   key check value alone isn't enough, because it has only 24 bits.
 * - Keys that have no usable key check value, such as generic secret keys, can't be proved to
 *   match.
 *
 * If the result is MATCH_UNKNOWN and 'reason' isn't NULL, *reason is set to a static string that
 * explains why. The string has no final period.
 */
enum key_match key_same_material(
    const struct key_record *a, const struct key_record *b, const char **reason);

/* The conditions under which a search considers the key material of two keys to match. */

enum material_test {
	/* The key material might be the same, because nothing proves that it differs. */
	POSSIBLE_MATERIAL,
	/*
	 * The two keys have the same public key or the same key check value (KCV), and none of
	 * their other attributes rules out a match.
	 */
	EQUAL_EVIDENCE,
	SAME_MATERIAL, /* The key material is known to be the same (see key_same_material()). */
	/*
	 * The two keys have identical key material in the simulator. For dummy keys that represent
	 * the keys of a real cluster, this doesn't prove that the real keys are identical.
	 */
	EQUAL_FINGERPRINT,
	ANY_MATERIAL,
};

/*
 * Flags that can be added to key_round.facts to restrict which keys match. BY_NAME requires the
 * keys to have the same name, and BY_REFERENCE requires them to have the same key reference.
 */
#define BY_NAME FACT(KEY_FACTS)
#define BY_REFERENCE FACT(KEY_FACTS + 1)

/*
 * Keys are paired with their copies in several rounds. This struct contains the matching criteria
 * for one round.
 */
struct key_round {
	/*
	 * Bit mask of the properties that must be equal for two keys to match. An unknown value
	 * matches only another unknown value.
	 */
	uint64_t facts;
	enum material_test material;
	/*
	 * A value that the caller can use to identify this round of key matching in its callbacks.
	 */
	unsigned purpose;
};

/*
 * A searchable set of keys. The index borrows the key records. A zero-initialized index is empty
 * and supports every type of search.
 */
struct key_index {
	struct key_round round;
	struct key_entry *entries;
	size_t count;
	/*
	 * The index divides its keys into groups to speed up searches. This mask has one bit set
	 * for each group that contains a key.
	 */
	unsigned groups;
	bool needs_sort; /* True if keys were added after the last key_index_sort(). */
};
/* Adds a key to the index. Call key_index_sort() after adding keys and before searching. */
void key_index_add(struct pool *pool, struct key_index *index, const struct key_record *key);
void key_index_sort(struct key_index *index);
/*
 * Searches the index for a key with the same key material as 'key', and returns NULL if there is
 * none. Pass MATCH_SAME to find a certain match, or MATCH_UNKNOWN to find a key that might match.
 */
const struct key_record *key_index_find(const struct key_index *index, const struct key_record *key,
    enum key_match match, const char **reason);

/*
 * A key that is being matched with its copy or its original. 'partner' points to the slot of the
 * matching key, and is NULL until a match is found.
 */
struct key_slot {
	const struct key_record *key; /* NULL if the slot has no key to match. */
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
	 * Optional callbacks that restrict which original keys are paired with which copies.
	 * offers() returns false to exclude a copy from the current round of matching. accepts()
	 * returns false to reject one specific pair.
	 */
	bool (*offers)(void *context, const struct key_round *round, size_t copy);
	bool (*accepts)(void *context, const struct key_round *round, size_t original, size_t copy);
	void *context;
};
/*
 * Allocates an array with one struct key_slot for each key in 'keys'. No slot has a partner yet.
 * Returns NULL if memory runs out.
 */
struct key_slot *key_slots(struct pool *pool, const struct key_record *keys, size_t count);
void key_pair(struct key_slot *original, struct key_slot *copy);
/*
 * Pairs original keys with their copies by trying each set of matching criteria in 'rounds', in
 * order. Each round considers only the keys that are still unpaired. If memory runs out, the pool
 * is marked as failed.
 */
void key_pair_rounds(
    struct pool *pool, struct key_pairing *pairing, const struct key_round *rounds, size_t count);

#endif
