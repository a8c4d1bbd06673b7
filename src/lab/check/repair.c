/* Lines that repair what the HSMs of a cluster disagree on, and the repair of users. */
#include "lab/check/repair.h"

#include "lab/steps.h"
#include "lab/compare.h"
#include "partition/audit-names.h"

#include <stdlib.h>
#include <string.h>

static bool defeats_changes(const struct inventory_hsm *hsm)
{
	return hsm->state == HSM_ACTIVE &&
	       (hsm->faults.has[FAULT_UNREACHABLE] || hsm->faults.has[FAULT_LOST_WRITE] ||
		   hsm->faults.has[FAULT_THROTTLED] || hsm->faults.has[FAULT_LOST_ANSWER] ||
		   hsm->faults.has[FAULT_REFUSES]);
}

void repair_add_fix(struct repair *repair, const struct difference *fix)
{
	const struct inventory *cluster = repair->repairer->cluster;
	const char *id = repair->repairer->cluster->option_id;

	for (size_t i = 0; !repair->has_fix && i < cluster->n_hsms; i++) {
		if (defeats_changes(&cluster->hsms[i]))
			steps_add(&repair->command, "localhsm", "fault", "clear", "--hsm-id",
			    cluster->hsms[i].hsm_id);
	}
	repair->has_fix = true;
	steps_add(&repair->command, "cloudhsm-cli");
	compare_fix_line(fix, id, id, &repair->command);
}

int repair_finish(struct repair *repair, int rc, struct spread *item, struct error *err)
{
	struct pool *pool = repair->repairer->cluster->pool;
	const char *command = pool_take(pool, &repair->command);

	item->command = command[0] != '\0' ? command : NULL;
	item->advice = pool_take(pool, &repair->advice);
	return rc == 0 ? pool_check(pool, err) : rc;
}

const struct audit_word *repair_last_event(
    const struct event_history *history, const char *username, uint64_t handle)
{
	const struct audit_word *last = NULL;

	for (size_t i = 0; i < history->words.count; i++) {
		const struct audit_word *word = &history->words.items[i];

		if (word->handle == handle && strcmp(word->username, username) == 0 &&
		    (!last || word->number > last->number))
			last = word;
	}
	return last;
}

/* Users */

/* Whether some HSMs missed the user's deletion, and it can still be completed. */
static int is_half_deleted(
    struct repairer *repairer, const char *username, bool *is_deleted, struct error *err)
{
	struct event_history *lives = &repairer->user_lives;
	const struct audit_word *last;
	int rc = lives->is_read ? 0
				: store_audit_words_of_users(repairer->cluster->store,
				      repairer->cluster->partitions[0].row.id,
				      AUDIT_BIT(AUDIT_CREATE_USER) | AUDIT_BIT(AUDIT_CREATE_CO) |
					  AUDIT_BIT(AUDIT_DELETE_USER),
				      &lives->words, err);

	lives->is_read = true;
	last = repair_last_event(lives, username, 0);
	*is_deleted = last && last->opcode == AUDIT_DELETE_USER;
	for (size_t i = 0; rc == 0 && *is_deleted && i < repairer->cluster->n_partitions; i++) {
		uint64_t keys = 0;

		rc = store_key_owned_by(repairer->cluster->store,
		    repairer->cluster->partitions[i].row.id, username, &keys, err);
		*is_deleted = keys == 0;
	}
	return rc;
}

static const char *choose_user_fix(
    const struct merged_user *user, bool is_missing, bool is_deleted, enum fix *fix)
{
	*fix = FIX_NONE;
	if (user->row.role == ROLE_UNACTIVATED_ADMIN || user->other_role == ROLE_UNACTIVATED_ADMIN)
		return "An HSM missed the activation of the cluster. Delete that HSM before you "
		       "add another, which could be a copy of it.";
	if (user->other_role != ROLE_NONE)
		return "The user has different roles. Delete the user in the role that is wrong, "
		       "and create the user again.";
	if (is_deleted) {
		*fix = FIX_USER_DELETE;
		return "Some HSMs missed the deletion. Run this as an admin.";
	}
	if (is_missing) {
		*fix = FIX_USER_CREATE;
		return user->differs || user->row.mfa || user->row.quorum ||
			       partition_user_is_locked(&user->row)
			   ? "Run this as an admin. A new check then shows a second step."
			   : "Run this as an admin, and give the password that the user has.";
	}
	*fix = user->registration_differs ? FIX_DEREGISTER_BOTH : FIX_CHANGE_PASSWORD;
	if (user->registration_differs)
		return "Run this as an admin. The user must then register for MFA or quorum again.";
	return user->row.role == ROLE_ADMIN
		   ? "The password or the lock differs. Run this as another admin."
		   : "The password or the lock differs. Run this as an admin.";
}

/* A change reaches only the HSMs that accept the login. */
static bool is_admin_everywhere(const struct repairer *repairer, const struct merged_user *user)
{
	return user->row.role == ROLE_ADMIN && user->other_role == ROLE_NONE &&
	       user->holders == repairer->cluster->n_partitions && !user->lock_differs &&
	       !partition_user_is_locked(&user->row);
}

/* Different salts hide whether the passwords are the same. */
static bool may_differ_in_password(const struct merged_user *user)
{
	return user->differs && !user->registration_differs;
}

/* The advice if no admin is sure to log in to all HSMs, and otherwise NULL. */
static const char *advise_without_admin(
    const struct repairer *repairer, const struct merged_user *user, enum fix *fix)
{
	bool has_candidate = false;

	for (size_t i = 0; i < repairer->cluster->merged_users.count; i++) {
		const struct merged_user *admin = &repairer->cluster->merged_users.users[i];

		if (!is_admin_everywhere(repairer, admin))
			continue;
		if (!may_differ_in_password(admin))
			return NULL;
		has_candidate = true;
	}
	if (is_admin_everywhere(repairer, user))
		return "The HSMs got this admin's password from different commands. If it is the "
		       "same password, run this as that admin. Otherwise delete the HSMs that are "
		       "wrong, and create new ones.";
	*fix = FIX_NONE;
	return has_candidate ? "Repair the password of an admin first. A new check then shows the "
			       "next step."
			     : "No admin can log in to all HSMs, so no command repairs this. "
			       "Delete the HSMs that are wrong, and create new ones.";
}

static int repair_user(struct repairer *repairer, const struct merged_user *user,
    struct spread *item, struct error *err)
{
	struct repair repair = {repairer, BYTES_INIT, BYTES_INIT, false};
	char name[USERNAME_MAX + 1];
	struct difference fix = {
	    .name = memcpy(name, user->row.name, sizeof(name)), .role = user->row.role};
	bool is_missing = item->missing_on != 0, is_deleted = false;
	int rc = is_missing ? is_half_deleted(repairer, name, &is_deleted, err) : 0;
	const char *advice = choose_user_fix(user, is_missing, is_deleted, &fix.fix);
	const char *instead =
	    fix.fix != FIX_NONE ? advise_without_admin(repairer, user, &fix.fix) : NULL;

	bytes_append_text(&repair.advice, instead ? instead : advice);
	if (fix.fix != FIX_NONE) {
		repair_add_fix(&repair, &fix);
		if (repairer->cluster->quorum[QUORUM_USER] >= QUORUM_MIN)
			bytes_append_text(&repair.advice, NEEDS_APPROVAL);
	}
	return repair_finish(&repair, rc, item, err);
}

int check_find_repairs(struct inventory *inventory, struct error *err)
{
	struct repairer repairer = {inventory};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < inventory->n_users; i++) {
		struct inventory_user *user = &inventory->users[i];

		if (user->is_inconsistent || user->spread.differs)
			rc = repair_user(
			    &repairer, &inventory->merged_users.users[i], &user->spread, err);
	}
	for (size_t i = 0; rc == 0 && i < inventory->n_keys; i++) {
		if (inventory->keys[i].is_inconsistent)
			rc = repair_key(&repairer, i, err);
	}
	free(repairer.user_lives.words.items);
	free(repairer.key_lives.words.items);
	free(repairer.key_changes.rows);
	return rc;
}
