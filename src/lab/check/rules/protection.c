/* Rules about what a single user, or a stolen password, can do. */
#include "lab/check/checker.h"

#include "lab/plan.h"
#include "localhsm/api-kms.h"
#include "localhsm/hsm-rules.h"

#include <string.h>

#define FOR_GOOD "That cannot be undone."

void rule_no_quorum(struct checker *checker)
{
	const unsigned *quorum = checker->cluster->quorum;
	const unsigned value = quorum[QUORUM_USER] > QUORUM_MIN ? quorum[QUORUM_USER] : QUORUM_MIN;
	const char digit[] = {(char)('0' + value), '\0'};

	if (!shows(checker, SHOWN_USERS | SHOWN_QUORUM) ||
	    (quorum[QUORUM_USER] >= QUORUM_MIN && quorum[QUORUM_QUORUM] >= quorum[QUORUM_USER]))
		return;
	found(checker, NULL);
	if (quorum[QUORUM_USER] < QUORUM_MIN)
		say(checker, "One admin alone can create users, and set the password of any user.");
	else
		say(checker,
		    "Managing users needs %u approvals, but lowering that value needs only %u.",
		    value, quorum[QUORUM_QUORUM]);
	/* With fewer approvers, a quorum is the greater risk. */
	if (count_admins(checker->cluster, true) <= value) {
		advise(checker,
		    "Have at least %u admins register a key. Then set the quorum values of "
		    "the services user and quorum.",
		    value + 1);
		return;
	}
	advise(checker, "Enough admins have registered a key.");
	advise_admin(checker, QUORUM_QUORUM);
	for (unsigned service = QUORUM_USER; service <= QUORUM_QUORUM; service++) {
		if (quorum[service] < value)
			step_cli(checker, "quorum", "token-sign", "set-quorum-value", "--service",
			    quorum_service_name((enum quorum_service)service), "--value", digit);
	}
}

void rule_admin_mfa(struct checker *checker)
{
	if (!shows(checker, SHOWN_USERS))
		return;
	for (size_t i = 0; i < checker->cluster->n_users; i++) {
		const struct inventory_user *user = &checker->cluster->users[i];

		if (user->role == ROLE_ADMIN && user->is_presumed) {
			not_checked(
			    checker, "The lists do not show whether an admin has a second factor.");
		} else if (user->role == ROLE_ADMIN && !user->mfa) {
			found(checker, user->name);
			say(checker, "The admin logs in with a password alone.");
			advise(checker,
			    "Register a key with 'user change-mfa token-sign'. Scripts can "
			    "then no longer log in as this admin with CLOUDHSM_PIN.");
		}
	}
}

/* Keys */

/* Only KMS may change its keys. */
static bool is_of_kms(const struct key_record *key)
{
	return strcmp(key->owner, KMS_USER) == 0;
}

static bool is_exportable(const struct key_record *key)
{
	return key->class != KEY_CLASS_PUBLIC && key_flag(key, ATTR_EXTRACTABLE);
}

/* Returns whether the owner can repair the key. */
static bool advise_change(struct checker *checker, const struct key_record *key, const char *advice)
{
	if (!key_flag(key, ATTR_MODIFIABLE)) {
		advise(checker, "It is not modifiable, so only a new key can replace it.");
		return false;
	}
	advise(checker, "%s", advice);
	advise_owner(checker, key);
	return true;
}

static void judge_extractable(struct checker *checker, const struct key_record *key)
{
	if (!is_exportable(key) || key_flag(key, ATTR_WRAP_WITH_TRUSTED) || is_of_kms(key))
		return;
	found_key(checker, key);
	say(checker, "Its owner can wrap it with any key, and so take it out of the HSMs.");
	if (advise_change(checker, key, "Allow only trusted keys to wrap it. " FOR_GOOD))
		step_key(checker, "wrap-with-trusted", "true");
}

void rule_extractable_key(struct checker *checker)
{
	for_each_key(checker,
	    ATTRIBUTE(CLASS) | ATTRIBUTE(EXTRACTABLE) | ATTRIBUTE(WRAP_WITH_TRUSTED),
	    judge_extractable);
}

static void judge_usage(struct checker *checker, const struct key_record *key)
{
	const bool is_trusted = key_flag(key, ATTR_TRUSTED);

	if (!key_flag(key, ATTR_WRAP) || !key_flag(key, ATTR_DECRYPT) || is_of_kms(key))
		return;
	found_key(checker, key);
	if (is_trusted)
		checker->severity = SEVERITY_WARNING;
	say(checker, "Its users can wrap another key with it, and decrypt the result.%s",
	    is_trusted ? " It is trusted, so wrap-with-trusted does not prevent that." : "");
	if (advise_change(checker, key, "Turn off the use that no application needs."))
		step_key(checker, is_trusted ? "decrypt" : "wrap", "false");
}

void rule_wrap_and_decrypt(struct checker *checker)
{
	for_each_key(
	    checker, ATTRIBUTE(WRAP) | ATTRIBUTE(DECRYPT) | ATTRIBUTE(TRUSTED), judge_usage);
}

static void judge_trusted(struct checker *checker, const struct key_record *key)
{
	const bool is_modifiable = key_flag(key, ATTR_MODIFIABLE);

	if (!key_flag(key, ATTR_TRUSTED) || !(is_exportable(key) || is_modifiable))
		return;
	found_key(checker, key);
	say(checker, "The key is trusted, but its owner can %s.",
	    !is_exportable(key) ? "change what it may do"
	    : is_modifiable     ? "export it, and change what it may do"
				: "export it");
	if (is_exportable(key) && !key_attribute_can_become(checker->cluster->type, key->spec.type,
				      &(struct attribute_value){.attribute = ATTR_EXTRACTABLE})) {
		advise(checker, "On %s it stays extractable, so only a new key can replace it.",
		    hsm_type_name(checker->cluster->type));
		return;
	}
	if (!advise_change(checker, key, "Fix its attributes. " FOR_GOOD))
		return;
	if (is_exportable(key))
		step_key(checker, "extractable", "false");
	step_key(checker, "modifiable", "false");
}

void rule_trusted_key(struct checker *checker)
{
	for_each_key(checker,
	    ATTRIBUTE(CLASS) | ATTRIBUTE(TRUSTED) | ATTRIBUTE(EXTRACTABLE) | ATTRIBUTE(MODIFIABLE),
	    judge_trusted);
}

static void judge_transport(struct checker *checker, const struct key_record *key)
{
	if (!plan_is_transport_key(key))
		return;
	found_key(checker, key);
	say(checker, "It has the label and the id of a temporary key of a migration runbook.");
	advise(checker, "Delete it, unless that runbook is still at work.");
	advise_owner(checker, key);
	step_key(checker, NULL, NULL);
}

void rule_transport_key(struct checker *checker)
{
	for_each_key(checker, ATTRIBUTE(LABEL) | ATTRIBUTE(ID), judge_transport);
}
