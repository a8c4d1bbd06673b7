/* What the files of the planner share. */
#ifndef LOCALHSM_LAB_PLAN_PRIVATE_H
#define LOCALHSM_LAB_PLAN_PRIVATE_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/plural.h"
#include "lab/check.h"
#include "lab/inventory/inventory.h"
#include "lab/plan.h"
#include "lab/plan/words.h"

#include <stdbool.h>
#include <stddef.h>

#define NAME_LIST_MAX 12

/* Collects the first few names for a sentence, and counts the rest. */
struct name_list {
	char names[640]; /* The distinct names, each followed by a NUL. */
	size_t len, stored;
	size_t named, count; /* Calls that added a name that is stored, and all calls. */
};
#define NAME_LIST_INIT                                                                             \
	{                                                                                          \
		.count = 0                                                                         \
	}

/* A cluster as it is now. One that is yet to be made has a single, empty HSM without a row. */
struct plan_side {
	struct inventory cluster;
	struct check_report checks;
	struct check_report listed_checks; /* of the request's lists, which show more than a twin */
	bool has_no_admin;
	struct partition new_hsm;
	struct name_list key_stores; /* that are bound to it */
};

/* How many of the moving keys the verdict has to mention. */
struct plan_tally {
	size_t needs_trust, trusted, templates, trusted_templates;
	size_t remade, unlabelled; /* by wrapping or PEM */
	size_t symmetric, decrypting, narrowed, presumed_hash, presumed_usage; /* in KMS */
	size_t left_by_split;    /* Selected keys that even a clone would leave behind. */
	size_t refused_by_clone; /* Keys of the source that prevent a clone. */
	size_t unremovable;      /* Those among them that can't be copied, or can't be deleted. */
	size_t tags_left, present;
	size_t with_quorum, ed25519; /* on any route */
};

struct planner {
	struct estate *estate; /* in the region of a new destination */
	const struct plan_request *request;
	struct plan *plan;
	struct plan_side source, destination;
	struct twin_facts facts;
	/* Why no client can move a key now; "" if it can. */
	char obstacle[ERROR_TEXT_MAX];
	/* Of a new cluster: */
	struct estate_quotas quotas, source_quotas; /* of the two regions */
	struct error in_place_refusal;
	bool could_be_in_place; /* by type, mode and region */
	bool rests_on_des3;     /* the verdict does, on GUESS_DES3_IN_FIPS */

	bool *is_needed; /* for each user: a moving key names it */
	bool *is_left;   /* for each key of the source: --leave-key names it */
	int64_t new_users;
	struct key_counts arrivals; /* keys that the destination will have more */
	struct key_pairing copies;  /* of the keys of both sides, in their order */
	struct plan_key **halves;   /* for KMS: of the source's pairs */
	size_t n_halves;
	signed char imports[KEY_TYPES]; /* whether PEM files can bring the type; 0: not asked yet */
	struct plan_tally tally;
	struct pool scratch; /* for what the plan does not keep */
};

/* names.c */

/* True if the name is short and consists of letters, digits, '_', '-', and '.'. */
bool name_is_plain(const char *name);
void name_list_add(struct name_list *list, const char *name);
/* Adds the label in quotes. Adds fallback instead if the label is NULL or unfit for a sentence. */
void name_list_add_label(struct name_list *list, const char *label, const char *fallback);
void name_list_add_key(struct name_list *list, const struct plan_key *key);
void name_list_add_key_and_reference(struct name_list *list, const struct plan_key *key);
/* Returns text such as "alice, bob, and 7 more", which belongs to the plan. */
const char *name_list_text(struct planner *planner, const struct name_list *list);

/* summary.c */

void plan_count_outcomes(struct plan *plan);
void plan_write_summary(struct plan *plan);

/* plan.c */

/* The index of the decision, which is added if it is new. */
size_t plan_decide(struct planner *planner, enum route route, const char *guess, const char *format,
    ...) PRINTF_LIKE(4, 5);
/* Gives the key the same route, with one more sentence as its reason. */
void plan_add_reason(struct planner *planner, struct plan_key *key, const char *sentence);
void plan_note(struct planner *planner, enum note_kind kind, const char *format, ...)
    PRINTF_LIKE(3, 4);
/* Of a rule's answer: 0 for a refusal, which stays in refusal; otherwise rc, with err filled. */
MUST_CHECK int plan_fault(int rc, const struct error *refusal, struct error *err);
bool plan_is_unrelated(const struct plan *plan); /* its destination is a cluster, and no clone */

/* side.c */

/* Before the planner's transaction: what takes transactions of its own. */
MUST_CHECK int plan_locate(struct planner *planner, struct error *err);
/* Reads both clusters, and chooses the kind of destination. */
MUST_CHECK int plan_open_sides(struct planner *planner, struct error *err);
void plan_side_done(struct plan_side *side);
/* An empty HSM that would be a clone of the source. */
struct partition plan_new_hsm(
    const struct planner *planner, enum hsm_type type, enum cluster_mode mode);

const char *plan_side_name(const struct planner *planner, const struct plan_side *side);

/* place.c */

void plan_take_place(struct plan_side *side, struct plan_place *place);
MUST_CHECK int plan_shape_new_cluster(struct planner *planner, struct error *err);
/* Once the kind of destination is known. */
void plan_find_presumed(struct planner *planner);
/* Also true if that is unknown, unless the cluster lacks the user that a key store needs. */
bool plan_may_have_key_store(const struct plan_side *side);

/* users.c */

MUST_CHECK int plan_users(struct planner *planner, struct error *err);
/* After the keys: with a filter, users whom no moving key needs stay. */
void plan_drop_unneeded_users(struct planner *planner);
/* NULL if the side has no such user. The plan has the source's users in the same order. */
const struct merged_user *plan_find_user(const struct plan_side *side, const char *name);
bool plan_user_is_consistent(const struct plan_side *side, const struct merged_user *user);
enum route plan_user_route(const struct plan *plan, const struct plan_user *user);
size_t plan_count_users(const struct plan *plan, enum route route);
typedef bool plan_user_test(const struct planner *planner, const struct plan_user *user);
/* Returns the names of the source's users who pass the test. */
struct name_list plan_name_users(const struct planner *planner, plan_user_test *test);
/* Whether an admin can log in. A cluster that is yet to be made will have one. */
bool plan_has_admin(const struct plan_side *side);

/* keys/keys.c */

MUST_CHECK int plan_keys(struct planner *planner, struct error *err);

/* From worst to best. A copy has the key's owner, label and material. */
enum copy_state { COPY_NONE, COPY_POSSIBLE, COPY_DIFFERENT, COPY_UNFINISHED, COPY_EQUAL };

/* A key of the source, while its route is chosen. */
struct candidate {
	struct planner *planner;
	size_t index;                 /* in the source's inventory */
	const struct key_object *key; /* its outline */
	struct plan_key *row;
	bool is_selected, is_decided;
	enum copy_state copy;
	const char *doubt; /* why the copy's material may be another; or NULL */
	/* What steps have found. */
	bool needs_trust, is_present;
};
/* Each step of a decision returns 0 also if it leaves the key to the next step. */
typedef int plan_step_fn(struct candidate *candidate, struct error *err);
/* Takes the arguments of plan_decide, and is 0. */
#define DECIDE(candidate, ...)                                                                     \
	((candidate)->row->decision = plan_decide((candidate)->planner, __VA_ARGS__),              \
	    (candidate)->is_decided = true, 0)
/* Runs steps up to the one that decides. The list ends with NULL. */
MUST_CHECK int plan_run_steps(
    struct candidate *candidate, plan_step_fn *const *steps, struct error *err);

/* waivers.c */

/* After the routes of users, and before those of keys. ERR_PLAN if a word names nothing. */
MUST_CHECK int plan_waive_users(struct planner *planner, struct error *err);
MUST_CHECK int plan_find_left_keys(struct planner *planner, struct error *err);
enum waiver plan_find_waiver(const struct candidate *candidate);
void plan_note_exclusions(struct planner *planner);

/* keys/copies.c */

/* Before the keys of the source. */
void plan_pair_keys(struct planner *planner);
/* Tells the candidate and its row what that has found. */
void plan_find_copy(struct candidate *candidate);
/* Lists the keys that only the destination has, or may be alone to have. */
void plan_list_destination_keys(struct planner *planner);

/* keys/clashes.c */

/* After plan_list_destination_keys. */
void plan_find_clashes(struct planner *planner);

/* keys/export.c: the steps by which a key leaves the source. */

plan_step_fn step_client_works, step_owner_logs_in, step_wrappable, step_transport_key,
    step_approvers;
/* These return the refusal of the HSMs, or 0. */
int plan_ask_wrap(const struct candidate *candidate, bool is_trusted, struct error *refusal);
int plan_ask_room(
    const struct plan_side *side, const struct key_counts *more, struct error *refusal);

/* keys/to-cluster.c, keys/to-kms.c */

plan_step_fn plan_to_cluster, plan_to_kms;
/*
 * Counts what would be left if all that a clone takes were cloned, and the rest wrapped. A backup
 * also holds the keys outside the filter, whose candidates have no route.
 */
MUST_CHECK int plan_count_split(const struct candidate *candidate, struct error *err);
/* After all keys: public keys follow their private keys. */
void plan_pair_public_keys(struct planner *planner);

/* verdict/verdict.c, which calls the other files of its folder */

void plan_write_verdict(struct planner *planner);
void plan_note_first(struct planner *planner);
void plan_note_findings(struct planner *planner);
void plan_note_unapplied_rules(struct planner *planner, const struct plan_side *side);
void plan_note_members(struct planner *planner);
void plan_note_losses(struct planner *planner);
void plan_note_people(struct planner *planner);
void plan_note_registrations(struct planner *planner);
/* These are true if the user has this protection on the source, but won't on the destination. */
bool plan_user_loses_mfa(const struct planner *planner, const struct plan_user *user);
bool plan_user_loses_signing_key(const struct planner *planner, const struct plan_user *user);
void plan_note_cut_over(struct planner *planner);
/* Adds the client upgrade to the steps that must precede an in-place migration. */
void plan_note_client_upgrade(struct planner *planner);
void plan_note_doubts(struct planner *planner);

#endif
