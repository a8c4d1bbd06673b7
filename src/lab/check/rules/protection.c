/* Implements the rules that limit the damage from a single malicious user or a stolen password. */
#include "lab/check/repair/repair.h"

#include "base/array.h"
#include "lab/plan.h"
#include "localhsm/hsm-rules.h"

#include <string.h>

#define IRREVERSIBLE "This change can't be undone."

void rule_no_quorum(struct checker *checker)
{
	const unsigned *quorum = checker->cluster->quorum;
	const unsigned value = quorum[QUORUM_USER] > QUORUM_MIN ? quorum[QUORUM_USER] : QUORUM_MIN;
	const char digit[] = {(char)('0' + value), '\0'};

	if (!checker_require(checker, SHOWN_USERS | SHOWN_QUORUM) ||
	    (quorum[QUORUM_USER] >= QUORUM_MIN && quorum[QUORUM_QUORUM] >= quorum[QUORUM_USER]))
		return;
	finding_begin(checker, NULL);
	if (quorum[QUORUM_USER] < QUORUM_MIN)
		say(checker, "Any admin can create users and reset any user's password without "
			     "another admin's approval.");
	else
		say(checker,
		    "Managing users requires %u approvals, but changing that requirement needs "
		    "only %u. As a result, a smaller group of admins could bypass the quorum by "
		    "lowering its value.",
		    value, quorum[QUORUM_QUORUM]);
	/*
	 * Suggest the command that sets a quorum only if there are more approvers than the quorum
	 * requires. Otherwise, losing one admin would cause a lockout.
	 */
	if (approvers_for_value(checker->cluster, value).ready_after_repairs <= value) {
		advise(checker,
		    "Ask at least %u admins to register a signing key. Then set the quorum values "
		    "for the 'user' and 'quorum' services.",
		    value + 1);
		return;
	}
	advise(checker, "Set the quorum values for the 'user' and 'quorum' services. The cluster "
			"already has enough admins with signing keys to meet these quorums.");
	/*
	 * Don't suggest a command that enables a quorum while other repairs are pending. Their
	 * commands don't request quorum approval, so they would fail once the quorum was enabled.
	 */
	if (repair_may_change_users(checker) || check_hsms_disagree(checker->cluster)) {
		advise(checker, " First fix any reported problems with user accounts, and any "
				"inconsistencies between the HSMs. " NEXT_CHECK);
		return;
	}
	if (!repair_run_as_admin(checker, QUORUM_QUORUM))
		return;
	for (enum quorum_service service = QUORUM_USER; service <= QUORUM_QUORUM; service++) {
		if (quorum[service] < value)
			step_cli(checker, "quorum", "token-sign", "set-quorum-value", "--service",
			    quorum_service_name(service), "--value", digit);
	}
}

/*
 * Reports a cluster in which one admin can change the mutual TLS settings. This rule is skipped if
 * user management has no quorum either, because the no-quorum rule reports that larger problem.
 */
void rule_no_mtls_quorum(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	if (cluster->quorum[QUORUM_USER] < QUORUM_MIN ||
	    !checker_require(checker, SHOWN_QUORUM | SHOWN_TYPE) ||
	    !hsm_type_has_quorum(cluster->type, QUORUM_CLUSTER) ||
	    cluster->quorum[QUORUM_CLUSTER] >= QUORUM_MIN)
		return;
	finding_begin(checker, NULL);
	say(checker, "A single admin can change the mutual TLS settings, because no quorum is "
		     "configured for the 'cluster' service.");
	advise(checker,
	    "Make sure that at least %d admins have registered a signing key, so that losing one "
	    "admin doesn't cause a lockout. Then run 'quorum token-sign set-quorum-value --service "
	    "cluster --value %d'.",
	    QUORUM_MIN + 1, QUORUM_MIN);
}

void rule_admin_mfa(struct checker *checker)
{
	if (!checker_require(checker, SHOWN_USERS))
		return;
	for (size_t i = 0; i < checker->cluster->n_users; i++) {
		const struct inventory_user *user = &checker->cluster->users[i];

		if (user->role == ROLE_ADMIN && user->is_presumed) {
			checker_note_missing(checker, "users",
			    "The inventory doesn't show whether every admin uses MFA.");
		} else if (user->role == ROLE_ADMIN && !user->mfa) {
			finding_begin(checker, user->name);
			say(checker,
			    "This admin doesn't use MFA, so a password is enough to log in.");
			advise(checker,
			    "Enable MFA with 'user change-mfa token-sign'. After that, scripts can "
			    "no longer log in as this admin with CLOUDHSM_PIN.");
		}
	}
}

/* Rules about key attributes */

/*
 * Returns true if the attribute is true on any HSM. One HSM is enough, because an attacker can
 * choose which HSM to use.
 */
static bool may_be_true(
    const struct inventory *cluster, const struct key_record *key, enum key_attribute attribute)
{
	const struct key_variance *variance = check_key_spread(cluster, key)->variance;

	return ((key->flags | key->disputed | (variance ? variance->attributes : 0)) &
		   ATTRIBUTE_BIT(attribute)) != 0;
}

static bool may_be_false(
    const struct inventory *cluster, const struct key_record *key, enum key_attribute attribute)
{
	const struct key_variance *variance = check_key_spread(cluster, key)->variance;

	return ((~key->flags | key->disputed | (variance ? variance->attributes : 0)) &
		   ATTRIBUTE_BIT(attribute)) != 0;
}

static bool is_exportable(const struct inventory *cluster, const struct key_record *key)
{
	return key->class != KEY_CLASS_PUBLIC && may_be_true(cluster, key, ATTR_EXTRACTABLE);
}

/*
 * Returns the modulus of an RSA key, which identifies its key pair, or NULL for other keys. RSA is
 * the only asymmetric algorithm that can wrap keys.
 */

static const char *modulus_of(const struct key_record *key)
{
	return key_knows(key, KIND_FACTS) && key->spec.type == KEY_RSA ? key_evidence(key).digits
								       : NULL;
}

static void index_rsa_keys(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	checker->has_rsa_index = true;
	for (size_t i = 0; i < cluster->n_keys; i++) {
		const struct rsa_key entry = {modulus_of(&cluster->keys[i]), &cluster->keys[i]};

		if (entry.modulus)
			*POOL_ADD(&checker->scratch, checker->rsa_keys, checker->n_rsa_keys) =
			    entry;
	}
	array_sort(
	    checker->rsa_keys, checker->n_rsa_keys, sizeof(*checker->rsa_keys), compare_texts);
}

typedef bool key_predicate(const struct checker *checker, const struct key_record *paired);

/*
 * Returns a key that forms an RSA key pair with 'key' and satisfies test(), or NULL if there is
 * none.
 */
static const struct key_record *find_paired_key(
    struct checker *checker, const struct key_record *key, key_predicate *test)
{
	const char *modulus = modulus_of(key);

	if (!modulus)
		return NULL;
	if (!checker->has_rsa_index)
		index_rsa_keys(checker);
	for (size_t i = array_lower_bound(&modulus, checker->rsa_keys, checker->n_rsa_keys,
		 sizeof(*checker->rsa_keys), compare_texts);
	    i < checker->n_rsa_keys && strcmp(checker->rsa_keys[i].modulus, modulus) == 0; i++) {
		const struct key_record *paired = checker->rsa_keys[i].key;

		if (paired->class != key->class && test(checker, paired))
			return paired;
	}
	return NULL;
}

static bool is_trusted(const struct checker *checker, const struct key_record *key)
{
	return may_be_true(checker->cluster, key, ATTR_TRUSTED);
}

static bool wraps_as_trusted(const struct checker *checker, const struct key_record *key)
{
	return is_trusted(checker, key) && may_be_true(checker->cluster, key, ATTR_WRAP);
}

static bool decrypts(const struct checker *checker, const struct key_record *key)
{
	return may_be_true(checker->cluster, key, ATTR_DECRYPT);
}

static bool has_finding(const struct checker *checker, const struct key_record *key)
{
	return checker->has_finding[key - checker->cluster->keys];
}

/*
 * Adds 'advice', a recommendation to change the key's attributes, to the current finding. If the
 * key isn't modifiable, recommends replacing the key instead. Returns true if the caller may also
 * add a repair command.
 */
static bool advise_change(struct checker *checker, const struct key_record *key, const char *advice)
{
	/*
	 * Don't build advice that won't be shown. This saves time if there are thousands of keys.
	 */
	if (checker->severity < checker->min_severity || checker->report->is_brief)
		return false;
	if (may_be_false(checker->cluster, key, ATTR_MODIFIABLE) &&
	    key_knows(key, ATTRIBUTE(MODIFIABLE))) {
		advise(checker, "The key's attributes can't be changed because it is not "
				"modifiable. To fix the problem, replace the key.");
		return false;
	}
	bytes_append_text(&checker->advice, advice);
	if (key->is_inconsistent || check_has_ambiguous_label(checker->cluster, key)) {
		advise(checker, " First make the key consistent across all HSMs. " NEXT_CHECK);
		return false;
	}
	return true;
}

/*
 * Returns true if we can suggest a command that changes the key irreversibly. The key's owner must
 * be able to run the command, and no other problem may have been reported for the key or its key
 * pair.
 */
static bool allows_irreversible_repair(
    struct checker *checker, const struct key_record *key, bool needs_quorum)
{
	if (has_finding(checker, key) || find_paired_key(checker, key, has_finding)) {
		advise(checker, " %s " NEXT_CHECK,
		    key->class == KEY_CLASS_SECRET
			? "First fix the other problems that are reported for this key."
			: "First fix the other problems that are reported for this key pair.");
		return false;
	}
	checker->has_finding[key - checker->cluster->keys] =
	    repair_run_as_owner(checker, key, needs_quorum);
	return has_finding(checker, key);
}

/*
 * Returns true if the key is a trusted wrapping key that will remain usable for exporting
 * 'wrap-with-trusted' keys. RSA keys don't qualify, because we haven't confirmed that AWS supports
 * them for this purpose. Transport keys don't qualify either, because they will be deleted.
 */
static bool is_lasting_trusted_key(const struct inventory *cluster, const struct key_record *key)
{
	return key->spec.type == KEY_AES &&
	       key_knows(key, ATTRIBUTE(TRUSTED) | ATTRIBUTE(LABEL) | ATTRIBUTE(ID)) &&
	       !may_be_false(cluster, key, ATTR_TRUSTED) && !key->is_inconsistent &&
	       !plan_is_transport_key(key);
}

static void add_wrapping_key(struct checker *checker, const struct key_record *key, size_t index)
{
	struct wrapping_keys *keys = &checker->wrapping_keys[index];

	*(is_lasting_trusted_key(checker->cluster, key) ? &keys->trusted : &keys->untrusted) = key;
}

static void find_wrapping_keys(struct checker *checker)
{
	const struct inventory *cluster = checker->cluster;

	checker->wrapping_keys =
	    pool_array(&checker->scratch, cluster->n_users + 1, sizeof(*checker->wrapping_keys));
	for (size_t i = 0; checker->wrapping_keys && i < cluster->n_keys; i++) {
		const struct key_record *key = &cluster->keys[i];

		if (!key_is_described(key) ||
		    (key_knows(key, ATTRIBUTE(WRAP)) && !may_be_true(cluster, key, ATTR_WRAP)))
			continue;
		if (key->class == KEY_CLASS_PUBLIC)
			add_wrapping_key(checker, key, cluster->n_users);
		for (size_t j = 0; key->class == KEY_CLASS_SECRET && j <= key->n_sharees; j++) {
			const struct inventory_user *user =
			    inventory_user(cluster, j == 0 ? key->owner : key->sharees[j - 1]);

			if (user)
				add_wrapping_key(checker, key, (size_t)(user - cluster->users));
		}
	}
}

/*
 * Returns true if setting 'wrap-with-trusted' on the key wouldn't break its owner's existing ways
 * of exporting it. Otherwise, explains the problem in the finding's advice and returns false.
 */
static bool keeps_exports_working(struct checker *checker, const struct key_record *key)
{
	const struct inventory *cluster = checker->cluster;
	const struct inventory_user *owner = inventory_user(cluster, key->owner);
	struct wrapping_keys keys = {NULL, NULL};

	if (owner && checker->wrapping_keys) {
		keys = checker->wrapping_keys[owner - cluster->users];
		if (!keys.untrusted)
			keys.untrusted = checker->wrapping_keys[cluster->n_users].untrusted;
	}
	if (keys.untrusted)
		advise(checker,
		    " No repair command is shown, because setting 'wrap-with-trusted' could break "
		    "exports that use wrapping key %s.",
		    checker_key_name(checker, keys.untrusted));
	else if (keys.trusted == key || (!keys.trusted && is_trusted(checker, key)))
		advise(checker, " No repair command is shown, because this key is itself trusted. "
				"If you need to export it, first make sure that its owner has "
				"another trusted AES wrapping key.");
	else if (!keys.trusted)
		advise(checker, " No repair command is shown, because the key's owner doesn't have "
				"a trusted AES wrapping key. Setting 'wrap-with-trusted' to true "
				"now would prevent the owner from exporting the key.");
	return !keys.untrusted && keys.trusted && keys.trusted != key;
}

static void examine_extractable(struct checker *checker, const struct key_record *key)
{
	if (!is_exportable(checker->cluster, key) ||
	    !may_be_false(checker->cluster, key, ATTR_WRAP_WITH_TRUSTED))
		return;
	finding_begin_key(checker, key);
	say(checker, "The owner can export this key from the cluster by wrapping it with any key, "
		     "including a key that isn't trusted.");
	if (advise_change(checker, key,
		"To allow exports only with trusted wrapping keys, set the key's "
		"'wrap-with-trusted' attribute to true. Don't do this if you need to export the "
		"key with an untrusted or temporary wrapping key. " IRREVERSIBLE) &&
	    keeps_exports_working(checker, key) && allows_irreversible_repair(checker, key, true))
		repair_add_key_step(checker, key, "wrap-with-trusted", "true");
}

void rule_extractable_key(struct checker *checker)
{
	find_wrapping_keys(checker);
	checker_for_each_key(checker,
	    ATTRIBUTE(CLASS) | ATTRIBUTE(EXTRACTABLE) | ATTRIBUTE(WRAP_WITH_TRUSTED),
	    examine_extractable);
}

/*
 * Reports a key that can both wrap and decrypt. The finding has no repair command, because the
 * cluster doesn't show which of the two operations applications rely on.
 */
static void report_usage(struct checker *checker, const struct key_record *key,
    const struct key_record *paired, bool trusted)
{
	finding_begin_key(checker, key);
	if (trusted)
		checker->severity = SEVERITY_WARNING;
	if (!paired)
		say(checker, "A user can wrap a sensitive key with this key, and then decrypt the "
			     "result. That reveals the sensitive key in plaintext.");
	else if (trusted)
		say(checker,
		    "This private key can decrypt any key that is wrapped with public key %s. A "
		    "user can therefore obtain other keys in plaintext.",
		    checker_key_name(checker, paired));
	else
		say(checker,
		    "Private key %s can decrypt any key that is wrapped with this public key. A "
		    "user can therefore obtain other keys in plaintext.",
		    checker_key_name(checker, paired));
	if (trusted)
		say(checker, " Because the wrapping key is trusted, it can even expose keys that "
			     "have 'wrap-with-trusted' set to true.");
	(void)advise_change(checker, key,
	    "Find out which of the 'wrap' and 'decrypt' attributes your applications need. Set the "
	    "unneeded attribute to false with 'key set-attribute'. No repair command is shown, "
	    "because localhsm can't tell whether your applications use the key for wrapping or for "
	    "decryption.");
}

/*
 * Reports a key or key pair that can both wrap and decrypt. For a key pair, the finding normally
 * names the public key. If the public key is trusted, the finding names the private key instead.
 */
static void examine_usage(struct checker *checker, const struct key_record *key)
{
	const bool wraps = may_be_true(checker->cluster, key, ATTR_WRAP);
	const struct key_record *paired = NULL;

	if (wraps && decrypts(checker, key)) {
		/*
		 * Don't report a key that belongs to KMS, unless its 'trusted' attribute is set.
		 * KMS chooses the attributes of its keys, and never uses them for wrapping.
		 */
		if (is_trusted(checker, key) || !check_is_kms_user(checker->cluster, key->owner))
			report_usage(checker, key, NULL, is_trusted(checker, key));
		return;
	}
	if (key->class == KEY_CLASS_PRIVATE && decrypts(checker, key))
		paired = find_paired_key(checker, key, wraps_as_trusted);
	else if (key->class == KEY_CLASS_PUBLIC && wraps && !is_trusted(checker, key))
		paired = find_paired_key(checker, key, decrypts);
	if (paired)
		report_usage(checker, key, paired, key->class == KEY_CLASS_PRIVATE);
}

void rule_wrap_and_decrypt(struct checker *checker)
{
	checker_for_each_key(
	    checker, ATTRIBUTE(WRAP) | ATTRIBUTE(DECRYPT) | ATTRIBUTE(TRUSTED), examine_usage);
}

/* Returns true for a trusted key, and for the private key that belongs to a trusted public key. */
static bool guards_trusted_exports(struct checker *checker, const struct key_record *key)
{
	return is_trusted(checker, key) ||
	       (key->class == KEY_CLASS_PRIVATE && find_paired_key(checker, key, is_trusted));
}

static void say_trusted(struct checker *checker, const struct key_record *key)
{
	say(checker, is_trusted(checker, key)
			 ? "The key is trusted."
			 : "This private key is paired with a trusted public key.");
}

static bool is_trusted_unwrapping_key(struct checker *checker, const struct key_record *key)
{
	return key->class != KEY_CLASS_PUBLIC && may_be_true(checker->cluster, key, ATTR_UNWRAP) &&
	       guards_trusted_exports(checker, key);
}

static void examine_trusted(struct checker *checker, const struct key_record *key)
{
	const struct inventory *cluster = checker->cluster;
	const bool is_modifiable = may_be_true(cluster, key, ATTR_MODIFIABLE);
	const bool can_export = is_exportable(cluster, key);

	if (!(can_export || is_modifiable) || !guards_trusted_exports(checker, key))
		return;
	finding_begin_key(checker, key);
	say_trusted(checker, key);
	if (can_export)
		say(checker, " The owner can export this key. Anyone who obtains this key can "
			     "decrypt wrapped keys outside the cluster.");
	if (is_modifiable)
		say(checker,
		    " The owner can change this key's attributes without an admin's approval.");
	if (!can_export && is_trusted_unwrapping_key(checker, key) &&
	    !key_flag(key, ATTR_UNWRAP_TEMPLATE)) {
		(void)advise_change(checker, key,
		    "If the key has no unwrap template, and you will never need it to unwrap keys, "
		    "first set its 'unwrap' attribute to false. If you do need to unwrap keys, "
		    "create a replacement key that has a template. "
		    "When the key has a template or can't unwrap, set its 'modifiable' attribute "
		    "to false. No repair command is "
		    "shown, because you can't change the 'unwrap' attribute after you make the key "
		    "unmodifiable.");
	} else if (!can_export) {
		if (advise_change(checker, key,
			"Set the key's 'modifiable' attribute to false. " IRREVERSIBLE) &&
		    allows_irreversible_repair(checker, key, true))
			repair_add_key_step(checker, key, "modifiable", "false");
	} else if (key_attribute_can_become(cluster->type, key->spec.type,
		       &(struct attribute_value){.attribute = ATTR_EXTRACTABLE})) {
		(void)advise_change(checker, key,
		    "If you will never need to export this key, set its 'extractable' attribute to "
		    "false with 'key set-attribute'. No repair command is shown, because this "
		    "change is permanent. Once a key is non-extractable, you can never wrap the "
		    "key to export or migrate it.");
	} else {
		advise(checker,
		    "On %s HSMs, you can't make an existing key non-extractable. To fix the "
		    "problem, replace the key.",
		    hsm_type_name(cluster->type));
	}
}

void rule_trusted_key(struct checker *checker)
{
	checker_for_each_key(checker,
	    ATTRIBUTE(CLASS) | ATTRIBUTE(TRUSTED) | ATTRIBUTE(EXTRACTABLE) | ATTRIBUTE(MODIFIABLE),
	    examine_trusted);
}

static void examine_unwrap(struct checker *checker, const struct key_record *key)
{
	if (!is_trusted_unwrapping_key(checker, key) || key_flag(key, ATTR_UNWRAP_TEMPLATE))
		return;
	if (key_is_from_lists(key)) {
		checker_note_limit(
		    checker, pool_format(&checker->scratch,
				 "Trusted key %s can unwrap keys, but the inventory doesn't show "
				 "whether the key has an unwrap template. Check its "
				 "CKA_UNWRAP_TEMPLATE attribute with PKCS #11.",
				 checker_key_name(checker, key)));
		return;
	}
	finding_begin_key(checker, key);
	say_trusted(checker, key);
	say(checker,
	    " This key can unwrap other keys, but has no unwrap template. A user could copy a "
	    "protected key by wrapping it and then unwrapping it. Without a template, nothing "
	    "stops a user from setting 'wrap-with-trusted' to false on the unwrapped key. The "
	    "unwrapped key can then be exported with any wrapping key.");
	advise(checker, "Use PKCS #11 to create a replacement key whose CKA_UNWRAP_TEMPLATE sets "
			"CKA_WRAP_WITH_TRUSTED to true. Alternatively, if you never need to unwrap "
			"with this key, set its 'unwrap' attribute to false.");
}

void rule_trusted_unwrap(struct checker *checker)
{
	checker_for_each_key(
	    checker, ATTRIBUTE(CLASS) | ATTRIBUTE(TRUSTED) | ATTRIBUTE(UNWRAP), examine_unwrap);
}

static void examine_transport(struct checker *checker, const struct key_record *key)
{
	if (!key_knows(key, ATTRIBUTE(LABEL) | ATTRIBUTE(ID)) || !plan_is_transport_key(key))
		return;
	finding_begin_key(checker, key);
	say(checker,
	    "The key's label and ID identify it as a transport key that the runbook created.");
	if (may_be_false(checker->cluster, key, ATTR_DESTROYABLE)) {
		advise(checker,
		    "The key can't be deleted while its 'destroyable' attribute is false.");
		return;
	}
	advise(checker, "Delete key %s, unless the migration is still in progress.",
	    checker_key_name(checker, key));
	if (allows_irreversible_repair(checker, key, false))
		repair_add_key_step(checker, key, NULL, NULL);
}

void rule_transport_key(struct checker *checker)
{
	checker_for_each_key(checker, ATTRIBUTE(LABEL) | ATTRIBUTE(ID), examine_transport);
}
