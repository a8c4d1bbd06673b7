/* Rules about HSMs that disagree, and about users who cannot work. */
#include "lab/check/checker.h"

#define ASK_THE_HSMS                                                                               \
	"Lists do not show which HSM is right. Repeat the last change while all HSMs answer."

/* Ends the message, and takes the repair that was found with the audit logs. */
static void explain_spread(struct checker *checker, const struct spread *spread)
{
	if (spread && spread->missing_on != 0) {
		say(checker, " It is missing on ");
		name_hsms(checker, spread->missing_on, &checker->message);
		say(checker, ".");
	}
	advise(checker, "%s", spread && spread->advice ? spread->advice : ASK_THE_HSMS);
	if (spread && spread->command)
		bytes_append_text(&checker->command, spread->command);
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
		explain_spread(checker, &user->spread);
	}
}

void rule_inconsistent_password(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->is_from_lists && cluster->has_contents)
		not_checked(checker, "Lists do not show whether the HSMs have the same passwords.");
	for (size_t i = 0; i < cluster->n_users; i++) {
		const struct inventory_user *user = &cluster->users[i];

		if (!user->password_differs)
			continue;
		found(checker, user->name);
		say(checker,
		    "The HSMs have different records of the password of %s, so logins may fail.",
		    user->name);
		explain_spread(checker, &user->spread);
	}
}

static void judge_quorum_value(struct checker *checker, enum quorum_service service)
{
	const struct inventory *cluster = checker->cluster;
	char value[sizeof("4294967295")];

	if (cluster->quorum_lower_on[service] == 0)
		return;
	(void)snprintf(value, sizeof(value), "%u", cluster->quorum[service]);
	found(checker, quorum_service_name(service));
	say(checker, "The quorum value of the service %s is %s, but lower on ",
	    quorum_service_name(service), value);
	name_hsms(checker, cluster->quorum_lower_on[service], &checker->message);
	say(checker, ".");
	advise(checker, "Set it again while all HSMs answer.");
	advise_admin(checker, QUORUM_QUORUM);
	step_cli(checker, "quorum", "token-sign", "set-quorum-value", "--service",
	    quorum_service_name(service), "--value", value);
}

void rule_inconsistent_policy(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;
	bool has_torn_anchor = false;

	if (cluster->is_from_lists && cluster->has_contents)
		not_checked(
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

	for (size_t i = 0; i < cluster->n_keys; i++) {
		if (!cluster->keys[i].is_inconsistent)
			continue;
		found_key(checker, &cluster->keys[i]);
		say(checker, "The HSMs disagree about the key.");
		if (cluster->is_from_lists)
			advise(checker, "AWS copies a missing key by itself. ");
		explain_spread(checker, cluster->key_spreads ? &cluster->key_spreads[i] : NULL);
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
		repair_lock(checker, user);
	}
}

static void judge_owner(struct checker *checker, const struct key_record *key)
{
	const struct inventory_user *owner = inventory_user(checker->cluster, key->owner);
	bool is_usable = key->class == KEY_CLASS_PUBLIC;

	/* A user of two roles may be the owner on some HSMs. */
	if (can_log_in(owner, ROLE_CRYPTO_USER) || (owner && owner->role == ROLE_INCONSISTENT))
		return;
	for (size_t i = 0; i < key->n_sharees; i++)
		is_usable |=
		    can_log_in(inventory_user(checker->cluster, key->sharees[i]), ROLE_CRYPTO_USER);
	found_key(checker, key);
	if (!is_usable)
		checker->severity = SEVERITY_CRITICAL;
	say(checker, "Nobody can %s the key: its owner ", is_usable ? "manage" : "use");
	if (owner && owner->role == ROLE_CRYPTO_USER) {
		say_lock(checker, owner);
		repair_lock(checker, owner);
	} else {
		say(checker, "%s is no crypto user of the cluster.", key->owner);
		advise(checker, "A cluster from an earlier backup may have that user and the key.");
	}
}

void rule_key_owner(struct checker *checker)
{
	if (shows(checker, SHOWN_USERS))
		for_each_key(checker, ATTRIBUTE(CLASS), judge_owner);
}
