/*
 * The state of one verification, and the steps that fill it in. verify.c calls the steps in order.
 *
 * All strings and arrays are in the verification's pool. If memory runs out, the steps continue
 * with partial data, and verify.c reports the error at the end.
 */
#ifndef LOCALHSM_LAB_VERIFY_PRIVATE_H
#define LOCALHSM_LAB_VERIFY_PRIVATE_H

#include "base/array.h"
#include "base/attributes.h"
#include "base/plural.h"
#include "base/pool.h"
#include "lab/plan.h"
#include "lab/inventory/inventory.h"
#include "lab/lists.h"
#include "lab/verify.h"
#include "localhsm/cluster-name.h"
#include "localhsm/key.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json;

#define FILE_SIZE_MAX ((size_t)512 << 20)
#define KMS_LIST "kms-keys.json"
#define KEY_STORE_STAYS                                                                            \
	"This key belongs to an AWS KMS custom key store, which can be migrated only to a clone."

/* A row of the results CSV. It names a key's copy, and says how migrate.sh verified it. */
struct claim {
	uint64_t reference;
	const char *new_reference, *result, *proof, *detail;
};

/* A search by label and class that matches more keys on the destination than on the source. */
struct label_clash {
	const char *user; /* The user who searches, or NULL if there is no clash. */
	size_t expected, actual;
	uint64_t other; /* The reference of one of the additional matches. */
};

struct planned_key {
	struct key_record facts;
	enum route route; /* ROUTES if the plan has no migration method for the key. */
	const char *reason, *new_label, *kms_spec, *kms_usage;
	uint64_t private_key;
	uint64_t earlier_copy; /* A copy that the plan found on the destination, or 0. */
	bool may_be_other;     /* The plan couldn't confirm that earlier_copy is a copy. */
	enum waiver waiver;
	bool is_unseen; /* The plan's inventory didn't show the key's attributes. */
	/* A key that is neither required nor waived is "open": the plan couldn't decide on it. */
	bool must_arrive, is_transport_key;
	struct label_clash clash;
	struct key_record wanted; /* The attributes that the copy should have. */
	const struct claim *claim;
	const struct key_record *on_source, *copy; /* From the inventory, or NULL. */
	struct kms_key *kms_key;
};

struct planned_user {
	char name[USERNAME_MAX + 1];
	const char *role;
	enum route route;
	bool mfa, quorum;
	bool is_waived;
	bool is_unlisted;   /* The plan's inventory was missing this user's keys. */
	bool may_be_locked; /* The user was locked, or the plan is too old to say. */
};

/* The source or the destination. */
struct verify_side {
	const char *name;
	const char *id, *region, *hsm_type, *mode; /* as planned; NULL: there is none */
	const char *certificate;                   /* its SHA-256 in the plan, or NULL */
	bool is_twin;                              /* the plan was made on a twin of it */
	int64_t listed_at;               /* when the plan's own lists were saved; 0: not known */
	const struct inventory *cluster; /* NULL if the inventory doesn't include it. */
	bool has_gaps;
	uint64_t quorum[QUORUM_VALUES]; /* of its services, in the plan; 0: not known */
	const struct key_record *keys;  /* sorted by reference */
	bool *is_paired;                /* True for each key that has a row. */
	size_t n_keys;
};

/* A key that the destination had before. */
struct foreign_key {
	struct key_record facts; /* first, for compare_references */
	bool may_be_copy;        /* The plan couldn't distinguish it from a source key. */
};

struct migration_plan {
	enum destination_kind kind;
	bool is_complete;
	bool has_attributes;      /* the first version of plans has only label, type and owner */
	int64_t saved_at;         /* of the file; 0: not known */
	uint64_t n_unnamed;       /* keys outside the filter, which the first version only counts */
	uint64_t hsms;            /* of the destination */
	struct planned_key *keys; /* sorted by reference */
	size_t n_keys;
	struct foreign_key *foreign_keys; /* sorted by reference */
	size_t n_foreign_keys;
	struct planned_user *users, *foreign_users; /* the second are only on the destination */
	size_t n_users, n_foreign_users;
};

struct kms_key {
	const char *arn; /* first, for compare_texts */
	const char *description, *state, *spec, *usage;
	bool expires, is_paired;
	struct key_record facts; /* the public key; reference is that of the source's key, or 0 */
};

/* The outcome */

enum result { RESULT_MISSING, RESULT_DIFFERS, RESULT_UNPROVED, RESULT_EXTRA, RESULT_SAME, RESULTS };

/* The final state of a key or user of the source. JSON output calls it "end". */
enum end {
	END_GAP,        /* Data that the inputs should have is missing. */
	END_FAILED,     /* The inputs show a problem. */
	END_MET,        /* The inventory verifies it. */
	END_MET_BY_RUN, /* Attributes match, and migrate.sh or the plan compared the material. */
	END_LIMIT,      /* Attributes match, and no inventory can show the material. */
	END_WAIVED,
	END_NONE, /* The row is not about a key or user of the source. */
	ENDS
};

/* How the summary counts a key of the source. */
enum key_category {
	COUNTED_AS_VERIFIED,
	COUNTED_AS_NOT_VERIFIED, /* The key was migrated, but nothing shows that it is the same key.
				  */
	COUNTED_AS_EXCLUDED,
	COUNTED_AS_UNMOVABLE,
	COUNTED_AS_FAILED,
	COUNTED_AS_UNKNOWN, /* The inventory doesn't show whether the key was migrated. */
	KEY_CATEGORIES
};

struct mismatch {
	const char *name, *expected, *actual;
	bool is_on_source;
};

/* The result for one key or user. */
struct row {
	const char *name; /* label or username */
	const char *old_reference, *new_reference, *owner, *role, *route;
	enum result result;
	enum end end;
	enum waiver waiver;
	bool is_planned;
	bool is_deleted; /* The source no longer has the key. */
	/* For a key that the plan doesn't migrate: whether the destination has it anyway. */
	bool has_other_copy, is_other_copy_verified;
	bool is_only_on_source; /* Set by verify_settle_key. */
	bool has_finding;       /* A finding already reports this row's problem. */
	const char *proof;
	const char *detail; /* An explanation, or NULL. It can contain users' text. */
	const char *reason; /* Why the plan couldn't decide on the key, or NULL. */
	const struct claim *claim;
	struct mismatch *differences;
	size_t n_differences;
};

struct rows {
	struct row *at;
	size_t count;
};

static inline bool row_fails(const struct row *row)
{
	return row->end == END_GAP || row->end == END_FAILED;
}

enum topic {
	TOPIC_LISTS,
	TOPIC_CLUSTER,
	TOPIC_TRANSPORT_KEY,
	TOPIC_NEW_KEYS,
	TOPIC_USERS,
	TOPIC_QUORUM,
	TOPIC_MTLS,
	TOPIC_PLAN,
	TOPIC_RESULTS,
	TOPICS
};

struct verify_finding {
	enum topic topic;
	bool fails;
	const char *text;  /* It can contain usernames. */
	const char *quote; /* The underlying error message, or NULL. */
};

struct input_file {
	const char *path, *sha256; /* path NULL: there is none */
	int64_t date;              /* 0: not known */
};

struct verification {
	struct verify_request request;
	struct cluster_choice named; /* holds request.destination_id, if that was a name */
	struct input_file plan_file, lists, results;
	int64_t oldest_file; /* of the lists */
	struct migration_plan plan;
	struct lists listed;
	struct verify_side source, destination; /* in place, only the destination has lists */
	struct claim *claims;                   /* sorted by reference */
	size_t n_claims;
	struct kms_key *kms_keys;
	size_t n_kms_keys, n_unreadable_kms_keys;
	bool has_kms_list;
	bool is_rehearsal;   /* The inventory comes from a twin of the planned source. */
	bool knows_material; /* The plan's key material applies to this inventory. */

	struct rows keys, left, users;
	size_t key_ends[ENDS], user_ends[ENDS];
	size_t key_outcomes[KEY_CATEGORIES], keys_only_on_source;
	size_t open_keys, new_keys, stricter_keys;
	bool is_on_one_hsm; /* The destination has one HSM, although the source had more. */
	struct verify_finding *findings;
	size_t n_findings;
	const char **unchecked;
	size_t n_unchecked;
	const char *headline, *outcome, *summary; /* the summary is both */

	struct pool pool;
};

/* store.c */

const char *verify_reference(struct verification *verification, uint64_t reference);
const char *verify_sha256(struct verification *verification, const struct bytes *data);

/* A finding that makes the migration incomplete, and one that does not. */
void verify_fail(struct verification *verification, enum topic topic, const char *format, ...)
    PRINTF_LIKE(3, 4);
void verify_warn(struct verification *verification, enum topic topic, const char *format, ...)
    PRINTF_LIKE(3, 4);
void verify_add_finding(struct verification *verification, const struct verify_finding *finding);
void verify_unchecked(struct verification *verification, const char *sentence);
void verify_add_detail(struct verification *verification, struct row *row, const char *sentence);
void verify_add_difference(
    struct verification *verification, struct row *row, const struct mismatch *difference);
void verify_add_row(struct verification *verification, struct rows *rows, const struct row *row);
/* Each key and user of the source must be passed to one of these exactly once. */
void verify_settle_key(struct verification *verification, struct row *row, enum end end);
void verify_settle_user(struct verification *verification, struct row *row, enum end end);

/* record.c */

/* A key of the plan, while it is read. */
struct key_draft {
	struct key_view view;
	uint64_t known;
};
/* Takes a member of "attributes" of `key list`. False: the value is not of that attribute. */
MUST_CHECK bool draft_take_attribute(struct key_draft *draft, const struct json *member);
/* Frees what the draft has. */
void draft_finish(struct pool *pool, struct key_draft *draft, struct key_record *key);
/* False: spki is no public key. */
bool record_from_public_key(struct pool *pool, const struct bytes *spki, struct key_record *key);
/* Sets the proof of the row, and its result unless there are differences. */
void verify_prove(struct verification *verification, struct row *row,
    const struct key_record *original, const struct key_record *copy);
bool is_of_kms_user(const struct key_record *key);

/* For arrays whose items begin with a reference. */
#define FIND_REFERENCE(items, count, reference)                                                    \
	array_find(&(const uint64_t){reference}, items, count, sizeof(*(items)), compare_references)
/* "0x" and hexadecimal digits. Returns the rest of text, or NULL. */
const char *read_reference(const char *text, uint64_t *reference);
/* True for a string that needs no quoting in a message, such as an ID or a Region. */
bool is_plain_word(const char *text);

/* The steps, in their order */

MUST_CHECK int verify_read_plan(struct verification *verification, struct error *err);
MUST_CHECK int verify_read_lists(struct verification *verification, struct error *err);
/* clusters.c: finds the source in the lists, and whether it is the planned one. */
void verify_find_source(struct verification *verification);
/* results.c: the CSV, and the id that the run has saved of a new cluster. */
MUST_CHECK int verify_read_results(
    struct verification *verification, const char **new_cluster, struct error *err);
MUST_CHECK int verify_find_destination(
    struct verification *verification, const char *new_cluster, struct error *err);
void verify_check_lists(struct verification *verification);
void verify_check_keys(struct verification *verification);
void verify_check_users(struct verification *verification);
void verify_check_quorums(struct verification *verification);
void verify_check_mtls(struct verification *verification);
void verify_summarize(struct verification *verification);

/* users.c. Returns NULL if the cluster has no such user, or if its users are unknown. */
const struct inventory_user *verify_listed_user(const struct verify_side *side, const char *name);

/* quorum.c. Adds a difference to the row if too few users can approve operations with the copy. */
void verify_check_approvers(
    struct verification *verification, const struct key_record *copy, struct row *row);

/* plan.c. NULL if the source had no such user. */
struct planned_user *verify_find_user(const struct migration_plan *plan, const char *name);

/* labels.c, after the pairing */
void verify_find_label_clashes(struct verification *verification);

/* unplanned.c: the rows of the keys that the plan lacks, on both sides. */
void verify_add_unplanned_keys(struct verification *verification);

/* lists.c */

/* NULL unless there are lists of its users or keys. */
const struct listed_cluster *verify_find_lists(
    const struct verification *verification, const char *id);
/* Reads the cluster of a side, if there are such lists. */
void verify_load_side(struct verification *verification, struct verify_side *side);
/* True if the inventory has all keys of this owner, or of every user if owner is NULL. */
bool verify_would_show(const struct verify_side *side, const char *owner);

/* pair.c */

/* Finds the copy of each key of the plan on a cluster. */
void verify_pair_keys(struct verification *verification);
bool verify_keeps_reference(const struct migration_plan *plan, const struct planned_key *key);
/* Whether the destination had the key when the plan was made. */
bool verify_was_there(const struct verification *verification, const struct key_record *key);

/* kms.c */
void verify_take_kms_keys(struct verification *verification, const struct json *list);
void verify_pair_kms_keys(struct verification *verification);
/* Fills the result of a key that must arrive. */
void verify_judge_kms_key(
    struct verification *verification, const struct planned_key *key, struct row *row);
void verify_add_extra_kms_keys(struct verification *verification);

/* keys.c */

/* Records a key that was excluded or can't be migrated. */
void verify_waive_key(struct verification *verification, struct row *row, enum waiver waiver);
/* If kmsuser owns the key, explains why the inventory shows so little about it. */
void verify_explain_owner(struct verification *verification, struct row *row);
/* Compares the attributes in the mask "which", and adds each difference to the row. */
void verify_add_differences(struct verification *verification, struct row *row, uint64_t which,
    const struct key_record *expected, const struct key_record *actual);

/*
 * Compares a copy with the expected attributes, and checks that the copy is usable. A stricter
 * attribute is not a difference, and is only noted.
 */
void verify_compare_copy(struct verification *verification, struct row *row,
    const struct key_record *expected, const struct key_record *copy);

/* page.c: the sentences about a key or a user, in plain text. */
void verify_append_outcome(const struct row *row, struct bytes *out);
/* page.c: the row's result in a few words, such as "Not verified". */
const char *verify_result_label(const struct row *row);

/* json.c */
const char *verify_topic_name(enum topic topic);

/* True if the inventory has the cluster, and all of these enum shown_fact values for it. */
static inline bool verify_shows(const struct verify_side *side, unsigned facts)
{
	return side->cluster && inventory_shows(side->cluster, facts);
}

static inline bool is_clone(const struct migration_plan *plan)
{
	return plan->kind == DESTINATION_CLONE || plan->kind == DESTINATION_NEW_CLONE;
}

static inline bool is_in_place(const struct migration_plan *plan)
{
	return plan->kind == DESTINATION_IN_PLACE;
}

static inline const char *or_empty(const char *text)
{
	return text ? text : "";
}

/* Whether a key or a user arrives whole, and a key keeps its reference. */
static inline bool route_copies(enum route route)
{
	return route == ROUTE_IN_PLACE || route == ROUTE_RESTORE || route == ROUTE_REPLICATE;
}

#endif
