/* Rules about HSMs that disagree, and about users who cannot work. */
#include "lab/check/repair/repair.h"

static void say_missing(struct checker *checker, const struct spread *spread)
{
	if (spread->missing_on == 0)
		return;
	say(checker, " It is missing on ");
	name_hsms(checker, spread->missing_on, &checker->message);
	say(checker, ".");
}

/* Takes the repair that check_find_repairs has found. */
static void load_key_repair(struct checker *checker, const struct spread *spread)
{
	if (spread->advice)
		repair_load(checker, spread);
	else
		advise(checker, "AWS copies a missing key by itself. " ASK_THE_HSMS);
}

static void say_lock(struct checker *checker, const struct inventory_user *user)
{
	say(checker, "%s is locked", user->name);
	if (user->lock_differs) {
		say(checker, " on ");
		name_hsms(checker, user->locked_on, &checker->message);
	}
	say(checker, ".");
}

void rule_inconsistent_user(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	(void)shows(checker, SHOWN_USERS);
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (!user->is_inconsistent)
			continue;
		found(checker, user->name);
		say(checker, "The HSMs disagree about the %s %s.",
		    user->role == ROLE_INCONSISTENT ? "role of"
		    : user->lock_differs            ? "lock of"
						    : "user",
		    user->name);
		say_missing(checker, &user->spread);
		repair_user(checker, user);
	}
}

void rule_inconsistent_password(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->is_from_lists && cluster->has_contents)
		cannot_check(
		    checker, "Lists do not show whether the HSMs have the same passwords.");
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (!user->password_differs)
			continue;
		found(checker, user->name);
		say(checker,
		    "The HSMs have different records of the password of %s, so logins may fail.",
		    user->name);
		repair_user(checker, user);
	}
}

static void judge_quorum_value(struct checker *checker, enum quorum_service service)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->quorum_lower_on[service] == 0)
		return;
	found(checker, quorum_service_name(service));
	say(checker, "The quorum value of the service %s is %u, but lower on ",
	    quorum_service_name(service), cluster->quorum[service]);
	name_hsms(checker, cluster->quorum_lower_on[service], &checker->message);
	say(checker, ".");
	repair_quorum_value(checker, service);
}

void rule_inconsistent_policy(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	bool has_torn_anchor = false;

	if (cluster->is_from_lists && cluster->has_contents)
		cannot_check(
		    checker, "Lists do not show whether the HSMs have the same quorum values.");
	for (unsigned service = 0; service < QUORUM_VALUES; service++)
		judge_quorum_value(checker, (enum quorum_service)service);
	for (size_t i = 0; i < cluster->n_anchors; i++)
		has_torn_anchor |= cluster->anchors[i].is_inconsistent;
	if (has_torn_anchor) {
		found(checker, "trust-anchors");
		say(checker, "The HSMs have different trust anchors.");
		advise(checker,
		    "As an admin, register or deregister the anchor again while all HSMs "
		    "answer. 'cluster mtls list-trust-anchors' shows it.");
	}
	if (cluster->mtls_level == MTLS_INCONSISTENT) {
		found(checker, "mtls-enforcement");
		say(checker, "Mutual TLS is enforced only on ");
		name_hsms(checker, cluster->mtls_enforced_on, &checker->message);
		say(checker, ".");
		advise(checker,
		    "As the user admin, repeat 'cluster mtls set-enforcement' from a client "
		    "with a certificate.");
	}
}

void rule_inconsistent_key(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	size_t doubts = 0;

	for (size_t i = 0; i < cluster->n_keys; i++) {
		if (has_doubtful_label(cluster, &cluster->keys[i]) && doubts++ == 0)
			cannot_check(checker, "Lists do not tell a key with the label "
					      "'inconsistent' from one whose labels differ.");
		if (!cluster->keys[i].is_inconsistent)
			continue;
		found_key(checker, &cluster->keys[i]);
		say(checker, "The HSMs disagree about the key.");
		say_missing(checker, spread_of(cluster, &cluster->keys[i]));
		if (cluster->is_from_lists && cluster->keys[i].disputed != 0)
			advise(checker, ASK_THE_HSMS);
		else
			load_key_repair(checker, spread_of(cluster, &cluster->keys[i]));
	}
}

/* The most HSMs among these that are sure to take one password of the user. */
static size_t count_one_login(const struct inventory_user *user, uint64_t hsms)
{
	size_t most = user->same_password ? 0 : count_hsms(hsms);

	for (uint64_t rest = hsms; user->same_password && rest != 0; rest &= rest - 1) {
		const size_t count = count_hsms(hsms & user->same_password[__builtin_ctzll(rest)]);

		most = count > most ? count : most;
	}
	return most;
}

static void judge_reach(struct checker *checker, const struct key_record *key, uint64_t reached)
{
	const struct inventory *cluster = checker->cluster;
	const size_t needed = cluster->client.takes_one_hsm ? 1 : HSMS_FOR_KEYS;
	const struct spread *spread = spread_of(cluster, key);
	const struct inventory_user *owner = inventory_user(cluster, key->owner);
	const uint64_t usable_on = owner ? reached & spread->held_by & owner->crypto_user_on : 0;

	if (!owner || spread->is_deleted || count_hsms(reached) < needed ||
	    count_one_login(owner, usable_on) >= needed || is_held_by_kms(cluster, key->owner))
		return;
	found_key(checker, key);
	if (count_hsms(usable_on) >= needed) {
		checker->severity = SEVERITY_WARNING;
		say(checker,
		    "The key needs two HSMs that take one password of %s, and there may be none.",
		    key->owner);
		repair_user(checker, owner);
		return;
	}
	say(checker,
	    usable_on != 0
		? "Only one HSM that answers has the key, and the key availability check needs two."
		: "No HSM that answers has the key.");
	if (spread->missing_on != 0)
		load_key_repair(checker, spread);
	else
		repair_user(checker, owner);
}

void rule_key_unusable(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	const uint64_t reached = reached_hsms(cluster);
	bool is_whole;

	if (cluster->is_from_lists && cluster->has_contents)
		cannot_check(checker, "Lists do not show how many HSMs have an inconsistent key.");
	if (cluster->is_from_lists)
		return;
	is_whole = reached == cluster->serving && !hsms_disagree(cluster);
	for (size_t i = 0; i < cluster->n_keys; i++) {
		if (!is_whole || cluster->keys[i].is_inconsistent)
			judge_reach(checker, &cluster->keys[i], reached);
	}
}

void rule_locked_user(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	(void)shows(checker, SHOWN_USERS);
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (!user->is_locked || user->role == ROLE_INCONSISTENT)
			continue;
		found(checker, user->name);
		say(checker, "The %s ", user->role == ROLE_ADMIN ? "admin" : "crypto user");
		say_lock(checker, user);
		repair_user(checker, user);
	}
}

/* A lock on an HSM that does not answer, or that refuses the client, stops no login yet. */
static bool can_log_in(const struct inventory *cluster, const struct inventory_user *user)
{
	return user && user->crypto_user_on != 0 && !(user->locked_on & reached_hsms(cluster));
}

static void judge_owner(struct checker *checker, const struct key_record *key)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *owner = inventory_user(cluster, key->owner);
	bool is_usable = key->class == KEY_CLASS_PUBLIC;

	if (owner && owner->crypto_user_on != 0 && !(owner->locked_on & owner->crypto_user_on))
		return;
	for (size_t i = 0; i <= key->n_sharees; i++)
		is_usable |= can_log_in(
		    cluster, i == 0 ? owner : inventory_user(cluster, key->sharees[i - 1]));
	found_key(checker, key);
	if (!is_usable && !spread_of(cluster, key)->is_deleted)
		checker->severity = SEVERITY_CRITICAL;
	say(checker, "Nobody can %s the key: its owner ", is_usable ? "manage" : "use");
	if (!owner || owner->crypto_user_on == 0) {
		say(checker, "%s is no crypto user of the cluster.", key->owner);
		advise(checker, "A cluster from an earlier backup may have that user and the key.");
		return;
	}
	say_lock(checker, owner);
	if (owner->lock_differs)
		say(checker, " That the others refuse the login too is a guess (PARTIAL_LOCK).");
	repair_user(checker, owner);
}

void rule_key_owner(struct checker *checker)
{
	if (shows(checker, SHOWN_USERS))
		for_each_key(checker, ATTRIBUTE(CLASS), judge_owner);
}
