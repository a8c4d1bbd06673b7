/*
 * Implements the rules that warn about losing admin access to a cluster. AWS can't restore that
 * access.
 */
#include "lab/check/repair/repair.h"

bool checker_require_admins(struct checker *checker, unsigned facts)
{
	if (!checker_require(checker, SHOWN_USERS | facts))
		return false;
	for (size_t i = 0; i < checker->cluster->n_users; i++) {
		const struct inventory_user *user = &checker->cluster->users[i];

		if (user->role == ROLE_ADMIN && user->is_presumed) {
			checker_note_missing(checker, "users",
			    "The inventory has incomplete data for at least one admin. localhsm "
			    "needs to know whether each admin is locked, and whether each admin "
			    "has registered a signing key.");
			return false;
		}
	}
	return true;
}

/*
 * Counts the admins who exist and are unlocked on all HSMs. If 'last' isn't NULL, it receives the
 * last such admin.
 */
static size_t count_admins(const struct inventory *cluster, const struct inventory_user **last)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster->n_users; i++) {
		if (!access_is_unlocked_on(&cluster->users[i], ROLE_ADMIN, cluster->serving))
			continue;
		count++;
		if (last)
			*last = &cluster->users[i];
	}
	return count;
}

static uint64_t inaccessible_hsms(
    const struct inventory *cluster, const struct inventory_user *admin)
{
	return cluster->serving & (admin->locked_on | ~admin->admin_on);
}

/*
 * Among the admins who are locked or missing on some HSMs, returns the one with the fewest affected
 * HSMs. Returns NULL if there is no such admin.
 */
static const struct inventory_user *find_blocked_admin(const struct inventory *cluster)
{
	const struct inventory_user *best = NULL;

	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (user->admin_on != 0 && !user->spread.is_deleted &&
		    inaccessible_hsms(cluster, user) != 0 &&
		    (!best || check_count_hsms(inaccessible_hsms(cluster, user)) <
				  check_count_hsms(inaccessible_hsms(cluster, best))))
			best = user;
	}
	return best;
}

void rule_admins_locked(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *admin = find_blocked_admin(cluster);
	bool is_any_missing = false;

	if (!checker_require_admins(checker, 0) || count_admins(cluster, NULL) > 0)
		return;
	for (size_t i = 0; i < cluster->n_users; i++)
		is_any_missing |= cluster->users[i].admin_on != 0 && !cluster->users[i].is_locked;
	finding_begin(checker, NULL);
	say(checker, is_any_missing
			 ? "No admin can log in to all of the cluster's HSMs, because their "
			   "accounts are locked or missing on some HSMs. As a result, you can't "
			   "create, change, or delete a user on all HSMs."
			 : "Every admin is locked, so nobody can manage users.");
	if (admin && inaccessible_hsms(cluster, admin) != cluster->serving)
		say(checker,
		    " The account of admin %s is locked or missing on %s, but is usable on the "
		    "other HSMs.",
		    admin->name, checker_hsm_names(checker, inaccessible_hsms(cluster, admin)));
	if (checker->repairs.helped)
		repair_user(checker, checker->repairs.helped);
	else
		repair_by_replacement(checker);
}

void rule_admin_password(struct checker *checker)
{
	const struct inventory_user *admin = NULL;

	if (checker->cluster->is_from_lists && checker->cluster->has_contents)
		checker_note_limit(checker,
		    "The inventory can't show whether passwords are the same on all HSMs.");
	if (count_admins(checker->cluster, &admin) == 0 || checker->repairs.admin)
		return;
	finding_begin(checker, NULL);
	say(checker, "Every admin who can still log in had a password change that didn't reach all "
		     "HSMs, so the passwords might differ between HSMs. To manage users on the "
		     "whole cluster, you need an admin "
		     "whose password is the same on all HSMs.");
	repair_user(checker, admin);
}

static void repair_by_new_admin(struct checker *checker)
{
	char name[USERNAME_MAX + 1];
	unsigned number = 2;

	do
		(void)snprintf(name, sizeof(name), "admin%u", number++);
	while (inventory_user(checker->cluster, name));
	advise(checker, "Create a second admin account for another person.");
	if (repair_run_as_admin(checker, QUORUM_USER))
		step_cli(checker, "user", "create", "--username", name, "--role", "admin");
}

void rule_one_admin(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *other = find_blocked_admin(cluster), *only = NULL;

	if (!checker_require_admins(checker, 0) || count_admins(cluster, &only) != 1 || !only)
		return;
	finding_begin(checker, only->name);
	if (!other)
		say(checker, "User %s is the only admin.", only->name);
	else if (other->is_locked)
		say(checker, "User %s is the only admin who is not locked.", only->name);
	else
		say(checker, "User %s is the only admin who exists on all HSMs.", only->name);
	say(checker, " If this admin loses the password or is locked out, nobody will be able to "
		     "manage users.");
	if (other)
		repair_user(checker, other);
	else
		repair_by_new_admin(checker);
}
