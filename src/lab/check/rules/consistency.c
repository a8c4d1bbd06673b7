/*
 * Implements the rules about differences between HSMs, locked users, and keys that their owners
 * can't use.
 */
#include "lab/check/repair/repair.h"

/*
 * Adds the key's cached advice and repair command to the finding. If check_find_repairs() didn't
 * cache any, adds general advice instead.
 */
static void load_key_repair(struct checker *checker, const struct key_record *key)
{
	const size_t index = (size_t)(key - checker->cluster->keys);

	if (checker->key_repairs && checker->key_repairs[index].advice)
		repair_load(checker, &checker->key_repairs[index]);
	else
		advise(checker, "If the only problem is that some HSMs don't have the key, AWS "
				"copies it to them automatically. " ASK_THE_HSMS);
}

static void say_lock(struct checker *checker, const char *role, const struct inventory_user *user)
{
	if (user->lock_differs)
		say(checker, "%s %s is locked on %s.", role, user->name,
		    checker_hsm_names(checker, user->locked_on));
	else
		say(checker, "%s %s is locked.", role, user->name);
}

void rule_inconsistent_user(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	(void)checker_require(checker, SHOWN_USERS);
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (!user->is_inconsistent)
			continue;
		finding_begin(checker, user->name);
		if (user->role == ROLE_INCONSISTENT)
			say(checker, "User %s has different roles on different HSMs.", user->name);
		else if (user->lock_differs)
			say(checker,
			    "Some HSMs have locked the account of user %s, but others haven't.",
			    user->name);
		else
			say(checker, "The account for user %s differs between HSMs.", user->name);
		if (user->spread.missing_on != 0)
			say(checker, " The account is missing from %s.",
			    checker_hsm_names(checker, user->spread.missing_on));
		repair_user(checker, user);
	}
}

void rule_inconsistent_password(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->is_from_lists && cluster->has_contents)
		checker_note_limit(checker,
		    "The inventory doesn't show whether passwords are the same on all HSMs.");
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (!user->password_differs)
			continue;
		finding_begin(checker, user->name);
		say(checker,
		    "A password change for user %s didn't reach all HSMs, so logins might fail.",
		    user->name);
		repair_user(checker, user);
	}
}

static void examine_quorum_value(struct checker *checker, enum quorum_service service)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->quorum_lower_on[service] == 0)
		return;
	finding_begin(checker, quorum_service_name(service));
	say(checker,
	    "The quorum value for the '%s' service is %u on some HSMs. The following HSMs have a "
	    "lower value: %s.",
	    quorum_service_name(service), cluster->quorum[service],
	    checker_hsm_names(checker, cluster->quorum_lower_on[service]));
	repair_quorum_value(checker, service);
}

void rule_inconsistent_policy(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	bool anchors_differ = false;

	if (cluster->is_from_lists && cluster->has_contents)
		checker_note_limit(checker,
		    "The inventory doesn't show whether quorum values are the same on all HSMs.");
	for (unsigned service = 0; service < QUORUM_VALUES; service++)
		examine_quorum_value(checker, (enum quorum_service)service);
	for (size_t i = 0; i < cluster->n_anchors; i++)
		anchors_differ |= cluster->anchors[i].is_inconsistent;
	if (anchors_differ) {
		finding_begin(checker, "trust-anchors");
		say(checker, "The HSMs have different mutual TLS trust anchors.");
		advise(checker, "Run 'cluster mtls list-trust-anchors' to find the inconsistent "
				"trust anchor. Make sure that all HSMs are reachable, and log in "
				"as an admin. Then register the trust anchor again if you need it, "
				"or deregister it if you don't. " BEFORE_DEREGISTERING);
	}
	if (cluster->mtls_level == MTLS_INCONSISTENT) {
		finding_begin(checker, "mtls-enforcement");
		say(checker, "Mutual TLS is enforced on %s, but not on the other HSMs.",
		    checker_hsm_names(checker, cluster->mtls_enforced_on));
		advise(checker, "Set the level again for the whole cluster. " BEFORE_ENFORCING_MTLS
				"In either case, log in as the user named 'admin' from a client "
				"that has a certificate, and run 'cluster mtls set-enforcement'.");
	}
}

void rule_inconsistent_key(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	size_t n_ambiguous = 0;

	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct spread *spread = check_key_spread(cluster, &cluster->keys[i]);

		if (check_has_ambiguous_label(cluster, &cluster->keys[i]) && n_ambiguous++ == 0)
			checker_note_limit(checker,
			    "A key in the inventory has the label 'inconsistent'. That "
			    "might be the key's real label, but localhsm assumes that cloudhsm-cli "
			    "also prints "
			    "'inconsistent' when a label differs between HSMs.");
		if (!cluster->keys[i].is_inconsistent)
			continue;
		finding_begin_key(checker, &cluster->keys[i]);
		say(checker, "The key is not the same on all HSMs.");
		if (spread->missing_on != 0)
			say(checker, " The key is missing from %s.",
			    checker_hsm_names(checker, spread->missing_on));
		if (cluster->is_from_lists && cluster->keys[i].disputed != 0)
			advise(checker, ASK_THE_HSMS);
		else
			load_key_repair(checker, &cluster->keys[i]);
	}
}

/*
 * Returns the size of the largest group of HSMs in 'hsms' on which the user certainly has the same
 * password.
 */
static size_t count_hsms_with_same_password(const struct inventory_user *user, uint64_t hsms)
{
	size_t most = user->same_password ? 0 : check_count_hsms(hsms);

	for (uint64_t rest = hsms; user->same_password && rest != 0; rest &= rest - 1) {
		const size_t count =
		    check_count_hsms(hsms & user->same_password[__builtin_ctzll(rest)]);

		most = count > most ? count : most;
	}
	return most;
}

static void examine_key_access(
    struct checker *checker, const struct key_record *key, uint64_t reached)
{
	const struct inventory *cluster = checker->cluster;
	const size_t needed =
	    cluster->client.is_known && !cluster->client.takes_one_hsm ? HSMS_FOR_KEYS : 1;
	const struct spread *spread = check_key_spread(cluster, key);
	const struct inventory_user *owner = inventory_user(cluster, key->owner);
	const uint64_t usable_on = owner ? reached & spread->held_by & owner->crypto_user_on : 0;

	if (!owner || spread->is_deleted || check_count_hsms(reached) < needed ||
	    count_hsms_with_same_password(owner, usable_on) >= needed ||
	    check_is_kms_user(cluster, key->owner))
		return;
	finding_begin_key(checker, key);
	if (check_count_hsms(usable_on) >= needed) {
		checker->severity = SEVERITY_WARNING;
		say(checker,
		    "User %s might have different passwords on the HSMs that store this key. To "
		    "use the key, the user must be able to log in to at least two of those HSMs "
		    "with the same password.",
		    key->owner);
		repair_user(checker, owner);
		return;
	}
	say(checker,
	    usable_on != 0
		? "Only one of the reachable HSMs has both this key and the account of the user "
		  "who owns it. By default, the client needs two HSMs to use a key."
		: "None of the reachable HSMs has both this key and the account of the user who "
		  "owns it.");
	if (spread->missing_on != 0)
		load_key_repair(checker, key);
	else
		repair_user(checker, owner);
}

void rule_key_unusable(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const uint64_t reached = access_reachable_hsms(cluster);
	bool all_hsms_usable;

	if (cluster->is_from_lists && cluster->has_contents)
		checker_note_limit(checker,
		    "The inventory doesn't show how many HSMs have a copy of an inconsistent key.");
	if (cluster->is_from_lists)
		return;
	all_hsms_usable = reached == cluster->serving && !check_hsms_disagree(cluster);
	for (size_t i = 0; i < cluster->n_keys; i++) {
		if (!all_hsms_usable || cluster->keys[i].is_inconsistent)
			examine_key_access(checker, &cluster->keys[i], reached);
	}
}

void rule_locked_user(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	(void)checker_require(checker, SHOWN_USERS);
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (!user->is_locked || user->role == ROLE_INCONSISTENT)
			continue;
		finding_begin(checker, user->name);
		say_lock(checker, user->role == ROLE_ADMIN ? "Admin" : "Crypto user", user);
		repair_user(checker, user);
	}
}

/*
 * Returns true if the crypto user can log in. A lock on an HSM that the client can't reach doesn't
 * block the login.
 */
static bool can_log_in(const struct inventory *cluster, const struct inventory_user *user)
{
	return user && user->crypto_user_on != 0 &&
	       !(user->locked_on & access_reachable_hsms(cluster));
}

static void examine_owner(struct checker *checker, const struct key_record *key)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *owner = inventory_user(cluster, key->owner);
	bool is_usable = key->class == KEY_CLASS_PUBLIC;

	if (owner && owner->crypto_user_on != 0 && !(owner->locked_on & owner->crypto_user_on))
		return;
	for (size_t i = 0; i <= key->n_sharees; i++)
		is_usable |= can_log_in(
		    cluster, i == 0 ? owner : inventory_user(cluster, key->sharees[i - 1]));
	finding_begin_key(checker, key);
	if (!is_usable && !check_key_spread(cluster, key)->is_deleted)
		checker->severity = SEVERITY_CRITICAL;
	say(checker, is_usable ? "Nobody can manage the key, because its owner can't log in. "
			       : "Nobody can use the key, because its owner can't log in. ");
	if (!owner || owner->crypto_user_on == 0) {
		say(checker, "The cluster has no crypto user named %s.", key->owner);
		advise(checker, "To recover the key, create a cluster from an earlier backup that "
				"has both the user and the key.");
		return;
	}
	say_lock(checker, "User", owner);
	if (owner->lock_differs)
		say(checker, " localhsm assumes that a user can't log in if even one HSM has "
			     "locked the account. For details, search for PARTIAL_LOCK in the "
			     "localhsm-fidelity(7) man page.");
	repair_user(checker, owner);
}

void rule_key_owner(struct checker *checker)
{
	if (checker_require(checker, SHOWN_USERS))
		checker_for_each_key(checker, ATTRIBUTE(CLASS), examine_owner);
}
