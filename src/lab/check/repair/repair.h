/*
 * Declares the functions that add advice and a repair command to the current finding.
 *
 * A repair command must work for the user that it names, and must be safe to run in any order with
 * the other commands in the report. If that isn't possible, the finding has no command, and its
 * advice says what to fix first.
 */
#ifndef LOCALHSM_LAB_CHECK_REPAIR_REPAIR_H
#define LOCALHSM_LAB_CHECK_REPAIR_REPAIR_H

#include "lab/check/checker.h"

#define NEXT_CHECK "Then run 'localhsm check' again to see the next step."
#define ASK_THE_HSMS                                                                               \
	"The inventory doesn't show which HSMs received the latest change. While all HSMs are "    \
	"reachable, repeat the last change that you made to this user or key."
#define EARLIER_BACKUP                                                                             \
	"AWS can't restore your access to the cluster. To recover, create a new cluster from a "   \
	"backup that was made before the lockout."
#define CLEAR_FAULTS_FIRST "First clear the simulated faults that were injected into the HSMs."
#define JOIN_FIRST "First add the cluster to this host's configuration with 'localhsm join'."
#define AWAIT_MIGRATION "First wait for the cluster's migration to finish."

/* Fills in 'checker->repairs'. Call this before any other function in this header. */
void repair_prepare(struct checker *checker);
/*
 * These functions choose the HSM user who must run a cloudhsm-cli repair command, and name that
 * user in the finding's advice. If the command can't work yet, they explain why and return false.
 * The caller must then not add any steps to the command.
 *
 * 'service' is the quorum service that must approve the operation. Pass QUORUM_SERVICES if the
 * operation never needs approval.
 */
bool repair_run_as_admin(struct checker *checker, enum quorum_service service);
bool repair_run_as_owner(struct checker *checker, const struct key_record *key, bool needs_quorum);
/*
 * Advises running the repair command as 'user', who must be able to log in. 'approval' names the
 * quorum service that must approve the operation, or is NULL. If the command can't work yet,
 * explains why and returns false.
 */
bool repair_run_as_user(
    struct checker *checker, const struct inventory_user *user, const char *approval);

/*
 * These macros append a step to the repair command. step_cli() adds --cluster-id if needed.
 * step_api() calls the AWS CLI for a real cluster, and localhsm for a simulated one.
 */
#define step_cli(checker, ...)                                                                     \
	do {                                                                                       \
		struct bytes *step_text = repair_begin_cli_step(checker);                          \
                                                                                                   \
		quoted_append_words(step_text, __VA_ARGS__);                                       \
		repair_end_cli_step(checker, step_text);                                           \
	} while (0)
#define step_api(checker, ...)                                                                     \
	(steps_add(&(checker)->command, (checker)->cluster->is_from_lists ? "aws" : "localhsm",    \
	     __VA_ARGS__),                                                                         \
	    repair_add_region_option(checker))
#define step_localhsm(checker, ...) steps_add(&(checker)->command, "localhsm", __VA_ARGS__)
/*
 * Starts a cloudhsm-cli step, and returns the buffer that receives its words. An interactive
 * session can't chain commands, so its steps after the first go into the advice instead.
 */
struct bytes *repair_begin_cli_step(struct checker *checker);
void repair_end_cli_step(struct checker *checker, struct bytes *line);
void repair_add_region_option(struct checker *checker);
/*
 * Adds a step that sets an attribute of the key. If 'attribute' is NULL, the step deletes the key.
 */
void repair_add_key_step(struct checker *checker, const struct key_record *key,
    const char *attribute, const char *value);
/*
 * These functions cache a finding's advice and repair command, so that other findings can reuse
 * them. repair_save() moves both from the current finding into 'repair'. repair_load() copies both
 * from 'repair' into the current finding.
 */
void repair_save(struct checker *checker, struct pool *pool, struct check_repair *repair);
void repair_load(struct checker *checker, const struct check_repair *repair);

/*
 * Adds advice and a repair command for a user account that is locked or differs between HSMs. The
 * current finding must not have any advice yet.
 */
void repair_user(struct checker *checker, const struct inventory_user *user);
/* Returns the sentence that must follow any advice to set this user's password, or "". */
const char *repair_password_warning(const struct inventory_user *user);
/*
 * If no admin can log in to all HSMs, looks for an admin who can still repair another admin's
 * account.
 */
void repair_find_helper(struct checker *checker);

/*
 * Adds advice and a repair command for the key at 'index', which differs between HSMs. This works
 * only for a simulated cluster.
 */
MUST_CHECK int repair_key(struct checker *checker, size_t index, struct error *err);

/*
 * Adds advice and a repair command for a quorum value that differs between the HSMs of a simulated
 * cluster.
 */
void repair_quorum_value(struct checker *checker, enum quorum_service service);
/*
 * Returns true if the report might suggest a command that changes a user account. That command
 * would fail if the user enabled or disabled a quorum first, so the report must not also suggest
 * such a quorum change.
 */
bool repair_may_change_users(const struct checker *checker);

/*
 * Advises the user to wait for an operation. For a simulated cluster, also suggests a command that
 * advances the clock.
 */
void repair_by_waiting(struct checker *checker);
/*
 * Advises the user to delete the HSMs whose creation failed. If there are none, returns false and
 * gives no advice.
 */
bool repair_failed_creation(struct checker *checker);
/*
 * Advises the user to add an HSM, or to wait if one is already being created. Suggests the commands
 * only if an HSM can be added.
 */
void repair_by_new_hsm(struct checker *checker);
/*
 * Chooses the HSMs that must be replaced to end a lockout, and decides whether replacing them is
 * safe.
 */
void repair_choose_replacement(struct checker *checker);
/*
 * Advises the user to replace HSMs or restore a backup. This is the last resort for a lockout that
 * no admin can fix.
 */
void repair_by_replacement(struct checker *checker);

/*
 * Returns true if the cluster has a KMS key store and 'username' is the user that KMS logs in as.
 */
bool check_is_kms_user(const struct inventory *cluster, const char *username);
/*
 * Adds steps that disconnect the key store and wait until it is DISCONNECTED. Until then, KMS
 * refuses to update or connect the key store.
 */
void repair_disconnect_key_store(struct checker *checker);
/* Adds steps that connect the key store. In an estate, its keys work when the steps have run. */
void repair_connect_key_store(struct checker *checker);
/*
 * Adds a repair command that resets the password for kmsuser and gives the new password to KMS. If
 * the key store is currently disconnected, the command connects it only if 'connects' is true.
 */
void repair_kms_login(struct checker *checker, bool connects);

#endif
