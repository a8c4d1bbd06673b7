/* Lines that repair what the HSMs of a cluster disagree on, and the repair of users. */
#include "lab/check/contents.h"

#include "lab/steps.h"
#include "lab/compare.h"
#include "partition/audit-names.h"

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
	const struct inventory *cluster = repair->contents->cluster;
	const char *id = repair->contents->cluster->option_id;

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
	if (rc == 0 && (bytes_failed(&repair->command) || bytes_failed(&repair->advice)))
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0 && repair->command.len > 0)
		item->command = bytes_detach(&repair->command, NULL);
	if (rc == 0)
		item->advice = bytes_detach(&repair->advice, NULL);
	bytes_done(&repair->command);
	bytes_done(&repair->advice);
	return rc;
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
    struct contents *contents, const char *username, bool *is_deleted, struct error *err)
{
	struct event_history *lives = &contents->user_lives;
	const struct audit_word *last;
	int rc = lives->is_read
		     ? 0
		     : store_audit_words_of_users(contents->store, contents->hsms[0].row.id,
			   AUDIT_BIT(AUDIT_CREATE_USER) | AUDIT_BIT(AUDIT_CREATE_CO) |
			       AUDIT_BIT(AUDIT_DELETE_USER),
			   &lives->words, err);

	lives->is_read = true;
	last = repair_last_event(lives, username, 0);
	*is_deleted = last && last->opcode == AUDIT_DELETE_USER;
	for (size_t i = 0; rc == 0 && *is_deleted && i < contents->n_hsms; i++) {
		uint64_t keys = 0;

		rc = store_key_owned_by(
		    contents->store, contents->hsms[i].row.id, username, &keys, err);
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
static bool is_admin_everywhere(const struct contents *contents, const struct merged_user *user)
{
	return user->row.role == ROLE_ADMIN && user->other_role == ROLE_NONE &&
	       user->holders == contents->n_hsms && !user->lock_differs &&
	       !partition_user_is_locked(&user->row);
}

/* Different salts hide whether the passwords are the same. */
static bool may_differ_in_password(const struct merged_user *user)
{
	return user->differs && !user->registration_differs;
}

/* The advice if no admin is sure to log in to all HSMs, and otherwise NULL. */
static const char *advise_without_admin(
    const struct contents *contents, const struct merged_user *user, enum fix *fix)
{
	bool has_candidate = false;

	for (size_t i = 0; i < contents->users.count; i++) {
		const struct merged_user *admin = &contents->users.users[i];

		if (!is_admin_everywhere(contents, admin))
			continue;
		if (!may_differ_in_password(admin))
			return NULL;
		has_candidate = true;
	}
	if (is_admin_everywhere(contents, user))
		return "The HSMs got this admin's password from different commands. If it is the "
		       "same password, run this as that admin. Otherwise delete the HSMs that are "
		       "wrong, and create new ones.";
	*fix = FIX_NONE;
	return has_candidate ? "Repair the password of an admin first. A new check then shows the "
			       "next step."
			     : "No admin can log in to all HSMs, so no command repairs this. "
			       "Delete the HSMs that are wrong, and create new ones.";
}

int repair_user(struct contents *contents, const struct merged_user *user, struct spread *item,
    struct error *err)
{
	struct repair repair = {contents, BYTES_INIT, BYTES_INIT, false};
	char name[USERNAME_MAX + 1];
	struct difference fix = {
	    .name = memcpy(name, user->row.name, sizeof(name)), .role = user->row.role};
	bool is_missing = item->missing_on != 0, is_deleted = false;
	int rc = is_missing ? is_half_deleted(contents, name, &is_deleted, err) : 0;
	const char *advice = choose_user_fix(user, is_missing, is_deleted, &fix.fix);
	const char *instead =
	    fix.fix != FIX_NONE ? advise_without_admin(contents, user, &fix.fix) : NULL;

	bytes_append_text(&repair.advice, instead ? instead : advice);
	if (fix.fix != FIX_NONE) {
		repair_add_fix(&repair, &fix);
		if (contents->cluster->quorum[QUORUM_USER] >= QUORUM_MIN)
			bytes_append_text(&repair.advice, NEEDS_APPROVAL);
	}
	return repair_finish(&repair, rc, item, err);
}
