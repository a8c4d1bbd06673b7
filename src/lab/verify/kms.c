/* Verifies a migration to AWS KMS by finding each planned key in kms-keys.json. */
#include "lab/verify/private.h"

#include "base/text.h"
#include "base/time.h"
#include "json/json.h"

#include <string.h>

/* The characters of a label that the runbook copies into a description unchanged. */
#define UNESCAPED "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-~ "

static const char *skip_text(const char *text, const char *beginning)
{
	return text && strncmp(text, beginning, strlen(beginning)) == 0 ? text + strlen(beginning)
									: NULL;
}

/*
 * Returns the CloudHSM key reference in a KMS key's description, or 0 if there is none. The runbook
 * writes descriptions in the format "CloudHSM key 0xREF of CLUSTER-ID (...): LABEL".
 */
static uint64_t described_reference(const struct verification *verification, const char *text)
{
	uint64_t reference = 0;

	text = skip_text(text, "CloudHSM key ");
	if (!text || !key_reference_parse(text, &reference, &text))
		return 0;
	text = skip_text(text, " of ");
	return skip_text(skip_text(text, verification->source.id), " (") ? reference : 0;
}

static void read_kms_key(struct verification *verification, const struct json *object)
{
	const struct json *metadata = json_member(object, "KeyMetadata");
	const char *public_key = json_text(object, "PublicKey");
	struct kms_key *key =
	    POOL_ADD(&verification->pool, verification->kms_keys, verification->n_kms_keys);
	struct bytes spki = BYTES_INIT;

	key->arn = pool_text(&verification->pool, json_text(metadata, "Arn"));
	key->description = pool_text(&verification->pool, json_text(metadata, "Description"));
	key->state = pool_text(&verification->pool, json_text(metadata, "KeyState"));
	key->spec = pool_text(&verification->pool, json_text(metadata, "KeySpec"));
	key->usage = pool_text(&verification->pool, json_text(metadata, "KeyUsage"));
	key->expires = strcmp(json_text(metadata, "ExpirationModel"), "KEY_MATERIAL_EXPIRES") == 0;
	key->facts.reference = described_reference(verification, key->description);
	key->original = key->facts.reference;
	if (*key->arn == '\0' || *key->state == '\0' ||
	    (*public_key != '\0' &&
		!(bytes_from_base64(&spki, public_key, strlen(public_key)) &&
		    verify_parse_public_key(&verification->pool, &spki, &key->facts))))
		verify_fail(verification, TOPIC_LISTS,
		    "The KMS key on line %zu of " KMS_LIST
		    " can't be parsed. Run the 'collect' script again with '--kms %s'.",
		    json_line(object), verification->destination.region);
	bytes_done(&spki);
}

void verify_read_kms_keys(struct verification *verification, const struct json *list)
{
	const struct json *keys = json_member(list, "keys");
	const char *date = json_text(list, "date");

	if (!keys || json_type_of(keys) != JSON_ARRAY ||
	    strcmp(json_text(list, "region"), verification->destination.region) != 0)
		return;
	if (verification->has_kms_list) {
		verify_fail(verification, TOPIC_LISTS,
		    "The inventory has more than one " KMS_LIST
		    " file, and only the first was used. Remove the outdated files.");
		return;
	}
	verification->has_kms_list = true;
	if (*date != '\0' && !time_parse(date, TIME_RFC3339, &verification->kms_listed_at))
		verify_fail(verification, TOPIC_LISTS,
		    "The date in " KMS_LIST
		    " can't be parsed. Run 'collect --kms %s' with the same output directory.",
		    verification->destination.region);
	verification->n_unreadable_kms_keys = json_count(json_member(list, "unreadable"));
	for (const struct json *at = json_first(keys); at; at = json_next(at))
		read_kms_key(verification, at);
	array_sort(verification->kms_keys, verification->n_kms_keys, sizeof(struct kms_key),
	    compare_texts);
}

static bool awaits_deletion(const struct kms_key *key)
{
	return strcmp(key->state, "PendingDeletion") == 0 ||
	       strcmp(key->state, "PendingReplicaDeletion") == 0;
}

static bool has_material(const struct kms_key *key)
{
	return !awaits_deletion(key) && strcmp(key->state, "PendingImport") != 0;
}

static bool differs(const char *planned, const char *listed)
{
	return planned && strcmp(planned, listed) != 0;
}

static bool is_in_results(const struct planned_key *key, const struct kms_key *candidate)
{
	return key->runbook_result &&
	       strcmp(key->runbook_result->new_reference, candidate->arn) == 0;
}

/*
 * Scores a KMS key as a match for a planned key. Repeating a migration can create several KMS keys
 * for one CloudHSM key, and the highest score wins.
 */
static unsigned rank(const struct planned_key *key, const struct kms_key *candidate)
{
	const bool fits = !differs(key->kms_spec, candidate->spec) &&
			  !differs(key->kms_usage, candidate->usage) &&
			  key_differences(&key->wanted, &candidate->facts, ALL_FACTS) == 0;

	return 8U * has_material(candidate) + 4U * fits + 2U * is_in_results(key, candidate) +
	       (strcmp(candidate->state, "Enabled") == 0);
}

/* Keep this in sync with key_fingerprint() in scripts/migrate/runbook/ledger.py. */
static bool has_recorded_fingerprint(
    struct verification *verification, const struct planned_key *key, const char *spec)
{
	const struct key_record *current = key->on_source;
	struct bytes text = BYTES_INIT;
	const char *digest;

	bytes_append_format(&text, "%s\n%s\n%s\n%s\n%s\n",
	    or_empty(key_value(current, ATTR_KEY_TYPE)), key_value(current, ATTR_CLASS),
	    key_value(current, ATTR_CHECK_VALUE),
	    or_empty(key_value(current, ATTR_KEY_LENGTH_BYTES)), spec);
	digest = verify_sha256(verification, &text);
	bytes_done(&text);
	return starts_with(digest, key->recorded_fingerprint);
}

/* Returns true if a description that the runbook wrote ends with this label, percent-encoded. */
static bool describes_label(struct pool *pool, const char *description, const char *label)
{
	const char *described = strstr(description, "): ");
	struct bytes text = BYTES_INIT;

	bytes_append_text(&text, "): ");
	for (const unsigned char *at = (const unsigned char *)label; *at != '\0'; at++)
		bytes_append_format(&text, strchr(UNESCAPED, *at) ? "%c" : "%%%02X", *at);
	return strcmp(pool_take(pool, &text), or_empty(described)) == 0;
}

/*
 * Returns false if a KMS key that names a secret key's reference appears to hold an earlier key
 * that had it. KMS shows no key check value, so this compares the recorded one, or else the label
 * in the description. Keep this rule in sync with may_hold() in
 * scripts/migrate/runbook/kms_keys.py.
 */
static bool may_hold(struct verification *verification, const struct planned_key *key,
    const struct kms_key *candidate)
{
	const struct key_record *current = key->on_source;

	if (!current || !key_is_described(current) || current->class != KEY_CLASS_SECRET)
		return true;
	if (key->recorded_fingerprint && strcmp(key->recorded_arn, candidate->arn) == 0 &&
	    key_evidence(current).digits)
		return has_recorded_fingerprint(verification, key, candidate->spec);
	if (key->is_required) /* The runbook compares such a key by importing it again. */
		return true;
	return !(current->is_generated && key_flag(current, ATTR_NEVER_EXTRACTABLE)) &&
	       (candidate->facts.reference == 0 ||
		   describes_label(&verification->pool, candidate->description,
		       or_empty(key_value(current, ATTR_LABEL))));
}

/*
 * Returns true if the KMS key 'candidate' may be matched with 'key' from the migration plan. A key
 * that is excluded or can no longer be exported may still have a match, because an earlier
 * migration may have imported it into KMS.
 */
static bool may_match(const struct planned_key *key, const struct kms_key *candidate)
{
	if (key->waiver == WAIVER_FILTER || key->waiver == WAIVER_USER)
		return has_material(candidate) &&
		       key_differences(&key->wanted, &candidate->facts, ALL_FACTS) == 0;
	return key->is_required || (key->waiver == WAIVER_FINAL && !awaits_deletion(candidate));
}

static void keep_best_match(
    struct verification *verification, struct planned_key *key, struct kms_key *candidate)
{
	if (key && may_match(key, candidate) && key->private_key == 0 &&
	    may_hold(verification, key, candidate) &&
	    (!key->kms_key || rank(key, candidate) > rank(key, key->kms_key)))
		key->kms_key = candidate;
}

struct kms_key *verify_find_kms_key(const struct verification *verification, const char *arn)
{
	const struct kms_key wanted = {.arn = or_empty(arn)};

	return array_find(&wanted, verification->kms_keys, verification->n_kms_keys, sizeof(wanted),
	    compare_texts);
}

/*
 * Finds an earlier import that no description names. Either the description was edited, or the key
 * is the public key of an imported key pair.
 */
static void pair_recorded_import(struct verification *verification, struct planned_key *key)
{
	struct kms_key *recorded = verify_find_kms_key(verification, key->recorded_arn);

	if (!recorded || key_differences(&key->wanted, &recorded->facts, ALL_FACTS) != 0)
		return;
	if ((key_evidence(&recorded->facts).digits && key_evidence(&key->wanted).digits) ||
	    (recorded->facts.reference == 0 && !is_public_key(key)))
		keep_best_match(verification, key, recorded);
}

/*
 * Matches each key in the migration plan with a KMS key, using the key reference in the KMS key's
 * description. If the description was edited, uses the ARN that the runbook recorded instead.
 */
void verify_pair_kms_keys(struct verification *verification)
{
	const struct migration_plan *plan = &verification->plan;
	struct kms_key *all = verification->kms_keys;
	const size_t count = verification->n_kms_keys;

	if (count == 0)
		return;
	for (size_t i = 0; i < count; i++)
		keep_best_match(verification,
		    FIND_REFERENCE(plan->keys, plan->n_keys, all[i].facts.reference), &all[i]);
	for (size_t i = 0; i < plan->n_keys; i++) {
		struct planned_key *key = &plan->keys[i];
		struct kms_key *recorded = verify_find_kms_key(
		    verification, key->runbook_result ? key->runbook_result->new_reference : NULL);

		if (recorded && recorded->facts.reference == 0 && !recorded->is_paired)
			keep_best_match(verification, key, recorded);
		if (!key->kms_key && key->waiver != WAIVER_NONE)
			pair_recorded_import(verification, key);
		if (key->kms_key)
			key->kms_key->is_paired = true;
	}
}

static void compare(struct verification *verification, struct row *row, const char *name,
    const char *planned, const char *listed)
{
	if (differs(planned, listed))
		verify_add_difference(verification, row, &(struct mismatch){name, planned, listed});
}

void verify_judge_kms_key(
    struct verification *verification, const struct planned_key *key, struct row *row)
{
	const struct migration_plan *plan = &verification->plan;
	/*
	 * A public key has no KMS key of its own, so compare it with the KMS key that holds its
	 * private key.
	 */
	const struct planned_key *imported_key =
	    key->private_key != 0 ? FIND_REFERENCE(plan->keys, plan->n_keys, key->private_key)
				  : key;
	const struct kms_key *copy = imported_key ? imported_key->kms_key : NULL;
	struct key_record comparable;

	row->result = verification->has_kms_list ? RESULT_MISSING : RESULT_UNPROVED;
	if (!verification->has_kms_list)
		row->detail = "This key can't be verified, because the inventory doesn't include "
			      "the list of KMS keys.";
	else if (!copy && verification->n_unreadable_kms_keys > 0)
		row->detail = "The 'collect' script didn't have permission to describe some KMS "
			      "keys. One of those KMS keys might be the migrated copy of this key.";
	if (!copy)
		return;
	row->new_reference = copy->arn;
	compare(verification, row, "key-state", "Enabled", copy->state);
	if (!has_material(copy))
		return;
	compare(verification, row, "key-spec", imported_key->kms_spec, copy->spec);
	compare(verification, row, "key-usage", imported_key->kms_usage, copy->usage);
	if (copy->expires)
		compare(verification, row, "expiration-model", "KEY_MATERIAL_DOES_NOT_EXPIRE",
		    "KEY_MATERIAL_EXPIRES");
	verify_add_differences(verification, row, ALL_FACTS, &key->wanted, &copy->facts);
	/*
	 * A KMS key has no 'class' attribute, because it contains both the public and the private
	 * key. Copy the class from the CloudHSM key so that the two can be compared.
	 */
	comparable = copy->facts;
	key_record_fill_unknown(&comparable, &key->wanted, FACT(ATTR_CLASS));
	verify_compare_material(verification, row, &key->wanted, &comparable);
	if (!key_evidence(&copy->facts).digits)
		row->detail = "The key material can't be compared, because KMS doesn't provide a "
			      "key check value for secret keys.";
	else if (!key_evidence(&key->wanted).digits)
		row->detail = "The key material can't be compared, because no public key was "
			      "recorded for the source key.";
}

/* Returns true for an enabled import whose original is in neither the plan nor the source. */
static bool is_orphaned(const struct verification *verification, const struct kms_key *key)
{
	const struct migration_plan *plan = &verification->plan;
	const struct verify_side *source = &verification->source;

	return key->original != 0 && strcmp(key->state, "Enabled") == 0 && source->cluster &&
	       !FIND_REFERENCE(plan->keys, plan->n_keys, key->original) &&
	       !FIND_REFERENCE(source->keys, source->n_keys, key->original);
}

void verify_add_extra_kms_keys(struct verification *verification)
{
	for (size_t i = 0; i < verification->n_kms_keys; i++) {
		const struct kms_key *key = &verification->kms_keys[i];

		if (is_orphaned(verification, key))
			verify_warn(verification, TOPIC_CLUSTER,
			    "KMS key %s was imported from key %s, according to its description or "
			    "the runbook's saved progress. Neither the plan nor the source's "
			    "inventory has that original. Before cutover, check whether "
			    "applications should still use the KMS key.",
			    key->arn, verify_reference(verification, key->original));
		if (!key->is_paired)
			verify_add_row(verification, &verification->keys,
			    &(struct row){.name = key->description,
				.old_reference = "",
				.new_reference = key->arn,
				.result = RESULT_EXTRA,
				.state = STATE_NONE,
				.detail = "This key exists only in KMS, and is not part of the "
					  "migration."});
	}
}
