/* What the files that compare two clusters share. */
#ifndef LOCALHSM_COMPARE_PRIVATE_H
#define LOCALHSM_COMPARE_PRIVATE_H

#include "base/attributes.h"
#include "base/error.h"
#include "lab/compare.h"
#include "lab/inventory/inventory.h"
#include "localhsm/quorum.h"
#include "partition/partition.h"

#include <stdbool.h>
#include <stddef.h>

struct store;

enum side { SIDE_SOURCE, SIDE_DESTINATION, SIDES };

/* Where somebody can own keys and have them shared when the commands about users have been run. */
struct key_holder {
	const char *name;
	bool is_ready[SIDES];
};

/* One key, which one side may not have. */
struct merged_pair {
	struct compare *compare;
	const struct merged_key *merged[SIDES];
};

struct key_pairs {
	struct merged_pair *items;
	size_t count;
};

struct compared_cluster {
	struct inventory cluster; /* its keys are read only when they are needed */
	struct key_index index;   /* of those keys */
	bool takes_one_hsm;       /* clients use keys that are on one HSM only */
	/* What the commands that have been found bring. */
	struct key_counts new_keys;
	size_t new_users;
};

struct compare {
	struct pool pool;    /* for what the comparison does not keep */
	struct store *store; /* that has the destination */
	struct compared_cluster sides[SIDES];
	bool clones;
	bool is_apart;       /* the source is in another estate: nothing can be replicated */
	bool has_other_keys; /* the source is that of a twin: all key material is different */
	bool by_material;    /* keys are paired by their material, and not by their references */
	bool by_lists;       /* a side is a twin, and stands for its real cluster */
	bool has_passwords;  /* password records are compared */

	struct twin_facts facts[SIDES]; /* of their estates */
	struct key_pairs pairs;

	/* What the users of the source have come to, once they are compared. */
	struct key_holder *holders; /* by name */
	size_t n_holders;
	unsigned approvers; /* admins whom the destination then has registered */
	bool has_more;      /* some take another round */

	/* Keys that the destination lacks, and takes if there is room; and users whom it lacks. */
	struct key_counts missing_keys; /* counted only if a key may be exchanged */
	size_t missing_users;
	/* Owners of keys that stay in the destination although the source has no such key of
	 * theirs. */
	const char **keepers;
	size_t n_keepers;

	bool deletes_last_copies;
	struct comparison *found;
};

/* Copies the texts. It takes away a command that the clusters would refuse. */
void compare_add(struct compare *compare, const struct difference *difference);

/* twins.c. Unless by_lists is set, these find no doubt. */

/* Sets by_lists, and reads what that needs. */
MUST_CHECK int compare_open_twins(struct compare *compare, struct error *err);
/* Adds what is not known of the clusters as a whole. */
void compare_tell_gaps(struct compare *compare);
/* Whether the side may have users and keys that its twin lacks. */
bool compare_has_gaps(const struct compare *compare, enum side side);
/* True if the setting is known on both sides, or if one side inherited the other's assumption. */
bool compare_knows(const struct compare *compare, enum shown_fact setting);
/* One is a twin, and the other a clone that was made of it here: they presume the same. */
bool compare_has_rehearsed_clone(const struct compare *compare);
/* Why the command would rest on a presumption about the clusters; or NULL. */
const char *compare_doubt_fix(const struct compare *compare, enum fix fix);
/* Why what the side has of a user, or that it has no such user, is no fact; or NULL. */
const char *compare_doubt_user(const struct compare *compare, enum side side, const char *name);

/* twin-keys.c, for by_lists */

/* What is known of two keys that are paired. */
struct key_doubt {
	enum key_match match;
	const char *reason;       /* why no command may change the key; or NULL */
	uint64_t presumed[SIDES]; /* 1 << ATTR_x */
	bool lacks_quorum_values[SIDES];
	bool is_partial; /* an attribute or quorum value of either is presumed */
	const struct key_record *real[SIDES]; /* with the real check value, modulus and point */
};
/* Whether the keys differ, and both sides have the real value of this attribute of material. */
bool compare_shows_material(const struct key_doubt *doubt, enum key_attribute attribute);
/* keys has the pair's two keys. */
struct key_doubt compare_doubt_keys(
    const struct merged_pair *pair, const struct key_object *const keys[SIDES]);
/* Adds a DIFFERENCE_UNKNOWN for each doubt. */
void compare_tell_doubt(
    const struct merged_pair *pair, const struct key_doubt *doubt, const char *label);
/* Of a key that one side has: why the other may have it all the same; false if it does not. */
bool compare_doubt_absence(const struct merged_pair *pair, struct error *reason);
/* Fills refusal if the destination's key may be one of the source, or is partly presumed. */
void compare_doubt_deletion(
    const struct compare *compare, const struct key_record *key, struct error *refusal);

/* mtls.c: compares the trust anchors by certificate, and the mutual TLS enforcement level. */
MUST_CHECK int compare_mtls(struct compare *compare, struct error *err);

/* users.c */
void compare_count_missing_users(struct compare *compare);

/* One user, of whom one side may have nothing. */
struct user_pair {
	struct compare *compare;
	const struct merged_user *merged[SIDES];
	const char *name;
	/* Whether user replicate takes it from a side, if the other has no such user. */
	bool is_copyable[SIDES];
};
/* Every HSM has it, and has the same. */
bool user_pair_is_full(const struct user_pair *pair, enum side side);
bool user_pair_is_missing(const struct user_pair *pair, enum side side); /* on some HSM */
/* Same password record; of those who are registered, same key. */
bool user_pair_has_same_password(const struct user_pair *pair);
bool user_pair_has_same_key(const struct user_pair *pair);

/* step.c: the one command about a user that is next. */
struct user_step {
	enum fix fix;
	enum side changed;
	enum user_role role;
	unsigned fixes; /* the kinds of difference that it is for: 1 << kind */
	bool has_more;  /* when it has been run, or others have, the next comparison has another */
	const char *reason;   /* why there is none, where the kind of difference does not say it */
	struct error refusal; /* what reason may point to */
};
MUST_CHECK int compare_find_step(struct user_pair *pair, struct user_step *step, struct error *err);

/*
 * The users of the source; or (extra) those that the destination alone has, who come last: what
 * they own must go before they can.
 */
MUST_CHECK int compare_users(struct compare *compare, bool extra, struct error *err);
/* Behind compare_users: whether keys can be given to name. */
bool compare_is_ready(const struct compare *compare, enum side side, const char *name);

/* keys.c: pairs the keys. */
MUST_CHECK int compare_open_keys(struct compare *compare, struct error *err);
MUST_CHECK int compare_keys(struct compare *compare, struct error *err);

/*
 * material.c: pairs keys of equal material and class one to one. pairs is empty, and has room for
 * the keys of both sides. The source's keys come first, then those that only the destination has.
 */
MUST_CHECK int compare_pair_by_material(
    struct compare *compare, struct key_pairs *pairs, struct error *err);
/* Of a key of the destination: its record, and a key of the source that is the same, or NULL. */
MUST_CHECK int compare_find_in_source(struct compare *compare, const struct key_object *key,
    struct key_record *record, const struct key_record **found, struct error *err);
/* Opens every key of a side, unless that has been done. */
MUST_CHECK int compare_read_keys(struct compare *compare, enum side side, struct error *err);
/* The same, with their index. */
MUST_CHECK int compare_index_keys(struct compare *compare, enum side side, struct error *err);
/* Of a key of a pair, after either. */
const struct key_record *compare_record_of(const struct merged_pair *pair, enum side side);

/* key-pair.c */
MUST_CHECK int compare_merged_pair(const struct merged_pair *pair, struct error *err);
/* Notes a key that the destination lacks, and would take if it had room for it. */
MUST_CHECK int compare_count_missing(const struct merged_pair *pair, struct error *err);

/*
 * ask.c: whether commands about keys would work, by the rules of the HSMs
 * themselves. These return an error only where they cannot tell; refusal->code is ERR_OK for a
 * command that works.
 */

/* key replicate: every HSM of a side takes the key, when what stands under its reference is gone.
 */
MUST_CHECK int compare_ask_copy(struct compare *compare, enum side to, const struct key_object *key,
    bool is_free, struct error *refusal, struct error *err);
/* The words for a refusal. */
const char *compare_reason(const struct error *refusal);

/* key.c: the two keys of a pair, as one HSM of each side has them. */
struct key_exchange {
	struct error refusal; /* to delete the destination's, and to replicate the source's again */
	bool is_due;          /* whatever they differ in */
	bool is_held;         /* nothing is offered but that */
	struct key_doubt doubt;
};
/* *is_gone: whether key delete is offered, to replicate the source's next. */
MUST_CHECK int compare_key_objects(struct compare *compare, const struct partition *destination,
    const struct key_object *a, const struct key_object *b, const struct key_exchange *exchange,
    bool *is_gone, struct error *err);

#endif
