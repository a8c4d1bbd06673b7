/* Creates a declared KMS key, or updates the existing key that has the same ID or alias. */
#include "lab/apply/kms.h"

#include "base/bytes.h"
#include "base/error.h"

#include <string.h>

struct key_job {
	struct estate *estate;
	struct declared_kms_key *key;
	bool is_dry_run;
	/* The DescribeKey or CreateKey response, or NULL if the key doesn't exist. */
	struct json *described;
	bool is_enabled;
};

static const struct json *metadata_of(const struct json *response)
{
	return json_member(response, "KeyMetadata");
}

static bool metadata_is(const struct key_job *job, const char *member, const char *text)
{
	return apply_field_equals(metadata_of(job->described), member, text);
}

static int update_key(const struct key_job *job, const struct kms_request *call, struct error *err)
{
	if (job->key->action != LAB_CREATED)
		job->key->action = LAB_CHANGED;
	return apply_call_kms(job->estate, call, NULL, err);
}

/* Builds a request whose only parameter is the key ID. */
static struct kms_request key_request(
    const struct declared_kms_key *key, const char *operation, const char *member)
{
	return (struct kms_request){operation, &key->place, member, .texts = {{"KeyId", key->id}}};
}

/* The following functions find or create a KMS key. */

/* Calls DescribeKey with an alias or key ID. Sets *response to NULL if the key doesn't exist. */
static int describe(const struct key_job *job, const struct place *place, const char *name,
    struct json **response, struct error *err)
{
	const struct kms_request call = {
	    "DescribeKey", place, .texts = {{"KeyId", name}}, .ignored_error = ERR_API_NOT_FOUND};

	return apply_call_kms(job->estate, &call, response, err);
}

static int check_state(const struct key_job *job, struct error *err)
{
	const struct declared_kms_key *key = job->key;
	const struct json *metadata = metadata_of(job->described);
	const char *id = json_text(metadata, "KeyId");

	if (metadata_is(job, "KeyState", "PendingDeletion") ||
	    metadata_is(job, "KeyState", "PendingReplicaDeletion"))
		return place_refuse(&key->place, err, "the key %s is pending deletion. %s", id,
		    key->declared_id ? "To keep the KMS key, cancel its deletion. To create a new "
				       "key instead, choose a different 'key-id'"
				     : "To keep the KMS key, cancel its deletion. To create a new "
				       "key instead, delete the old key's aliases");
	/*
	 * While a key is Creating or Updating, KMS doesn't report whether it is enabled or has key
	 * material. The key therefore can't be compared with its declaration.
	 */
	if (metadata_is(job, "KeyState", "Creating") || metadata_is(job, "KeyState", "Updating"))
		return place_refuse(&key->place, err,
		    "the key %s is in the state %s. Try again in a few seconds", id,
		    json_text(metadata, "KeyState"));
	return 0;
}

static int check_immutable_fields(const struct key_job *job, struct error *err)
{
	const struct declared_kms_key *key = job->key;
	const struct json *metadata = metadata_of(job->described);
	const struct {
		const char *member, *name, *wanted;
	} fixed[] = {
	    {"key-id", "KeyId", key->declared_id},
	    {"key-spec", "KeySpec", key->spec},
	    {"key-usage", "KeyUsage", key->usage},
	    {key->material_member, "Origin", key->material_member ? "EXTERNAL" : NULL},
	    {"key-store", "Origin", key->store ? "AWS_CLOUDHSM" : NULL},
	    {"key-store", "CustomKeyStoreId", key->store ? key->store->id : NULL},
	};

	for (size_t i = 0; i < ARRAY_LENGTH(fixed); i++) {
		if (fixed[i].wanted && !metadata_is(job, fixed[i].name, fixed[i].wanted))
			return place_refuse_member(&key->place, fixed[i].member, err,
			    "the existing key %s has its %s property set to %s, and that property "
			    "cannot be changed",
			    json_text(metadata, "KeyId"), fixed[i].name,
			    json_text(metadata, fixed[i].name));
	}
	if (key->multi_region != FLAG_UNDECLARED &&
	    json_bool(json_member(metadata, "MultiRegion")) != (key->multi_region == FLAG_TRUE))
		return place_refuse_member(&key->place, "multi-region", err,
		    "the existing key %s has a different multi-Region setting, and that setting "
		    "cannot be changed",
		    json_text(metadata, "KeyId"));
	return check_state(job, err);
}

static int create(struct key_job *job, const char *origin, const char *store_id, struct error *err)
{
	const struct declared_kms_key *key = job->key;
	struct kms_request call = {"CreateKey", &key->place, "key-spec",
	    {{"KeySpec", key->spec}, {"KeyUsage", key->usage}, {"Origin", origin},
		{"CustomKeyStoreId", store_id}},
	    .ignored_error = job->is_dry_run ? ERR_KMS_STORE_MISSING : 0};
	int rc = api_kms_declare_key_id(job->estate, key->declared_id, err);

	if (rc != 0)
		return place_blame(&key->place, "key-id", err);
	if (key->multi_region == FLAG_TRUE) {
		call.extra_name = "MultiRegion";
		call.extra = json_new_bool(true);
	}
	rc = apply_call_kms(job->estate, &call, &job->described, err);
	return api_kms_declare_key_id(job->estate, NULL, err) == 0 ? rc : ERR_MEMORY;
}

/*
 * Creates the key as a replica of the key in 'home_region'. Keys in two Regions can have the same
 * ID only if one is a replica of the other.
 */
static int replicate(struct key_job *job, const char *home_region, struct error *err)
{
	const struct declared_kms_key *key = job->key;
	const struct kms_request call = {"ReplicateKey", &key->place, "key-id",
	    .texts = {{"KeyId", key->declared_id}, {"ReplicaRegion", key->region}}};
	struct estate *home = NULL;
	int rc;

	if (key->multi_region != FLAG_TRUE)
		return place_refuse_member(&key->place, "key-id", err,
		    "the key %s already exists in Region %s. Set 'region' to that Region, or "
		    "choose a different 'key-id'",
		    key->declared_id, home_region);
	rc = estate_in_region(job->estate, home_region, &home, err);
	estate_skip_lag(job->estate);
	if (rc == 0)
		rc = apply_call_kms(home, &call, NULL, err);
	if (rc == 0)
		rc = describe(job, &key->place, key->declared_id, &job->described, err);
	return rc == 0 ? check_immutable_fields(job, err) : rc;
}

static int create_key(struct key_job *job, struct error *err)
{
	struct declared_store *store = job->key->store;
	const char *id = job->key->declared_id, *home_region = NULL;
	int rc = id ? api_kms_home_region(job->estate, id, &home_region, err) : 0;

	if (rc != 0)
		return rc;
	if (home_region)
		return replicate(job, home_region, err);
	if (!store)
		return create(job, job->key->material_member ? "EXTERNAL" : NULL, NULL, err);
	if (!job->is_dry_run)
		return create(job, "AWS_CLOUDHSM", store->id, err);
	/*
	 * This is a dry run, so the custom key store may not exist yet. To validate the other
	 * parameters, call CreateKey with a dummy key store ID and ignore the "not found" error.
	 * Then create an ordinary KMS key for the remaining steps of the dry run.
	 */
	store->has_new_keys = true;
	rc = create(job, "AWS_CLOUDHSM", "cks-none", err);
	return rc == 0 ? create(job, NULL, NULL, err) : rc;
}

static int find_or_create(struct key_job *job, struct error *err)
{
	struct declared_kms_key *key = job->key;
	struct place place = {.within = &key->aliases_place};
	int rc = 0;

	if (key->declared_id)
		rc = describe(job, &key->place, key->declared_id, &job->described, err);
	for (const struct json *at = json_first(key->aliases); rc == 0 && at && !job->described;
	    at = json_next(at), place.index++)
		rc = describe(job, &place, json_string(at), &job->described, err);
	key->action = job->described ? LAB_UNCHANGED : LAB_CREATED;
	if (rc == 0)
		rc = job->described ? check_immutable_fields(job, err) : create_key(job, err);
	if (rc != 0)
		return rc;
	apply_copy_field(metadata_of(job->described), "KeyId", key->id);
	apply_copy_field(metadata_of(job->described), "Arn", key->arn);
	job->is_enabled = metadata_is(job, "KeyState", "Enabled");
	return 0;
}

/* The following functions update a KMS key's aliases, description, and tags. */

static int ensure_aliases(struct key_job *job, struct error *err)
{
	const struct declared_kms_key *key = job->key;
	struct place place = {.within = &key->aliases_place};
	int rc = 0;

	for (const struct json *at = json_first(key->aliases); rc == 0 && at;
	    at = json_next(at), place.index++) {
		const struct kms_request call = {"CreateAlias", &place,
		    .texts = {{"AliasName", json_string(at)}, {"TargetKeyId", key->id}}};
		struct json *found = NULL;

		rc = describe(job, &place, json_string(at), &found, err);
		if (rc == 0 && !found)
			rc = update_key(job, &call, err);
		else if (rc == 0 && !apply_field_equals(metadata_of(found), "KeyId", key->id))
			rc = place_refuse(&place, err,
			    "the alias %s already points to key %s. This command doesn't move an "
			    "alias to a different key",
			    json_string(at), json_text(metadata_of(found), "KeyId"));
		json_free(found);
	}
	return rc;
}

static int ensure_description(struct key_job *job, struct error *err)
{
	const struct declared_kms_key *key = job->key;
	const struct kms_request call = {"UpdateKeyDescription", &key->place, "description",
	    .texts = {{"KeyId", key->id}, {"Description", key->description}}};

	return !key->description || metadata_is(job, "Description", key->description)
		   ? 0
		   : update_key(job, &call, err);
}

/* Builds the Tags parameter of TagResource for a single tag. Returns NULL if memory runs out. */
static struct json *tag_list(const struct json *tag)
{
	struct json *list = json_new_array();

	if (list && json_append(list, json_new_object()) &&
	    json_set_text(json_at_mutable(list, 0), "TagKey", json_name(tag)) &&
	    json_set_text(json_at_mutable(list, 0), "TagValue", json_string(tag)))
		return list;
	json_free(list);
	return NULL;
}

static int ensure_tag(const struct key_job *job, const struct json *present, const struct json *tag,
    struct error *err)
{
	const struct place place = {.within = &job->key->place, .name = "tags"};
	struct kms_request call = {
	    "TagResource", &place, json_name(tag), {{"KeyId", job->key->id}}, .extra_name = "Tags"};

	for (const struct json *at = json_first(present); at; at = json_next(at)) {
		if (apply_field_equals(at, "TagKey", json_name(tag)) &&
		    apply_field_equals(at, "TagValue", json_string(tag)))
			return 0;
	}
	call.extra = tag_list(tag);
	return update_key(job, &call, err);
}

static int ensure_tags(struct key_job *job, struct error *err)
{
	const struct kms_request call = key_request(job->key, "ListResourceTags", "tags");
	struct json *present = NULL;
	int rc = job->key->tags ? apply_call_kms(job->estate, &call, &present, err) : 0;

	for (const struct json *at = json_first(job->key->tags); rc == 0 && at; at = json_next(at))
		rc = ensure_tag(job, json_member(present, "Tags"), at, err);
	json_free(present);
	return rc;
}

/* The following functions import key material. */

static int import(const struct key_job *job, const struct json *parameters, struct error *err)
{
	const struct declared_kms_key *key = job->key;
	struct bytes wrapped = BYTES_INIT;
	int rc = api_kms_wrap(
	    key->spec, json_text(parameters, "PublicKey"), &key->material, &wrapped, err);
	const struct kms_request call = {"ImportKeyMaterial", &key->place, key->material_member,
	    .texts = {{"KeyId", key->id}, {"ImportToken", json_text(parameters, "ImportToken")},
		{"EncryptedKeyMaterial", bytes_text(&wrapped)},
		{"ExpirationModel", "KEY_MATERIAL_DOES_NOT_EXPIRE"}}};

	if (rc == ERR_WRAP_TOO_LARGE)
		rc = place_refuse_member(&key->place, key->material_member, err,
		    "the key material has %zu bytes, which is too long for the key spec %s",
		    key->material.len, key->spec);
	else if (rc == 0 && metadata_is(job, "KeyState", "PendingImport"))
		rc = update_key(job, &call, err);
	else if (rc == 0)
		rc = apply_call_kms(job->estate, &call, NULL, err);
	bytes_done(&wrapped);
	return rc;
}

/*
 * Imports the declared key material if the KMS key has none. A dry run attempts the import even if
 * the key has material, so that KMS reports a mismatch.
 */
static int ensure_material(struct key_job *job, struct error *err)
{
	const struct declared_kms_key *key = job->key;
	const struct kms_request describe_key = key_request(key, "DescribeKey", NULL);
	const struct kms_request call = {"GetParametersForImport", &key->place,
	    key->material_member,
	    .texts = {{"KeyId", key->id}, {"WrappingAlgorithm", api_kms_wrapping(key->spec)},
		{"WrappingKeySpec", "RSA_2048"}}};
	bool is_missing = metadata_is(job, "KeyState", "PendingImport");
	struct json *parameters = NULL;
	int rc;

	if (!key->material_member || (!is_missing && !job->is_dry_run))
		return 0;
	rc = apply_call_kms(job->estate, &call, &parameters, err);
	if (rc == 0)
		rc = import(job, parameters, err);
	json_free(parameters);
	if (rc != 0 || !is_missing)
		return rc;
	json_free(job->described);
	rc = apply_call_kms(job->estate, &describe_key, &job->described, err);
	if (rc == 0 && metadata_is(job, "KeyState", "PendingImport"))
		return place_refuse_member(&key->place, key->material_member, err,
		    "the key %s has several versions of key material because it was rotated, and "
		    "some versions are missing. Import the missing versions first. To list the "
		    "versions, run 'localhsm kms list-key-rotations --key-id %s --region %s "
		    "--include-key-material ALL_KEY_MATERIAL'",
		    key->id, key->id, estate_chosen_region(job->estate));
	job->is_enabled = rc == 0 && metadata_is(job, "KeyState", "Enabled");
	return rc;
}

/* The following functions set whether a KMS key is enabled and whether it is rotated. */

static int set_enabled(struct key_job *job, bool enabled, const char *member, struct error *err)
{
	const struct kms_request call =
	    key_request(job->key, enabled ? "EnableKey" : "DisableKey", member);

	if (job->is_enabled == enabled)
		return 0;
	job->is_enabled = enabled;
	return update_key(job, &call, err);
}

static bool has_rotation(const struct declared_kms_key *key, const struct json *status)
{
	uint64_t days = 0;

	if (json_bool(json_member(status, "KeyRotationEnabled")) != (key->rotation == FLAG_TRUE))
		return false;
	return key->rotation_days == 0 ||
	       (json_uint(json_member(status, "RotationPeriodInDays"), &days) &&
		   days == key->rotation_days);
}

/*
 * KMS can change the rotation setting only for an enabled key, so enable the key first.
 * ensure_state() disables the key again if necessary.
 */
static int set_rotation(struct key_job *job, struct error *err)
{
	const struct declared_kms_key *key = job->key;
	struct kms_request call = key_request(key,
	    key->rotation == FLAG_TRUE ? "EnableKeyRotation" : "DisableKeyRotation", "rotation");
	int rc = set_enabled(job, true, "rotation", err);

	if (rc != 0)
		return rc;
	if (key->rotation_days != 0) {
		call.extra_name = "RotationPeriodInDays";
		call.extra = json_new_number((double)key->rotation_days);
	}
	return update_key(job, &call, err);
}

static int ensure_rotation(struct key_job *job, struct error *err)
{
	struct kms_request call = key_request(job->key, "GetKeyRotationStatus", "rotation");
	struct json *status = NULL;
	int rc;

	if (job->key->rotation == FLAG_UNDECLARED)
		return 0;
	/* This error means that the key doesn't support rotation. */
	call.ignored_error = ERR_KMS_UNSUPPORTED;
	rc = apply_call_kms(job->estate, &call, &status, err);
	if (rc == 0 && !has_rotation(job->key, status))
		rc = set_rotation(job, err);
	json_free(status);
	return rc;
}

static int ensure_state(struct key_job *job, struct error *err)
{
	struct declared_kms_key *key = job->key;

	if (key->enabled == FLAG_UNDECLARED)
		return set_enabled(job, metadata_is(job, "KeyState", "Enabled"), NULL, err);
	if (!metadata_is(job, "KeyState", "Unavailable"))
		return set_enabled(job, key->enabled == FLAG_TRUE, "enabled", err);
	/*
	 * While a key's custom key store is disconnected, KMS doesn't show whether the key is
	 * enabled. Report that the key's state couldn't be verified.
	 */
	if (key->action == LAB_UNCHANGED)
		key->action = LAB_UNTRIED;
	return 0;
}

/* Sets job->estate to a handle that sends API calls to the key's Region. */
static int select_region(struct estate *estate, struct key_job *job, struct error *err)
{
	const struct declared_kms_key *key = job->key;

	if (key->store && strcmp(key->region, estate_chosen_region(estate)) != 0)
		return place_refuse_member(&key->place, "region", err,
		    "the key's Region must match the key store's Region, which is %s",
		    estate_chosen_region(estate));
	return estate_in_region(estate, key->region, &job->estate, err);
}

int apply_ensure_kms_key(
    struct estate *estate, struct declared_kms_key *key, bool is_dry_run, struct error *err)
{
	static int (*const steps[])(struct key_job *, struct error *) = {find_or_create,
	    ensure_aliases, ensure_description, ensure_tags, ensure_material, ensure_rotation,
	    ensure_state};
	struct key_job job = {.key = key, .is_dry_run = is_dry_run};
	int rc = select_region(estate, &job, err);

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(steps); i++)
		rc = steps[i](&job, err);
	json_free(job.described);
	return rc;
}
