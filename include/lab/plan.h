/*
 * The plan of a migration: for each key and user of a cluster the route to a destination, or the
 * reason why there is none. The planner needs no login and writes nothing. It has no rules of its
 * own about HSMs, backups or KMS, but asks the code that enforces them.
 */
#ifndef LOCALHSM_LAB_PLAN_H
#define LOCALHSM_LAB_PLAN_H

#include "base/attributes.h"
#include "base/pool.h"
#include "base/reply-node.h"
#include "lab/check.h"
#include "lab/document.h"
#include "lab/key.h"
#include "localhsm/estate.h"
#include "localhsm/key.h"
#include "localhsm/quorum.h"
#include "localhsm/user.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* The runbook's tag of a new cluster, and the beginning of its transport keys' labels. */
#define RUNBOOK_MARK "localhsm-migrate"
/* The id of a transport key has at least so many. */
#define TRANSPORT_ID_BYTES 16

static inline bool plan_has_transport_label(const struct key_record *key)
{
	static const char prefix[] = RUNBOOK_MARK "-";

	return key_knows(key, FACT(ATTR_LABEL) | FACT(FACT_OWNER)) &&
	       strncmp(key->label, prefix, sizeof(prefix) - 1) == 0 &&
	       strcmp(key->label + sizeof(prefix) - 1, key->owner) == 0;
}

static inline bool plan_is_transport_key(const struct key_record *key)
{
	const char *id = key_value(key, ATTR_ID);

	return plan_has_transport_label(key) && id &&
	       strlen(id) >= strlen("0x") + (size_t)2 * TRANSPORT_ID_BYTES;
}

struct bytes;
struct config;
struct error;
struct file_draft;
struct json_writer;
struct lists;
struct lists_note;

enum route {
	ROUTE_IN_PLACE,
	ROUTE_RESTORE,
	ROUTE_REPLICATE,
	ROUTE_WRAP,
	ROUTE_TRUSTED_WRAP,
	ROUTE_PEM,
	ROUTE_KMS,
	ROUTE_CREATE, /* of users only */
	ROUTE_EXISTS, /* of users only */
	/* These do not arrive. */
	ROUTE_ROTATE,
	ROUTE_STAYS,
	ROUTE_UNDECIDED, /* until the user repairs or chooses something */
	ROUTES
};
const char *route_name(enum route route); /* "trusted-wrap" */
bool route_moves(enum route route);

/* Why a migration can be complete without a key or a user. */
enum waiver {
	WAIVER_NONE,
	WAIVER_FILTER,
	WAIVER_USER,  /* --leave-key or --leave-user, and verify's --allow-new-keys */
	WAIVER_FINAL, /* it cannot go there */
	WAIVERS
};
const char *waiver_name(enum waiver waiver); /* "filter"; NULL for none */

enum destination_kind {
	DESTINATION_CLONE,   /* these two exist */
	DESTINATION_CLUSTER, /* no clone of the source */
	DESTINATION_NEW_CLONE,
	DESTINATION_NEW_CLUSTER,
	DESTINATION_IN_PLACE,
	DESTINATION_KMS,
};
#define DESTINATION_KINDS (DESTINATION_KMS + 1)
const char *destination_kind_name(enum destination_kind kind); /* "new-clone" */

struct plan_request {
	const char *source_id;
	const char *destination_id; /* NULL: a new cluster, or KMS */
	const char *region;         /* of these two. NULL: the source's, and it may be in place */
	const struct key_filter *filter;
	const char *const *filter_words; /* the filter as the user typed it */
	size_t n_filter_words;
	const char *const *left_users, *const *left_keys; /* names; references or labels */
	size_t n_left_users, n_left_keys;
	const struct config *config; /* of the client host; may be NULL */
	const struct lists *lists; /* if the estate was made of them only for this plan; or NULL */

	/* A new cluster */
	enum hsm_type type;
	enum cluster_mode mode;
	bool has_mode;     /* otherwise the source's */
	bool is_unrelated; /* also if it could be a clone */

	bool to_kms;
	const char *key_usage; /* for keys that could have several; or NULL */
	enum hash_function hmac_hash;
	bool has_hmac_hash; /* otherwise it is presumed */
};

/* A route with its reason, which many keys may share. */
struct plan_decision {
	enum route route;
	const char *reason; /* sentences */
	const char *guess;  /* on which it rests, from guess_text; or NULL */
	size_t n_keys;
	bool is_exclusion; /* True if the user excluded these keys with --leave-key. */
};

/* What the migration does with a key of the source. */
enum key_outcome {
	OUTCOME_MIGRATED,
	OUTCOME_IMPOSSIBLE,
	OUTCOME_EXCLUDED,
	OUTCOME_UNDECIDED,
	OUTCOME_UNKNOWN, /* The inventory has too little data about the key. */
	OUTCOMES
};

struct plan_user {
	char name[USERNAME_MAX + 1];
	enum user_role role;
	bool mfa, quorum; /* what the user is registered for */
	size_t decision;  /* index */
	/* What the migration needs of the user. */
	bool logs_in, approves, needs_password;
	bool is_waived, is_locked;
	bool is_unlisted; /* so the plan may lack keys of the user */
};

#define PLAN_TAKEN_MAX 10

struct plan_key {
	const struct key_record *record;
	uint64_t copy;          /* the reference that it has on the other side; or 0 */
	uint64_t possible_copy; /* the same, if the lists cannot tell whether it is this key */
	enum waiver waiver;     /* by the filter or by the user */

	/* Of keys that the filter selects: */
	size_t decision;                  /* index */
	unsigned approvals;               /* that its route takes */
	bool needs_label;                 /* it has none, and its route cannot make a key without */
	bool has_inexact_label;           /* lists cannot show its bytes */
	bool shares_label, shares_id;     /* with another key that will be on the destination */
	const char *kms_spec, *kms_usage; /* of its KMS key; or NULL */
	uint64_t private_key;             /* with which a public key goes to KMS; or 0 */
	/* Keys that only the destination has, and that a user sees under the same label. */
	uint64_t *label_taken_by;
	size_t n_label_taken_by; /* up to PLAN_TAKEN_MAX */
};

struct plan_keys {
	struct plan_key *rows;
	size_t count;
};

/* The topics of a plan's notes. */
enum note_kind {
	NOTE_METHOD,
	NOTE_DESTINATION,
	NOTE_FIRST,   /* what the user must do before */
	NOTE_REMAINS, /* what check finds, also after the migration */
	NOTE_SPLIT,   /* another way that leaves fewer keys behind */
	NOTE_PRESENT,
	NOTE_PASSWORDS,
	NOTE_WAIVED,
	NOTE_LOST,
	NOTE_DOWNTIME,
	NOTE_WAY_BACK,
	NOTE_PRESUMED,
	NOTE_UNKNOWN, /* because the lists of a twin do not show it */
	NOTE_GUESS,
	NOTE_UNCHECKED,
	NOTE_CUT_OVER, /* what the user must do afterwards */
	NOTE_KINDS
};
struct plan_note {
	enum note_kind kind;
	const char
	    *text; /* Complete sentences. They can contain names and labels, so escape them. */
};

/* The findings of one rule of check, and of one severity, that the route keeps. */
struct plan_finding {
	const char *rule, *title;
	enum severity severity;
	bool is_of_destination; /* otherwise they come from the source */
	size_t count;
	const char *subjects; /* the first few users or keys, or their number; "" for a cluster */
	const char *details;  /* sentences, each after a blank */
	unsigned ended_by;    /* a bit for each enum destination_kind */
	const char *way_out;  /* How to avoid the finding with other options, or "". */
};

/* A member of the source's description by DescribeClusters. */
struct plan_member {
	const char *name; /* "NetworkType" */
	enum member_fate { MEMBER_CARRIED, MEMBER_LOST, MEMBER_UNKNOWN } fate;
	const char
	    *what; /* Describes the change or the unknown setting. NULL if it is carried over. */
};

struct plan_place {
	char cluster_id[RESOURCE_ID_MAX + 1]; /* "": it does not exist yet, or is KMS */
	char region[REGION_MAX + 1];
	enum hsm_type type;
	enum cluster_mode mode;
	bool is_dual_stack;
	bool knows_network_type; /* otherwise the run gives a new cluster the source's */
	size_t n_hsms;
	unsigned quorum[QUORUM_VALUES]; /* of the services of an existing cluster */
	bool is_twin;
	int64_t listed_at; /* when its lists were saved; 0: unknown */
	unsigned presumed; /* enum shown_fact: what the plan uses, and the lists do not show */
	char certificate_sha256[65]; /* in hex, of the real cluster's; "": unknown */
};

#define PLAN_SUBNETS_MAX 3

struct plan {
	struct pool pool;
	int64_t date;
	struct plan_place source, destination;
	enum destination_kind kind;
	/* Where a rehearsal can make the new cluster. */
	char subnets[PLAN_SUBNETS_MAX][32];
	size_t n_subnets;
	/* What a new cluster takes over from the source. */
	unsigned retention_days; /* 0: unknown */
	struct tag *tags;
	size_t n_tags;
	char extra_hsm_zone[32]; /* of the HSM that the source gets, to cause a backup; or "" */

	size_t gaps;       /* of the twins that it is about; 0: the plan is complete */
	size_t total_keys; /* of the source, selected or not */
	size_t by_route[ROUTES], n_moving, n_waived;
	size_t by_outcome[OUTCOMES], n_source_only; /* These count every key of the source. */
	size_t n_labels_taken;
	bool needs_repair; /* it is in place, and the HSMs disagree */

	struct plan_key *keys; /* those that the filter selects, by reference */
	size_t n_keys;
	struct plan_user *users; /* by name */
	size_t n_users;
	struct plan_keys other_keys; /* of the source */
	/* What only an existing destination has. The users have names and roles only. */
	struct plan_keys destination_keys;
	struct plan_user *destination_users;
	size_t n_destination_users;
	struct plan_decision *decisions;
	size_t n_decisions;
	struct plan_note *notes;
	size_t n_notes;
	struct plan_finding *findings; /* those of the source first, and of each the worst first */
	size_t n_findings;
	struct plan_member *members;
	size_t n_members;
	const char *filter;   /* as the user typed it, or "" */
	const char *headline; /* "3 of 4 keys can be migrated" */
	const char *risks;   /* Sentences about what remains to be done or is left behind, or "". */
	const char *summary; /* The headline and the risks together. */
	/* What the lists of the request lack or presume. They own the texts. */
	bool is_from_lists;
	struct lists_note *differences;
	size_t n_differences;
};
void plan_done(struct plan *plan);
bool plan_makes_cluster(const struct plan *plan);
bool plan_has_cluster(const struct plan *plan); /* as its destination, beside the source */
bool plan_changes_region(const struct plan *plan);
/* Whether it is complete, needs no repair first, and moves every selected key that is not waived.
 */
bool plan_moves_all(const struct plan *plan);
/* It has gaps, needs a repair, or its filter selects nothing, perhaps because of a typo. */
bool plan_is_doubtful(const struct plan *plan);
bool plan_passes(const struct plan *plan); /* all keys move, without a doubt */

/*
 * Plans from one consistent state of the estate. The caller calls plan_done, also on failure.
 * ERR_PLAN for a destination that cannot be made, and for a waiver that names nothing; ERR_LAB for
 * an unknown region, and for a cluster that does not exist, is not ACTIVE or has no HSM.
 */
MUST_CHECK int plan_make(struct estate *estate, const struct plan_request *request,
    struct plan *plan, struct error *err);

/* Appends the JSON of a plan, without an envelope. ERR_FILE_WRITE, ERR_MEMORY. */
MUST_CHECK int plan_write_file(
    const struct plan *plan, struct file_draft *draft, struct error *err);
/* True if this is migrate.sh, a runbook module, or an earlier collect, as a release wrote it. */
bool plan_is_unedited_script(const struct bytes *script);

/* Writes the members that plan_reply declares into an open object. */
extern const struct reply_node plan_reply;
void plan_write_json(struct json_writer *out, const struct plan *plan);
/* These append to out, and mark it as failed if memory runs out. */
void plan_write_page(struct bytes *out, const struct plan *plan, struct page_medium medium);
/* A row for each key and user. For a terminal, control characters are shown as escapes. */
void plan_write_csv(struct bytes *out, const struct plan *plan, bool for_terminal);

#endif
