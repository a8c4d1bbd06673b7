/* Creates a declared KMS key, or updates the existing key that has the same ID or alias. */
#include "lab/apply/kms.h"

#include "base/bytes.h"
#include "base/error.h"

#include <string.h>

struct key_work {
	struct estate *estate;
	struct declared_kms_key *key;
	bool is_rehearsal;
	/* The DescribeKey or CreateKey response, or NULL if the key doesn't exist. */
	struct json *described;
	bool is_enabled;
};

static const struct json *metadata_of(const struct json *answer)
{
	return json_member(answer, "KeyMetadata");
}

static bool has(const struct key_work *work, const char *member, const char *text)
{
	return lab_answer_is(metadata_of(work->described), member, text);
}

static int change(const struct key_work *work, const struct lab_call *call, struct error *err)
{
	if (work->key->action != LAB_CREATED)
		work->key->action = LAB_CHANGED;
	return lab_call_kms(work->estate, call, NULL, err);
}

/* Builds a request whose only parameter is the key ID. */
static struct lab_call about(
    const struct declared_kms_key *key, const char *operation, const char *member)
{
	return (struct lab_call){operation, &key->place, member, .texts = {{"KeyId", key->id}}};
}

/* Finding and creating */

/* Calls DescribeKey with an alias or key ID. Sets *response to NULL if the key doesn't exist. */
static int describe(const struct key_work *work, const struct place *place, const char *name,
    struct json **answer, struct error *err)
{
	const struct lab_call call = {
	    "DescribeKey", place, .texts = {{"KeyId", name}}, .tolerated = ERR_API_NOT_FOUND};

	return lab_call_kms(work->estate, &call, answer, err);
}

static int check_state(const struct key_work *work, struct error *err)
{
	const struct declared_kms_key *key = work->key;
	const struct json *metadata = metadata_of(work->described);
	const char *id = json_text(metadata, "KeyId");

	if (has(work, "KeyState", "PendingDeletion") ||
	    has(work, "KeyState", "PendingReplicaDeletion"))
		return place_refuse(&key->place, err,
		    "the key %s is pending deletion. Cancel the deletion, or %s", id,
		    key->declared_id ? "declare another key-id" : "delete its aliases");
	/* In these states, KMS doesn't report whether the key is enabled or has key material. */
	if (has(work, "KeyState", "Creating") || has(work, "KeyState", "Updating"))
		return place_refuse(&key->place, err,
		    "the key %s is in the state %s. Try again in a few seconds", id,
		    json_text(metadata, "KeyState"));
	return 0;
}

static int check_kind(const struct key_work *work, struct error *err)
{
	const struct declared_kms_key *key = work->key;
	const struct json *metadata = metadata_of(work->described);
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
		if (fixed[i].wanted && !has(work, fixed[i].name, fixed[i].wanted))
			return place_refuse_member(&key->place, fixed[i].member, err,
			    "the existing key %s has %s set to %s, which cannot be changed",
			    json_text(metadata, "KeyId"), fixed[i].name,
			    json_text(metadata, fixed[i].name));
	}
	if (key->multi_region != FLAG_UNDECLARED &&
	    json_bool(json_member(metadata, "MultiRegion")) != (key->multi_region == FLAG_TRUE))
		return place_refuse_member(&key->place, "multi-region", err,
		    "the existing key %s has a different multi-Region setting, which cannot be "
		    "changed",
		    json_text(metadata, "KeyId"));
	return check_state(work, err);
}

static int create(
    struct key_work *work, const char *origin, const char *store_id, struct error *err)
{
	const struct declared_kms_key *key = work->key;
	struct lab_call call = {"CreateKey", &key->place, "key-spec",
	    {{"KeySpec", key->spec}, {"KeyUsage", key->usage}, {"Origin", origin},
		{"CustomKeyStoreId", store_id}},
	    .tolerated = work->is_rehearsal ? ERR_KMS_STORE_MISSING : 0};
	int rc = api_kms_declare_key_id(work->estate, key->declared_id, err);

	if (rc != 0)
		return place_blame(&key->place, "key-id", err);
	if (key->multi_region == FLAG_TRUE) {
		call.other_name = "MultiRegion";
		call.other = json_new_bool(true);
	}
	rc = lab_call_kms(work->estate, &call, &work->described, err);
	return api_kms_declare_key_id(work->estate, NULL, err) == 0 ? rc : ERR_MEMORY;
}

/*
 * Creates the key as a replica of the key in 'home_region'. Keys in two Regions can have the same
 * ID only if one is a replica of the other.
 */
static int replicate(struct key_work *work, const char *home_region, struct error *err)
{
	const struct declared_kms_key *key = work->key;
	const struct lab_call call = {"ReplicateKey", &key->place, "key-id",
	    .texts = {{"KeyId", key->declared_id}, {"ReplicaRegion", key->region}}};
	struct estate *home = NULL;
	int rc;

	if (key->multi_region != FLAG_TRUE)
		return place_refuse_member(&key->place, "key-id", err,
		    "the key %s exists in %s. Declare that region, or another key-id",
		    key->declared_id, home_region);
	rc = estate_in_region(work->estate, home_region, &home, err);
	estate_skip_lag(work->estate);
	if (rc == 0)
		rc = lab_call_kms(home, &call, NULL, err);
	if (rc == 0)
		rc = describe(work, &key->place, key->declared_id, &work->described, err);
	return rc == 0 ? check_kind(work, err) : rc;
}

static int create_key(struct key_work *work, struct error *err)
{
	struct declared_store *store = work->key->store;
	const char *id = work->key->declared_id, *home_region = NULL;
	int rc = id ? api_kms_home_region(work->estate, id, &home_region, err) : 0;

	if (rc != 0)
		return rc;
	if (home_region)
		return replicate(work, home_region, err);
	if (!store)
		return create(work, work->key->material_member ? "EXTERNAL" : NULL, NULL, err);
	if (!work->is_rehearsal)
		return create(work, "AWS_CLOUDHSM", store->id, err);
	/*
	 * During the dry run, the key store may not exist yet. KMS validates a request before it
	 * looks up the key store, so send the request with a dummy key store ID. Then create an
	 * ordinary key for the rest of the dry run.
	 */
	store->gets_keys = true;
	rc = create(work, "AWS_CLOUDHSM", "cks-none", err);
	return rc == 0 ? create(work, NULL, NULL, err) : rc;
}

static int find_or_create(struct key_work *work, struct error *err)
{
	struct declared_kms_key *key = work->key;
	struct place place = {.within = &key->aliases_place};
	int rc = 0;

	if (key->declared_id)
		rc = describe(work, &key->place, key->declared_id, &work->described, err);
	for (const struct json *at = json_first(key->aliases); rc == 0 && at && !work->described;
	     at = json_next(at), place.index++)
		rc = describe(work, &place, json_string(at), &work->described, err);
	key->action = work->described ? LAB_UNCHANGED : LAB_CREATED;
	if (rc == 0)
		rc = work->described ? check_kind(work, err) : create_key(work, err);
	if (rc != 0)
		return rc;
	lab_answer_copy(metadata_of(work->described), "KeyId", key->id);
	lab_answer_copy(metadata_of(work->described), "Arn", key->arn);
	work->is_enabled = has(work, "KeyState", "Enabled");
	return 0;
}

/* Aliases, description, and tags */

static int provide_aliases(struct key_work *work, struct error *err)
{
	const struct declared_kms_key *key = work->key;
	struct place place = {.within = &key->aliases_place};
	int rc = 0;

	for (const struct json *at = json_first(key->aliases); rc == 0 && at;
	     at = json_next(at), place.index++) {
		const struct lab_call call = {"CreateAlias", &place,
		    .texts = {{"AliasName", json_string(at)}, {"TargetKeyId", key->id}}};
		struct json *found = NULL;

		rc = describe(work, &place, json_string(at), &found, err);
		if (rc == 0 && !found)
			rc = change(work, &call, err);
		else if (rc == 0 && !lab_answer_is(metadata_of(found), "KeyId", key->id))
			rc = place_refuse(&place, err,
			    "%s belongs to another key, %s, and this command doesn't move aliases",
			    json_string(at), json_text(metadata_of(found), "KeyId"));
		json_free(found);
	}
	return rc;
}

static int provide_description(struct key_work *work, struct error *err)
{
	const struct declared_kms_key *key = work->key;
	const struct lab_call call = {"UpdateKeyDescription", &key->place, "description",
	    .texts = {{"KeyId", key->id}, {"Description", key->description}}};

	return !key->description || has(work, "Description", key->description)
		   ? 0
		   : change(work, &call, err);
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

static int provide_tag(const struct key_work *work, const struct json *present,
    const struct json *tag, struct error *err)
{
	const struct place place = {.within = &work->key->place, .name = "tags"};
	struct lab_call call = {"TagResource", &place, json_name(tag), {{"KeyId", work->key->id}},
	    .other_name = "Tags"};

	for (const struct json *at = json_first(present); at; at = json_next(at)) {
		if (lab_answer_is(at, "TagKey", json_name(tag)) &&
		    lab_answer_is(at, "TagValue", json_string(tag)))
			return 0;
	}
	call.other = tag_list(tag);
	return change(work, &call, err);
}

static int provide_tags(struct key_work *work, struct error *err)
{
	const struct lab_call call = about(work->key, "ListResourceTags", "tags");
	struct json *present = NULL;
	int rc = work->key->tags ? lab_call_kms(work->estate, &call, &present, err) : 0;

	for (const struct json *at = json_first(work->key->tags); rc == 0 && at; at = json_next(at))
		rc = provide_tag(work, json_member(present, "Tags"), at, err);
	json_free(present);
	return rc;
}

/* Key material */

static int import(const struct key_work *work, const struct json *parameters, struct error *err)
{
	const struct declared_kms_key *key = work->key;
	struct bytes wrapped = BYTES_INIT;
	int rc = api_kms_wrap(
	    key->spec, json_text(parameters, "PublicKey"), &key->material, &wrapped, err);
	const struct lab_call call = {"ImportKeyMaterial", &key->place, key->material_member,
	    .texts = {{"KeyId", key->id}, {"ImportToken", json_text(parameters, "ImportToken")},
		{"EncryptedKeyMaterial", bytes_text(&wrapped)},
		{"ExpirationModel", "KEY_MATERIAL_DOES_NOT_EXPIRE"}}};

	if (rc == ERR_WRAP_TOO_LARGE)
		rc = place_refuse_member(&key->place, key->material_member, err,
		    "the key material has %zu bytes, which is too long for the key spec %s",
		    key->material.len, key->spec);
	else if (rc == 0 && has(work, "KeyState", "PendingImport"))
		rc = change(work, &call, err);
	else if (rc == 0)
		rc = lab_call_kms(work->estate, &call, NULL, err);
	bytes_done(&wrapped);
	return rc;
}

/*
 * Imports the declared key material if the key has none. A dry run always attempts the import, so
 * that KMS detects material that doesn't match the existing key.
 */
static int provide_material(struct key_work *work, struct error *err)
{
	const struct declared_kms_key *key = work->key;
	const struct lab_call look = about(key, "DescribeKey", NULL);
	const struct lab_call call = {"GetParametersForImport", &key->place, key->material_member,
	    .texts = {{"KeyId", key->id}, {"WrappingAlgorithm", api_kms_wrapping(key->spec)},
		{"WrappingKeySpec", "RSA_2048"}}};
	bool is_missing = has(work, "KeyState", "PendingImport");
	struct json *parameters = NULL;
	int rc;

	if (!key->material_member || (!is_missing && !work->is_rehearsal))
		return 0;
	rc = lab_call_kms(work->estate, &call, &parameters, err);
	if (rc == 0)
		rc = import(work, parameters, err);
	json_free(parameters);
	if (rc != 0 || !is_missing)
		return rc;
	json_free(work->described);
	rc = lab_call_kms(work->estate, &look, &work->described, err);
	if (rc == 0 && has(work, "KeyState", "PendingImport"))
		return place_refuse_member(&key->place, key->material_member, err,
		    "the key %s was rotated, and its other key material is also missing. Import "
		    "that material first. To list it, run 'localhsm kms list-key-rotations "
		    "--key-id %s --region %s --include-key-material ALL_KEY_MATERIAL'",
		    key->id, key->id, estate_chosen_region(work->estate));
	work->is_enabled = rc == 0 && has(work, "KeyState", "Enabled");
	return rc;
}

/* Rotation and state */

static int set_enabled(struct key_work *work, bool enabled, const char *member, struct error *err)
{
	const struct lab_call call = about(work->key, enabled ? "EnableKey" : "DisableKey", member);

	if (work->is_enabled == enabled)
		return 0;
	work->is_enabled = enabled;
	return change(work, &call, err);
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
static int set_rotation(struct key_work *work, struct error *err)
{
	const struct declared_kms_key *key = work->key;
	struct lab_call call = about(key,
	    key->rotation == FLAG_TRUE ? "EnableKeyRotation" : "DisableKeyRotation", "rotation");
	int rc = set_enabled(work, true, "rotation", err);

	if (rc != 0)
		return rc;
	if (key->rotation_days != 0) {
		call.other_name = "RotationPeriodInDays";
		call.other = json_new_number((double)key->rotation_days);
	}
	return change(work, &call, err);
}

static int provide_rotation(struct key_work *work, struct error *err)
{
	struct lab_call call = about(work->key, "GetKeyRotationStatus", "rotation");
	struct json *status = NULL;
	int rc;

	if (work->key->rotation == FLAG_UNDECLARED)
		return 0;
	/* This error means that the key doesn't support rotation. */
	call.tolerated = ERR_KMS_UNSUPPORTED;
	rc = lab_call_kms(work->estate, &call, &status, err);
	if (rc == 0 && !has_rotation(work->key, status))
		rc = set_rotation(work, err);
	json_free(status);
	return rc;
}

static int provide_state(struct key_work *work, struct error *err)
{
	struct declared_kms_key *key = work->key;

	if (key->enabled == FLAG_UNDECLARED)
		return set_enabled(work, has(work, "KeyState", "Enabled"), NULL, err);
	if (!has(work, "KeyState", "Unavailable"))
		return set_enabled(work, key->enabled == FLAG_TRUE, "enabled", err);
	/* KMS doesn't report whether a key is enabled while its key store is disconnected. */
	if (key->action == LAB_UNCHANGED)
		key->action = LAB_UNTRIED;
	return 0;
}

/* Sets work->estate to a handle for the key's Region. */
static int enter_region(struct estate *estate, struct key_work *work, struct error *err)
{
	const struct declared_kms_key *key = work->key;

	if (key->store && strcmp(key->region, estate_chosen_region(estate)) != 0)
		return place_refuse_member(&key->place, "region", err,
		    "the Region must match the key store's Region, which is %s",
		    estate_chosen_region(estate));
	if (estate_in_region(estate, key->region, &work->estate, err) != 0)
		return place_blame(&key->place, "region", err);
	return 0;
}

int apply_provide_kms_key(
    struct estate *estate, struct declared_kms_key *key, bool is_rehearsal, struct error *err)
{
	static int (*const steps[])(struct key_work *, struct error *) = {find_or_create,
	    provide_aliases, provide_description, provide_tags, provide_material, provide_rotation,
	    provide_state};
	struct key_work work = {.key = key, .is_rehearsal = is_rehearsal};
	int rc = enter_region(estate, &work, err);

	for (size_t i = 0; rc == 0 && i < ARRAY_LENGTH(steps); i++)
		rc = steps[i](&work, err);
	json_free(work.described);
	return rc;
}
