/* Determines whether KMS can import a key, and chooses the KMS key spec and key usage. */
#include "lab/plan/private.h"

#include "base/array.h"
#include "base/guess.h"
#include "localhsm/api-kms.h"

#include <string.h>

#define IMPORTS_MAX 4 /* A key matches at most four KMS key specs (the HMAC specs). */

struct imports {
	struct kms_import items[IMPORTS_MAX];
	size_t count;
};

static struct imports list_imports(const struct key_spec *spec)
{
	struct imports imports = {.count = 0};
	struct kms_import import = {.next = 0};

	while (imports.count < IMPORTS_MAX && api_kms_next_import(spec, &import))
		imports.items[imports.count++] = import;
	return imports;
}

static int step_key_store(struct candidate *candidate, struct error *err UNUSED)
{
	if (strcmp(candidate->key->view.owner, KMS_USER) != 0)
		return 0;
	return DECIDE(candidate, ROUTE_ROTATE, NULL,
	    "The key belongs to a KMS key store, and can't be exported. Create a new key in KMS, "
	    "and use the new key to re-encrypt your data.");
}

/*
 * Collects the asymmetric keys, and provisionally marks each public key as not migrated.
 * plan_pair_public_keys() later changes that if the matching private key is imported into KMS.
 */
static int step_public(struct candidate *candidate, struct error *err)
{
	struct planner *planner = candidate->planner;
	const struct key_object *key = candidate->key;

	if (key->view.class != KEY_CLASS_SECRET)
		*POOL_ADD(&planner->scratch, planner->asymmetric_keys, planner->n_asymmetric_keys) =
		    candidate->row;
	if (key->view.class != KEY_CLASS_PUBLIC)
		return 0;
	/*
	 * If this public key's type doesn't support wrapping, its private key can't be exported to
	 * KMS. The user then needs a new key pair.
	 */
	if (plan_check_wrap(candidate, true, NULL) == ERR_KEY_TYPE_MISMATCH)
		return plan_step_wrappable(candidate, err);
	return DECIDE(candidate, ROUTE_STAYS, NULL,
	    "KMS can import a public key only as part of a key pair. This plan doesn't migrate the "
	    "matching private key.");
}

static int step_kms_accepts(struct candidate *candidate, struct error *err UNUSED)
{
	const struct key_spec *spec = &candidate->row->record->spec;
	const char *type = key_type_name(spec->type);

	if (list_imports(spec).count > 0)
		return 0;
	if (spec->type == KEY_EC)
		return DECIDE(candidate, ROUTE_STAYS, NULL,
		    "KMS can't import keys that use the %s curve.", key_curve_name(spec->curve));
	return DECIDE(candidate, ROUTE_STAYS, NULL,
	    key_type_rows[spec->type].is_pair ? "KMS can't import %u-bit keys of type '%s'."
					      : "KMS can't import %u-byte keys of type '%s'.",
	    (unsigned)spec->size, type);
}

static int choose(struct candidate *candidate, const struct kms_import *import, const char *remark)
{
	const char *guess = candidate->needs_trust ? guess_text(GUESS_TRUSTED_RSA) : NULL;

	candidate->row->kms_spec = import->spec;
	candidate->row->kms_usage = import->usage;
	return DECIDE(candidate, ROUTE_KMS, guess,
	    "The runbook logs in as the key's owner and wraps the key. KMS imports the key with "
	    "the key spec %s and the key usage %s.%s%s",
	    import->spec, import->usage,
	    candidate->needs_trust ? " An admin must first mark the wrapping key as trusted." : "",
	    remark);
}

/*
 * Chooses the HMAC key spec. A KMS key is tied to one hash function, but CloudHSM doesn't record a
 * hash function for a generic secret.
 */
static int choose_hmac(struct candidate *candidate, const struct imports *imports)
{
	const struct plan_request *request = candidate->planner->request;
	const enum hash_function hash = request->has_hmac_hash ? request->hmac_hash : HASH_SHA256;
	const struct kms_import *chosen = request->has_hmac_hash ? NULL : imports->items;

	for (size_t i = 0; i < imports->count; i++) {
		if (imports->items[i].mac_hash == hash)
			chosen = &imports->items[i];
	}
	if (!chosen)
		return DECIDE(candidate, ROUTE_STAYS, NULL,
		    "The generic secret key is too short to import into KMS as an HMAC key for the "
		    "%s hash function.",
		    hash_function_name(hash));
	candidate->planner->tally.assumed_hash += !request->has_hmac_hash;
	return choose(candidate, chosen,
	    request->has_hmac_hash
		? ""
		: " CloudHSM doesn't record which hash function an HMAC key is used with. Confirm "
		  "that the KMS key spec matches the hash function that your applications use.");
}

/*
 * Chooses the KMS key usage for a private key. If the key's attributes allow exactly one usage,
 * that usage takes precedence over --key-usage.
 */
static int choose_usage(struct candidate *candidate, const struct imports *imports)
{
	const char *wanted = candidate->planner->request->key_usage;
	const struct kms_import *used[IMPORTS_MAX], *chosen = NULL, *signing = imports->items;
	struct plan_tally *tally = &candidate->planner->tally;
	size_t n_used = 0;

	for (size_t i = 0; i < imports->count; i++) {
		if (imports->items[i].attributes & candidate->key->view.flags)
			used[n_used++] = &imports->items[i];
		if ((imports->items[i].attributes >> ATTR_SIGN) & 1U)
			signing = &imports->items[i];
		if (wanted && strcmp(imports->items[i].usage, wanted) == 0)
			chosen = &imports->items[i];
	}
	if (n_used > 1 && !chosen)
		return DECIDE(candidate, ROUTE_UNDECIDED, NULL,
		    wanted
			? "The key can be used for both %s and %s, but a KMS key can have only one "
			  "key usage. The --key-usage value that you specified isn't valid for "
			  "this key. Create a separate plan for this key. In that plan, select the "
			  "key with --filter, and set --key-usage to a value that the key supports."
			: "The key can be used for both %s and %s, but a KMS key can have only one "
			  "key usage. Choose one with --key-usage.",
		    used[0]->usage, used[1]->usage);
	tally->limited_usage += n_used > 1;
	tally->assumed_usage += n_used == 0 && !chosen;
	if (n_used == 1)
		chosen = used[0];
	tally->decrypting += chosen && ((chosen->attributes >> ATTR_DECRYPT) & 1U);
	return chosen ? choose(candidate, chosen, "")
		      : choose(candidate, signing,
			    " The key's attributes don't indicate how it is used, so the plan "
			    "assumes that it is a signing key.");
}

static int step_choose(struct candidate *candidate, struct error *err UNUSED)
{
	const struct imports imports = list_imports(&candidate->row->record->spec);

	if (candidate->key->view.class == KEY_CLASS_PRIVATE)
		return choose_usage(candidate, &imports);
	if (candidate->key->view.type == KEY_GENERIC_SECRET)
		return choose_hmac(candidate, &imports);
	candidate->planner->tally.symmetric++;
	return choose(candidate, imports.items,
	    " KMS can't decrypt data that CloudHSM encrypted with this key.");
}

int plan_to_kms(struct candidate *candidate, struct error *err)
{
	static plan_step_fn *const steps[] = {step_key_store, plan_step_owner_logs_in, step_public,
	    plan_step_wrappable, step_kms_accepts, plan_step_transport_key, plan_step_approvers,
	    plan_step_client_works, step_choose, NULL};

	return plan_run_steps(candidate, steps, err);
}

static void follow_private_key(
    struct planner *planner, struct plan_key *public, const struct plan_key *private)
{
	const struct plan_decision *decision = &planner->plan->decisions[private->decision];

	if (decision->route == ROUTE_KMS) {
		public->private_key = private->record->reference;
		public->decision = plan_decide(planner, ROUTE_KMS, decision->guess,
		    "KMS derives the public key from the imported private key.");
	} else if (decision->route == ROUTE_UNDECIDED) {
		public->decision = plan_decide(planner, ROUTE_UNDECIDED, NULL,
		    "KMS derives this public key from its private key, which can't be migrated "
		    "yet. Fix the problem that the plan reports for the private key.");
	}
}

static int compare_material(const struct plan_key *a, const struct plan_key *b)
{
	return memcmp(a->record->fingerprint, b->record->fingerprint, KEY_FINGERPRINT_LEN);
}

/* Sorts keys by their key material, with private keys before the matching public keys. */
static int by_material(const void *left, const void *right)
{
	const struct plan_key *a = *(struct plan_key *const *)left,
			      *b = *(struct plan_key *const *)right;
	int order = compare_material(a, b);

	if (order == 0)
		order = COMPARE(b->record->class, a->record->class);
	return order != 0 ? order : COMPARE(a, b);
}

void plan_pair_public_keys(struct planner *planner)
{
	struct plan_key **asymmetric_keys = planner->asymmetric_keys;

	array_sort((void *)asymmetric_keys, planner->n_asymmetric_keys, sizeof(struct plan_key *),
	    by_material);
	for (size_t i = 0, first = 0; i < planner->n_asymmetric_keys; i++) {
		if (compare_material(asymmetric_keys[first], asymmetric_keys[i]) != 0)
			first = i;
		/*
		 * Several private keys can match one public key. Use the first private key that is
		 * migrated.
		 */
		for (size_t j = first; asymmetric_keys[i]->record->class == KEY_CLASS_PUBLIC &&
				       asymmetric_keys[j]->record->class == KEY_CLASS_PRIVATE &&
				       asymmetric_keys[i]->private_key == 0;
		    j++)
			follow_private_key(planner, asymmetric_keys[i], asymmetric_keys[j]);
	}
	planner->plan->pool.failed |= planner->scratch.failed;
}
