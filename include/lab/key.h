/*
 * A key as the tools compare it: one record in which a value can be unknown, one rule for "the same
 * material", and one pairing of keys with their copies.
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

/* What can be known of a key: each enum key_attribute, and these. */
enum { FACT_OWNER = ATTR_COUNT, FACT_SHAREES, FACT_MANAGE_QUORUM, FACT_USE_QUORUM, KEY_FACTS };
const char *key_fact_name(unsigned fact); /* "manage-quorum" */

/* Sets of facts. */
#define FACT(fact) ATTRIBUTE_BIT(fact)
#define ALL_FACTS (FACT(KEY_FACTS) - 1)
#define KIND_FACTS (FACT(ATTR_KEY_TYPE) | FACT(ATTR_CLASS))
#define QUORUM_FACTS (FACT(FACT_MANAGE_QUORUM) | FACT(FACT_USE_QUORUM))
#define MATERIAL_FACTS                                                                             \
	(FACT(ATTR_CHECK_VALUE) | FACT(ATTR_MODULUS) | FACT(ATTR_PUBLIC_EXPONENT) |                \
	    FACT(ATTR_EC_POINT))
/* A key that is unwrapped or imported cannot keep these. */
#define ORIGIN_FACTS (FACT(ATTR_LOCAL) | FACT(ATTR_ALWAYS_SENSITIVE) | FACT(ATTR_NEVER_EXTRACTABLE))
#define FLAG_FACT(constant, value, name, kind, ...)                                                \
	| (ATTRIBUTE_##kind == ATTRIBUTE_BOOL ? FACT(constant) : 0)
#define FLAG_FACTS (0 EACH_KEY_ATTRIBUTE(FLAG_FACT))
/* What a faithful copy has of its original, besides kind, material, label and owner. */
#define SETTING_FACTS                                                                              \
	((FLAG_FACTS & ~ORIGIN_FACTS) | FACT(ATTR_ID) | FACT(FACT_SHAREES) | QUORUM_FACTS)

enum key_provenance {
	PROVENANCE_OWN,        /* made or imported in this estate: all of it is a fact */
	PROVENANCE_LISTED,     /* it is in lists, or a twin made it for a key of the lists */
	PROVENANCE_COPY,       /* a rehearsal copied it from such a key, in whatever way */
	PROVENANCE_UNRECORDED, /* it is in a twin without facts, so it may be any of these */
};

#define KEY_FINGERPRINT_LEN 16
#define KEY_TEXTS 16

/* Its texts are in a pool. A member is a fact only if known has its bit. */
struct key_record {
	uint64_t reference; /* first, for compare_references */
	uint64_t known;
	uint64_t presumed; /* attributes that the lists lack, and for which a default stands */
	uint64_t disputed; /* attributes that the lists show as inconsistent */
	uint64_t flags;    /* as in struct key_view; a template counts as a true attribute */
	struct key_spec spec;
	enum key_class class;
	unsigned manage_quorum, use_quorum;
	enum key_provenance provenance;
	const char *label, *owner;
	const char
	    *name; /* its label; without one its reference, which a migration makes the label */
	const char *const *sharees; /* sorted; NULL follows the last */
	size_t n_sharees;
	bool is_generated;    /* by an HSM, and not unwrapped or imported */
	bool is_inconsistent; /* the HSMs disagree about it */
	bool has_conflict;    /* the lists do */
	bool is_omitted;      /* the lists show it, and a twin lacks it */
	/* Of the material that an estate has for it, whatever the type and class. Zeros: none. */
	unsigned char fingerprint[KEY_FINGERPRINT_LEN];
	/* In an estate: the key of the lists that it stands for, or is a copy of. Otherwise NULL.
	 */
	const struct key_record *listed;
	/* For the functions below. */
	const char *texts[KEY_TEXTS], *public_digits;
};

/* record.c */

/* Of the facts in known, it keeps those that such a key has. Its provenance is PROVENANCE_OWN. */
void key_record_make(
    struct pool *pool, struct key_record *key, const struct key_view *view, uint64_t known);
/* Takes those of these facts that only other knows. It borrows their texts. */
void key_record_complete(struct key_record *key, const struct key_record *other, uint64_t facts);
/* These borrow the text. */
void key_record_set_label(struct key_record *key, const char *label);
void key_record_set_owner(struct key_record *key, const char *owner);
/*
 * Forgets the values that differ between two lists of one key, or tell nothing, and gives numbers
 * one spelling.
 */
void key_record_normalize(struct pool *pool, struct key_record *key);
/* For filters and the rules of HSMs. The caller calls key_view_done, also on failure. */
MUST_CHECK int key_record_view(
    const struct key_record *key, struct key_view *view, struct error *err);

/* As 'key list' prints it, and sharees with commas. NULL: unknown. */
const char *key_value(const struct key_record *key, unsigned fact);
/* Those of these facts that are known of both keys, and differ. */
uint64_t key_differences(const struct key_record *a, const struct key_record *b, uint64_t facts);
/*
 * Returns the attributes in which a copy has more protection against export, change, or deletion
 * than the original. Applications can still use such a copy. The result also includes operations
 * that 'localhsm check' advises turning off on a wrapping key.
 */
uint64_t key_stricter_facts(const struct key_record *original, const struct key_record *copy);
/* An order by these facts, in which unknown is a value of its own. */
int key_order(const struct key_record *a, const struct key_record *b, uint64_t facts);

static inline bool key_knows(const struct key_record *key, uint64_t facts)
{
	return (key->known & facts) == facts;
}

static inline bool key_flag(const struct key_record *key, enum key_attribute attribute)
{
	return (key->flags & FACT(attribute)) != 0;
}

/* Otherwise only an admin's list has the key, with its reference and its label. */
static inline bool key_is_described(const struct key_record *key)
{
	return key_knows(key, KIND_FACTS | FACT(FACT_OWNER));
}

/* Whether it is a key of a real cluster, and not one that was made or copied here. */
static inline bool key_is_from_lists(const struct key_record *key)
{
	return key->provenance == PROVENANCE_LISTED || key->provenance == PROVENANCE_UNRECORDED;
}

/* material.c */

/* What shows something of a key's real material. */
struct key_evidence {
	const char *digits; /* hexadecimal; NULL: nothing does */
	bool is_public;     /* a modulus or a point; otherwise a check value */
};
struct key_evidence key_evidence(const struct key_record *key);
/* Whether a listed check value tells anything. Zeros may stand for one that was not computed. */
bool key_has_check_value(const struct key_view *view);

enum key_match { MATCH_DIFFERENT, MATCH_UNKNOWN, MATCH_SAME };
/*
 * Whether two keys have the same class and material. Fingerprints decide between keys of an estate,
 * and a rehearsal's copy is the same as its original. In lists, an equal modulus or point proves
 * it. A check value has only 24 bits, so the name or the reference must be equal, too. Nothing
 * proves it of two listed generic secrets.
 *
 * For MATCH_UNKNOWN, *reason is a static sentence without full stop. reason may be NULL.
 */
enum key_match key_same_material(
    const struct key_record *a, const struct key_record *b, const char **reason);

/* index.c */

enum material_test {
	POSSIBLE_MATERIAL, /* not MATCH_DIFFERENT */
	ALIKE_MATERIAL,    /* that, and their evidence is equal */
	SAME_MATERIAL,     /* MATCH_SAME */
	EQUAL_FINGERPRINT, /* the same in the estate, also if a twin has made it up */
	ANY_MATERIAL,
};

/* These can stand among the facts of a round. */
#define BY_NAME FACT(KEY_FACTS)
#define BY_REFERENCE FACT(KEY_FACTS + 1)

/* What two keys must have in common. */
struct key_round {
	uint64_t facts; /* equal, or unknown of both */
	enum material_test material;
	unsigned purpose; /* for the tool's own use */
};

/* Keys among which to search, which it borrows. Zeros are an empty index for any search. */
struct key_index {
	struct key_round round;
	struct key_entry *entries;
	size_t count;
	unsigned groups; /* a bit for each that has entries */
};
/* Add all keys, then sort. */
void key_index_add(struct pool *pool, struct key_index *index, const struct key_record *key);
void key_index_sort(struct key_index *index);
/* A key of which key_same_material says match, which is not MATCH_DIFFERENT; or NULL. */
const struct key_record *key_index_find(const struct key_index *index, const struct key_record *key,
    enum key_match match, const char **reason);

/* pair.c */

struct key_slot {
	const struct key_record *key; /* NULL: it takes no part */
	struct key_slot *partner;
};

/* Keys and their copies, one to one. Among equals, those that come first in the arrays pair first.
 */
struct key_pairing {
	struct key_slot *originals, *copies;
	size_t n_originals, n_copies;
	/* Further conditions of the tool; either may be NULL. */
	bool (*offers)(void *context, const struct key_round *round, size_t copy);
	bool (*accepts)(void *context, const struct key_round *round, size_t original, size_t copy);
	void *context;
};
/* A slot for each key of an array. NULL if the pool has failed. */
struct key_slot *key_slots(struct pool *pool, const struct key_record *keys, size_t count);
void key_pair(struct key_slot *original, struct key_slot *copy);
/* Each round pairs what the earlier ones have left. If memory runs out, the pool fails. */
void key_pair_rounds(
    struct pool *pool, struct key_pairing *pairing, const struct key_round *rounds, size_t count);

#endif
