/* Rules about what a single user, or a stolen password, can do. */
#include "lab/check/repair/repair.h"

#include "base/array.h"
#include "lab/plan.h"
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
	if (approvers_for_value(checker->cluster, value).lasting <= value) {
		advise(checker,
		    "Have at least %u admins register a key. Then set the quorum values of "
		    "the services user and quorum.",
		    value + 1);
		return;
	}
	advise(checker, "Enough admins have registered a key.");
	/* The other commands of admins are written for the quorum as it is. */
	if (has_user_repairs(checker) || hsms_disagree(checker->cluster)) {
		advise(checker, " Repair the users and the HSMs first. " NEXT_CHECK);
		return;
	}
	if (!by_admin(checker, QUORUM_QUORUM))
		return;
	for (enum quorum_service service = QUORUM_USER; service <= QUORUM_QUORUM; service++) {
		if (quorum[service] < value)
			step_cli(checker, "quorum", "token-sign", "set-quorum-value", "--service",
			    quorum_service_name(service), "--value", digit);
	}
}

void rule_admin_mfa(struct checker *checker)
{
	if (!shows(checker, SHOWN_USERS))
		return;
	for (size_t i = 0; i < checker->cluster->n_users; i++) {
		const struct inventory_user *user = &checker->cluster->users[i];

		if (user->role == ROLE_ADMIN && user->is_presumed) {
			not_checked(checker, "users",
			    "The lists do not show whether an admin has a second factor.");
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

/* An attacker can choose the HSM, so an attribute counts if any of them has it. */
static bool may_have(
    const struct inventory *cluster, const struct key_record *key, enum key_attribute attribute)
{
	const struct key_variance *variance = spread_of(cluster, key)->variance;

	return ((key->flags | key->disputed | (variance ? variance->attributes : 0)) &
		   ATTRIBUTE_BIT(attribute)) != 0;
}

static bool may_lack(
    const struct inventory *cluster, const struct key_record *key, enum key_attribute attribute)
{
	const struct key_variance *variance = spread_of(cluster, key)->variance;

	return ((~key->flags | key->disputed | (variance ? variance->attributes : 0)) &
		   ATTRIBUTE_BIT(attribute)) != 0;
}

static bool is_exportable(const struct inventory *cluster, const struct key_record *key)
{
	return key->class != KEY_CLASS_PUBLIC && may_have(cluster, key, ATTR_EXTRACTABLE);
}

/* The halves of RSA pairs, by their modulus. Only those can wrap. */

static const char *modulus_of(const struct key_record *key)
{
	return key_knows(key, KIND_FACTS) && key->spec.type == KEY_RSA ? key_evidence(key).digits
								       : NULL;
}

static void index_halves(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	checker->has_halves = true;
	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct key_half half = {modulus_of(&cluster->keys[i]), &cluster->keys[i]};

		if (half.modulus)
			*POOL_ADD(&checker->scratch, checker->halves, checker->n_halves) = half;
	}
	array_sort(checker->halves, checker->n_halves, sizeof(*checker->halves), compare_texts);
}

typedef bool half_test(const struct checker *checker, const struct key_record *half);

/* A key of the other class with the same modulus that passes the test, or NULL. */
static const struct key_record *find_half(
    struct checker *checker, const struct key_record *key, half_test *test)
{
	const char *modulus = modulus_of(key);

	if (!modulus)
		return NULL;
	if (!checker->has_halves)
		index_halves(checker);
	for (size_t i = array_lower_bound(&modulus, checker->halves, checker->n_halves,
		 sizeof(*checker->halves), compare_texts);
	     i < checker->n_halves && strcmp(checker->halves[i].modulus, modulus) == 0; i++) {
		const struct key_record *half = checker->halves[i].key;

		if (half->class != key->class && test(checker, half))
			return half;
	}
	return NULL;
}

static bool is_trusted(const struct checker *checker, const struct key_record *key)
{
	return may_have(checker->cluster, key, ATTR_TRUSTED);
}

static bool wraps_as_trusted(const struct checker *checker, const struct key_record *key)
{
	return is_trusted(checker, key) && may_have(checker->cluster, key, ATTR_WRAP);
}

static bool decrypts(const struct checker *checker, const struct key_record *key)
{
	return may_have(checker->cluster, key, ATTR_DECRYPT);
}

static bool has_finding(const struct checker *checker, const struct key_record *key)
{
	return checker->has_finding[key - checker->cluster->keys];
}

/* Returns whether steps of the owner may follow. */
static bool advise_change(struct checker *checker, const struct key_record *key, const char *advice)
{
	/* Each of many keys can have advice that nobody has asked for. */
	if (checker->severity < checker->least || checker->report->is_brief)
		return false;
	if (may_lack(checker->cluster, key, ATTR_MODIFIABLE) &&
	    key_knows(key, ATTRIBUTE(MODIFIABLE))) {
		advise(checker, "It is not modifiable, so only a new key can replace it.");
		return false;
	}
	bytes_append_text(&checker->advice, advice);
	if (key->is_inconsistent || has_doubtful_label(checker->cluster, key)) {
		advise(checker, " First make the HSMs agree about the key. " NEXT_CHECK);
		return false;
	}
	return true;
}

/* For a step that cannot be undone. Later ones on the key wait for it. */
static bool is_last_repair(struct checker *checker, const struct key_record *key, bool is_guarded)
{
	if (has_finding(checker, key) || find_half(checker, key, has_finding)) {
		advise(checker, " First repair the other findings of the key%s. " NEXT_CHECK,
		    key->class == KEY_CLASS_SECRET ? "" : " pair");
		return false;
	}
	checker->has_finding[key - checker->cluster->keys] = by_owner(checker, key, is_guarded);
	return has_finding(checker, key);
}

static void judge_extractable(struct checker *checker, const struct key_record *key)
{
	if (!is_exportable(checker->cluster, key) ||
	    !may_lack(checker->cluster, key, ATTR_WRAP_WITH_TRUSTED))
		return;
	found_key(checker, key);
	say(checker, "Its owner can wrap it with any key, and so take it out of the HSMs.");
	if (advise_change(checker, key, "Allow only trusted keys to wrap it. " FOR_GOOD) &&
	    is_last_repair(checker, key, true))
		step_key(checker, key, "wrap-with-trusted", "true");
}

void rule_extractable_key(struct checker *checker)
{
	for_each_key(checker,
	    ATTRIBUTE(CLASS) | ATTRIBUTE(EXTRACTABLE) | ATTRIBUTE(WRAP_WITH_TRUSTED),
	    judge_extractable);
}

/* A trusted key is there to wrap, so it is decrypt that goes. */
static void report_usage(struct checker *checker, const struct key_record *key,
    const struct key_record *half, bool trusted)
{
	found_key(checker, key);
	if (trusted)
		checker->severity = SEVERITY_WARNING;
	if (half) {
		say(checker, "Its %s half ", trusted ? "public" : "private");
		name_key(half, &checker->message);
		say(checker, trusted ? " can wrap another key, and this one can decrypt the result."
				     : " can decrypt the keys that this one wraps.");
	} else {
		say(checker, "Its users can wrap another key with it, and decrypt the result.");
	}
	if (trusted)
		say(checker, " %s is trusted, so wrap-with-trusted does not prevent that.",
		    half ? "That half" : "It");
	if (advise_change(checker, key, "Turn off the use that no application needs.") &&
	    by_owner(checker, key, true))
		step_key(checker, key, trusted ? "decrypt" : "wrap", "false");
}

/* The finding is about the half that its repair changes. */
static void judge_usage(struct checker *checker, const struct key_record *key)
{
	const bool wraps = may_have(checker->cluster, key, ATTR_WRAP);
	const struct key_record *half = NULL;

	if (wraps && decrypts(checker, key)) {
		/* KMS chooses the attributes of its keys, and wraps nothing with them. */
		if (is_trusted(checker, key) || !is_held_by_kms(checker->cluster, key->owner))
			report_usage(checker, key, NULL, is_trusted(checker, key));
		return;
	}
	if (key->class == KEY_CLASS_PRIVATE && decrypts(checker, key))
		half = find_half(checker, key, wraps_as_trusted);
	else if (key->class == KEY_CLASS_PUBLIC && wraps && !is_trusted(checker, key))
		half = find_half(checker, key, decrypts);
	if (half)
		report_usage(checker, key, half, key->class == KEY_CLASS_PRIVATE);
}

void rule_wrap_and_decrypt(struct checker *checker)
{
	for_each_key(
	    checker, ATTRIBUTE(WRAP) | ATTRIBUTE(DECRYPT) | ATTRIBUTE(TRUSTED), judge_usage);
}

static void judge_trusted(struct checker *checker, const struct key_record *key)
{
	const struct inventory *cluster = checker->cluster;
	const bool is_modifiable = may_have(cluster, key, ATTR_MODIFIABLE);
	const bool can_export = is_exportable(cluster, key);

	if (!(can_export || is_modifiable) ||
	    !(is_trusted(checker, key) ||
		(key->class == KEY_CLASS_PRIVATE && find_half(checker, key, is_trusted))))
		return;
	found_key(checker, key);
	say(checker, "%s is trusted, but its owner can %s.",
	    is_trusted(checker, key) ? "The key" : "The key's public half",
	    !can_export     ? "change what it may do"
	    : is_modifiable ? "export it, and change what it may do"
			    : "export it");
	if (can_export && !key_attribute_can_become(cluster->type, key->spec.type,
			      &(struct attribute_value){.attribute = ATTR_EXTRACTABLE})) {
		advise(checker, "On %s it stays extractable, so only a new key can replace it.",
		    hsm_type_name(cluster->type));
		return;
	}
	if (!advise_change(checker, key, "Fix its attributes. " FOR_GOOD) ||
	    !is_last_repair(checker, key, true))
		return;
	if (can_export)
		step_key(checker, key, "extractable", "false");
	step_key(checker, key, "modifiable", "false");
}

void rule_trusted_key(struct checker *checker)
{
	for_each_key(checker,
	    ATTRIBUTE(CLASS) | ATTRIBUTE(TRUSTED) | ATTRIBUTE(EXTRACTABLE) | ATTRIBUTE(MODIFIABLE),
	    judge_trusted);
}

static void judge_transport(struct checker *checker, const struct key_record *key)
{
	if (!key_knows(key, ATTRIBUTE(LABEL) | ATTRIBUTE(ID)) || !plan_is_transport_key(key))
		return;
	found_key(checker, key);
	say(checker, "It has the label and the id of a temporary key of a migration runbook.");
	if (may_lack(checker->cluster, key, ATTR_DESTROYABLE)) {
		advise(checker, "It is not destroyable, so no command deletes it.");
		return;
	}
	advise(checker, "Delete the key ");
	name_key(key, &checker->advice);
	advise(checker, ", unless that runbook is still at work.");
	if (is_last_repair(checker, key, false))
		step_key(checker, key, NULL, NULL);
}

void rule_transport_key(struct checker *checker)
{
	for_each_key(checker, ATTRIBUTE(LABEL) | ATTRIBUTE(ID), judge_transport);
}
