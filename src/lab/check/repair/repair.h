/*
 * Writes the advice and the command of the finding at hand. A command must work for the user whom
 * it names, and be safe in any order with all others of the check. Where it would not be, the
 * advice says what comes first, and the command waits for the next check.
 */
#ifndef LOCALHSM_LAB_CHECK_REPAIR_REPAIR_H
#define LOCALHSM_LAB_CHECK_REPAIR_REPAIR_H

#include "lab/check/checker.h"

#define NEXT_CHECK "Then run 'localhsm check' again to see the next step."
#define ASK_THE_HSMS                                                                               \
	"An inventory doesn't show which HSM has the correct version. Repeat the most recent "     \
	"change while all HSMs are reachable."
#define EARLIER_BACKUP                                                                             \
	"AWS can't restore your access. To recover, create a new cluster from a backup that was "  \
	"made before the lockout."
#define CLEAR_FAULTS_FIRST "First clear the faults that were injected into the HSMs."
#define JOIN_FIRST "First add the cluster to this host's configuration with 'localhsm join'."
#define AWAIT_MIGRATION "First wait for the migration that is in progress to finish."

/* command.c */

/* Before any other of these functions. */
void repair_prepare(struct checker *checker);
/*
 * Each advises who runs the steps of cloudhsm-cli that follow, or else what is in the way. It
 * returns whether steps may follow. service QUORUM_SERVICES: no quorum guards them.
 */
bool by_admin(struct checker *checker, enum quorum_service service);
bool by_owner(struct checker *checker, const struct key_record *key, bool is_guarded);
/* The same for a user who is known to be able. approval may be NULL. */
bool by_user(struct checker *checker, const struct inventory_user *user, const char *approval);

/* Add a step to the command. These name the cluster; the control plane may be AWS's. */
#define step_cli(checker, ...)                                                                     \
	(begin_cli_step(checker)                                                                   \
		? (quoted_append_words(&(checker)->command, __VA_ARGS__), name_cluster(checker))   \
		: (void)0)
#define step_api(checker, ...)                                                                     \
	(steps_add(&(checker)->command, (checker)->cluster->is_from_lists ? "aws" : "localhsm",    \
	     __VA_ARGS__),                                                                         \
	    name_region(checker))
#define step_localhsm(checker, ...) steps_add(&(checker)->command, "localhsm", __VA_ARGS__)
/* Returns false if the step must wait: a token approves one line of a session. */
bool begin_cli_step(struct checker *checker);
void name_cluster(struct checker *checker);
void name_region(struct checker *checker);
/* Sets an attribute of a key. attribute NULL: deletes the key. */
void step_key(struct checker *checker, const struct key_record *key, const char *attribute,
    const char *value);
/* Moves what was written to the spread, and from it to the finding. */
void repair_save(struct checker *checker, struct pool *pool, struct spread *spread);
void repair_load(struct checker *checker, const struct spread *spread);

/* user.c: the one repair of a user who is locked or inconsistent. */
void repair_user(struct checker *checker, const struct inventory_user *user);
/* Finds the helper and the patient. */
void repair_find_helper(struct checker *checker);

/* key.c: of a key of an estate on which the HSMs disagree. */
MUST_CHECK int repair_key(struct checker *checker, size_t index, struct error *err);

/* policy.c: of a quorum value on which the HSMs of an estate disagree. */
void repair_quorum_value(struct checker *checker, enum quorum_service service);
/* Whether a user's repair may be offered, which a quorum that comes or goes would upset. */
bool has_user_repairs(const struct checker *checker);

/* hsm.c */
void repair_by_waiting(struct checker *checker);
void repair_by_new_hsm(struct checker *checker);
/* Finds the doomed HSMs. */
void repair_find_doomed(struct checker *checker);
/* For a lock-out that no admin can end. */
void repair_by_replacement(struct checker *checker);

/* key-store.c */

/* Whether the user is the one that the cluster's key store logs in as. */
bool is_held_by_kms(const struct inventory *cluster, const char *username);
/* Gives that user a new password, and tells KMS. connects: also a store that is disconnected. */
void repair_kms_login(struct checker *checker, bool connects);

#endif
