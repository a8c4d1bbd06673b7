/* Rules about losing control of a cluster or of a key, which AWS cannot undo. */
#include "lab/check/checker.h"

#define EARLIER_BACKUP "AWS has no back door. Make a cluster from a backup of before the lock-out"

bool can_log_in(const struct inventory_user *user, enum user_role role)
{
	return user && user->role == role && !user->is_locked;
}

size_t count_admins(const struct inventory *cluster, bool registered)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster->n_users; i++)
		count += can_log_in(&cluster->users[i], ROLE_ADMIN) &&
			 (!registered || cluster->users[i].quorum);
	return count;
}

static bool shows_admins(struct checker *checker, unsigned facts)
{
	if (!shows(checker, SHOWN_USERS | facts))
		return false;
	for (size_t i = 0; i < checker->cluster->n_users; i++) {
		const struct inventory_user *user = &checker->cluster->users[i];

		if (user->role == ROLE_ADMIN && user->is_presumed) {
			not_checked(checker,
			    "The lists do not show the lock and the registration of "
			    "every admin.");
			return false;
		}
	}
	return true;
}

static bool can_manage_users(const struct inventory *cluster)
{
	return count_admins(cluster, false) >= cluster->quorum[QUORUM_USER];
}

/* The locked admin whom the fewest HSMs have locked, or NULL. */
static const struct inventory_user *find_locked_admin(const struct inventory *cluster)
{
	const struct inventory_user *best = NULL;

	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (user->role == ROLE_ADMIN && user->is_locked &&
		    (!best || user->lock_differs > best->lock_differs ||
			count_hsms(user->locked_on) < count_hsms(best->locked_on)))
			best = user;
	}
	return best;
}

/* For a cluster in which too few admins can log in to unlock another. */
static void repair_without_admins(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *admin = find_locked_admin(cluster);

	if (!admin || !admin->lock_differs) {
		advise(checker, EARLIER_BACKUP "%s.",
		    cluster->is_from_lists ? "" : ", or load an earlier snapshot");
		return;
	}
	advise(checker, "The other HSMs still accept %s, so delete ", admin->name);
	if (admin->locked_on == 0)
		advise(checker, "those whose audit logs show the failed logins");
	else
		name_hsms(checker, admin->locked_on, &checker->advice);
	advise(checker, ". That loses what no other HSM has. Add new HSMs only afterwards.");
	for (size_t i = 0; i < cluster->n_hsms; i++) {
		if ((admin->locked_on >> i) & 1U)
			step_api(checker, "cloudhsmv2", "delete-hsm", "--cluster-id",
			    cluster->cluster_id, "--hsm-id", cluster->hsms[i].hsm_id);
	}
}

void repair_lock(struct checker *checker, const struct inventory_user *user)
{
	if (!can_manage_users(checker->cluster)) {
		advise(checker, "Too few admins can log in to unlock %s. Repair that first.",
		    user->name);
		return;
	}
	advise(checker, "A new password unlocks %s.", user->name);
	advise_admin(checker, QUORUM_USER);
	step_cli(checker, "user", "change-password", "--username", user->name, "--role",
	    user_role_name(user->role));
}

/* Admins */

void rule_admins_locked(struct checker *checker)
{
	const struct inventory_user *admin = find_locked_admin(checker->cluster);

	if (!shows_admins(checker, 0) || count_admins(checker->cluster, false) > 0 || !admin)
		return;
	found(checker, NULL);
	say(checker, "Every admin is locked");
	if (admin->lock_differs) {
		say(checker, ", %s only on ", admin->name);
		name_hsms(checker, admin->locked_on, &checker->message);
	}
	say(checker, ". Nobody can manage users.");
	repair_without_admins(checker);
}

static void repair_by_new_admin(struct checker *checker)
{
	char name[USERNAME_MAX + 1];
	unsigned number = 2;

	do
		(void)snprintf(name, sizeof(name), "admin%u", number++);
	while (inventory_user(checker->cluster, name));
	advise(checker, "Create an admin for another person.");
	advise_admin(checker, QUORUM_USER);
	step_cli(checker, "user", "create", "--username", name, "--role", "admin");
}

void rule_one_admin(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *locked = find_locked_admin(cluster), *only = cluster->users;

	if (!shows_admins(checker, 0) || count_admins(cluster, false) != 1)
		return;
	while (!can_log_in(only, ROLE_ADMIN))
		only++;
	found(checker, only->name);
	say(checker,
	    "%s is the only admin%s. If that password is lost or locked, nobody can manage users.",
	    only->name, locked ? " who is not locked" : "");
	if (locked)
		repair_lock(checker, locked);
	else
		repair_by_new_admin(checker);
}

/* Quorum */

/* The users who may approve for a service or a key. */
struct approvers {
	size_t ready, unregistered; /* both can log in */
	const struct inventory_user *first_unregistered, *first_locked;
	bool is_presumed;
};

static void add_approver(
    struct approvers *approvers, const struct inventory_user *user, enum user_role role)
{
	if (!user || user->role != role)
		return;
	approvers->is_presumed |= user->is_presumed;
	if (user->is_locked && !approvers->first_locked)
		approvers->first_locked = user;
	if (!user->is_locked && !user->quorum && approvers->unregistered++ == 0)
		approvers->first_unregistered = user;
	approvers->ready += !user->is_locked && user->quorum;
}

static bool is_short(
    const struct checker *checker, const struct approvers *approvers, unsigned value)
{
	const bool wants_unmet =
	    checker->rule == RULE_QUORUM_UNMET || checker->rule == RULE_KEY_QUORUM_UNMET;

	return value >= QUORUM_MIN &&
	       (wants_unmet ? approvers->ready < value : approvers->ready == value);
}

/* Returns whether it has advised the use of a user who is there already. */
static bool explain_quorum(
    struct checker *checker, const struct approvers *approvers, unsigned value)
{
	const struct inventory_user *unregistered = approvers->first_unregistered;
	const struct inventory_user *locked = approvers->first_locked;

	say(checker, " needs %u approvals, and %s%zu can give one.", value,
	    approvers->ready == 0 ? "" : "only ", approvers->ready);
	if (locked)
		say(checker, " %s is locked.", locked->name);
	if (unregistered)
		say(checker, " %s%s not registered a key.", unregistered->name,
		    approvers->unregistered > 1 ? " and others have" : " has");
	if (unregistered && approvers->ready + approvers->unregistered >= value)
		advise(checker, "Have %s register with 'user change-quorum token-sign register'.",
		    approvers->unregistered > 1 ? "them" : unregistered->name);
	else if (locked && can_manage_users(checker->cluster))
		advise(checker, "Have an admin set a new password for %s%s.", locked->name,
		    /* A registration that came with a second factor ends with the password. */
		    locked->quorum && !locked->mfa ? "" : ", who must then register a key");
	return checker->advice.len > 0;
}

void rule_service_quorum(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	struct approvers approvers = {0};

	if (!shows_admins(checker, SHOWN_QUORUM))
		return;
	for (size_t i = 0; i < cluster->n_users; i++)
		add_approver(&approvers, &cluster->users[i], ROLE_ADMIN);
	for (unsigned service = 0; service < QUORUM_VALUES; service++) {
		const char *name = quorum_service_name((enum quorum_service)service);

		if (!is_short(checker, &approvers, cluster->quorum[service]))
			continue;
		found(checker, name);
		say(checker, "The service %s", name);
		if (explain_quorum(checker, &approvers, cluster->quorum[service]))
			continue;
		if (can_manage_users(cluster))
			advise(
			    checker, "Create another admin, and have that admin register a key.");
		else if (count_admins(cluster, false) >= cluster->quorum[QUORUM_QUORUM])
			advise(checker,
			    "Lower the value of the service user with 'quorum token-sign "
			    "set-quorum-value', and add admins before you raise it again.");
		else
			repair_without_admins(checker);
	}
}

static void judge_key(struct checker *checker, const struct key_record *key)
{
	const unsigned value =
	    key->use_quorum > key->manage_quorum ? key->use_quorum : key->manage_quorum;
	struct approvers approvers = {0};

	for (size_t i = 0; value >= QUORUM_MIN && i <= key->n_sharees; i++)
		add_approver(&approvers,
		    inventory_user(
			checker->cluster, i < key->n_sharees ? key->sharees[i] : key->owner),
		    ROLE_CRYPTO_USER);
	if (approvers.is_presumed || !is_short(checker, &approvers, value))
		return;
	found_key(checker, key);
	say(checker, "%s the key", key->use_quorum == value ? "Using" : "Managing");
	if (explain_quorum(checker, &approvers, value))
		return;
	if (approvers.ready + approvers.unregistered >= key->manage_quorum)
		advise(checker,
		    "Have %s share it with another crypto user who has registered a key.",
		    key->owner);
	else
		advise(checker, "Sharing it needs that quorum, too. " EARLIER_BACKUP ".");
}

void rule_key_quorum(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	bool is_known = true;

	if (!shows(checker, SHOWN_USERS))
		return;
	for (size_t i = 0; i < cluster->n_keys; i++)
		is_known &=
		    key_knows(&cluster->keys[i], QUORUM_FACTS) || cluster->keys[i].is_omitted;
	for (size_t i = 0; i < cluster->n_users; i++)
		is_known &= !cluster->users[i].is_presumed;
	if (!is_known)
		not_checked(
		    checker, "The lists lack quorum values of keys, or registrations of users.");
	for_each_key(checker, 0, judge_key);
}

/* Mutual TLS */

/* The HSMs that enforce it, and have no valid anchor. For lists: whether there may be one. */
static bool shuts_out(const struct inventory *cluster, uint64_t *closed)
{
	bool has_common = false;

	*closed = cluster->mtls_enforced_on;
	for (size_t i = 0; i < cluster->n_anchors; i++) {
		const struct inventory_anchor *anchor = &cluster->anchors[i];

		if (anchor->expires != 0 && anchor->expires <= cluster->now)
			continue;
		has_common |= !anchor->is_inconsistent;
		*closed &= ~anchor->held_by;
	}
	return !has_common;
}

void rule_mtls_anchor(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const uint64_t active = inventory_hsms(cluster, HSM_ACTIVE);
	uint64_t closed = 0;

	if (!shows(checker, SHOWN_MTLS | SHOWN_ANCHORS) || cluster->mtls_level == MTLS_NONE)
		return;
	if (shuts_out(cluster, &closed)) {
		found(checker, NULL);
		checker->severity = SEVERITY_CRITICAL;
		say(checker, "Mutual TLS is enforced, and no valid trust anchor is on all HSMs.");
		if (closed == active) {
			advise(checker, "No client can connect. " EARLIER_BACKUP ".");
		} else if (closed != 0) {
			advise(checker, "No client can connect to ");
			name_hsms(checker, closed, &checker->advice);
			advise(checker, ". Delete those HSMs, and add new ones afterwards.");
		} else {
			advise(checker,
			    "As an admin, register an anchor again while all HSMs answer.");
		}
		return;
	}
	for (size_t i = 0; i < cluster->n_anchors; i++) {
		const struct inventory_anchor *anchor = &cluster->anchors[i];

		if (anchor->is_inconsistent) {
			found(checker, NULL);
			say(checker, "Mutual TLS is enforced, and a trust anchor is missing on ");
			name_hsms(checker, anchor->held_by ? active & ~anchor->held_by : 0,
			    &checker->message);
			say(checker, ". Clients under it cannot connect there.");
			advise(checker, "As an admin, register it again while all HSMs answer.");
		} else if (found_expiry(checker, "An enforced trust anchor", anchor->expires)) {
			advise(checker, REPLACE_ANCHOR);
		}
	}
}
