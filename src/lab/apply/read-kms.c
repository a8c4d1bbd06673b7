/*
 * Parses the "kms" field of a 'localhsm apply' file. Most values are validated later by KMS itself.
 */
#include "lab/apply/kms.h"

#include "base/error.h"
#include "localhsm/api-model.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void declared_kms_free(struct declared_kms *kms)
{
	if (!kms)
		return;
	for (size_t i = 0; i < kms->n_keys; i++)
		secret_done(&kms->keys[i].material);
	free(kms->keys);
	free(kms);
}

/* The following functions parse custom key stores. */

static const struct json_field store_fields[] = {
    {"name", JSON_STRING, JSON_REQUIRED, offsetof(struct declared_store, name)},
    {"cluster", JSON_STRING, JSON_REQUIRED, JSON_NOWHERE},
    {"password", JSON_STRING, 0, JSON_NOWHERE},
    {"password-env", JSON_STRING, 0, JSON_NOWHERE},
    {"connected", JSON_BOOL, 0, offsetof(struct declared_store, connected)},
};

static struct declared_store *find_store(struct declared_kms *kms, const char *name)
{
	for (size_t i = 0; i < kms->n_stores; i++) {
		if (strcmp(kms->stores[i].name, name) == 0)
			return &kms->stores[i];
	}
	return NULL;
}

static const struct declared_cluster *original_cluster(
    const struct lab_plan *plan, const struct declared_cluster *cluster)
{
	while (cluster->source != PLAN_NONE)
		cluster = &plan->clusters[cluster->source];
	return cluster;
}

static int check_cluster(
    const struct lab_plan *plan, const struct declared_store *store, struct error *err)
{
	const struct declared_cluster *cluster = store->cluster;
	size_t user = declared_find_user(cluster, KMS_USER);

	for (const struct declared_store *other = plan->kms->stores; other < store; other++) {
		if (original_cluster(plan, other->cluster) == original_cluster(plan, cluster))
			return place_refuse_member(&store->place, "cluster", err,
			    "a cluster and its clones can have only one key store in total, and "
			    "cluster %s already has the key store %s",
			    other->cluster->name, other->name);
	}
	if (user != PLAN_NONE)
		return place_refuse_member(&cluster->users[user].place, "username", err,
		    "localhsm automatically creates the crypto user for key store %s and names "
		    "it " KMS_USER ". Remove that user from this list",
		    store->name);
	return 0;
}

/* Adds kmsuser to the cluster's declared users, so that it is created like any other user. */
static int add_user(const struct lab_plan *plan, struct declared_store *store,
    const struct json *object, struct error *err)
{
	struct declared_cluster *cluster = store->cluster;
	int rc;

	store->user = &cluster->users[cluster->n_users++];
	*store->user = (struct declared_user){
	    .place = store->place, .username = KMS_USER, .role = ROLE_CRYPTO_USER, .store = store};
	rc = apply_read_password(
	    plan, &store->place, object, "password", "password-env", &store->user->password, err);
	return rc == 0 ? apply_check_users(cluster, err) : rc;
}

static int read_store(struct lab_plan *plan, const struct json *value, struct error *err)
{
	struct declared_kms *kms = plan->kms;
	struct declared_store *store = &kms->stores[kms->n_stores];
	const char *cluster_name = json_text(value, "cluster");
	size_t cluster;
	int rc;

	assert(kms->n_stores < KMS_STORES_MAX);
	store->place = (struct place){.within = &kms->stores_place, .index = kms->n_stores};
	store->connected = true;
	rc = place_read_object(
	    &store->place, value, store_fields, ARRAY_LENGTH(store_fields), store, err);
	if (rc != 0)
		return rc;
	if (find_store(kms, store->name))
		return place_refuse_member(
		    &store->place, "name", err, "the key store %s is declared twice", store->name);
	cluster = declared_find_cluster(plan, cluster_name);
	if (cluster == PLAN_NONE)
		return place_refuse_member(&store->place, "cluster", err,
		    "the file doesn't declare a cluster named %s", cluster_name);
	store->cluster = &plan->clusters[cluster];
	kms->n_stores++;
	rc = check_cluster(plan, store, err);
	return rc == 0 ? add_user(plan, store, value, err) : rc;
}

/* Determines whether a KMS key has imported key material or is in a custom key store. */
static int read_origin(const struct lab_plan *plan, const struct json *object,
    struct declared_kms_key *key, struct error *err)
{
	const char *store = json_string(json_member(object, "key-store"));
	int rc = apply_read_material(
	    plan, &key->place, object, &key->material_member, &key->material, err);

	if (rc != 0 || !store)
		return rc;
	if (key->material_member)
		return place_refuse(&key->place, err,
		    "specify either the '%s' field or the 'key-store' field, not both",
		    key->material_member);
	key->store = find_store(plan->kms, store);
	return key->store ? 0
			  : place_refuse_member(&key->place, "key-store", err,
				"the file doesn't declare a key store named %s", store);
}

/* The following functions parse and validate KMS keys. */

/* Returns true if the same alias appears earlier in the document for the same Region. */
static bool is_repeated(
    const struct declared_kms *kms, const char *region, const struct json *alias)
{
	for (size_t i = 0; i < kms->n_keys; i++) {
		if (strcmp(kms->keys[i].region, region) != 0)
			continue;
		for (const struct json *at = json_first(kms->keys[i].aliases); at && at != alias;
		    at = json_next(at)) {
			if (strcmp(json_string(at), json_string(alias)) == 0)
				return true;
		}
	}
	return false;
}

static int check_aliases(
    const struct declared_kms *kms, const struct declared_kms_key *key, struct error *err)
{
	struct place place = {.within = &key->aliases_place};

	if (key->aliases ? json_count(key->aliases) == 0 : !key->declared_id)
		return place_refuse(&key->aliases_place, err,
		    "a key needs an alias or a 'key-id', so that it can be identified when you "
		    "apply the file again");
	for (const struct json *at = json_first(key->aliases); at;
	    at = json_next(at), place.index++) {
		const char *name = json_string(at);

		/*
		 * Require the "alias/" prefix. Without it, DescribeKey would interpret the alias as
		 * a key ID or ARN.
		 */
		if (!name || strncmp(name, "alias/", strlen("alias/")) != 0)
			return place_refuse(
			    &place, err, "an alias must be a string that begins with alias/");
		/*
		 * Reject reserved aliases now. DescribeKey would resolve such an alias to an AWS
		 * managed key, and might create that key as a side effect.
		 */
		if (strncmp(name, "alias/aws/", strlen("alias/aws/")) == 0)
			return place_refuse(
			    &place, err, "aliases that begin with alias/aws/ are reserved for AWS");
		if (is_repeated(kms, key->region, at))
			return place_refuse(
			    &place, err, "the alias %s appears twice in the file", name);
	}
	return 0;
}

/*
 * Validates the key ID, and sets key->multi_region according to whether the ID begins with "mrk-".
 */
static int check_id(const struct declared_kms *kms, struct declared_kms_key *key, struct error *err)
{
	const char *id = key->declared_id;
	enum declared_flag multi_region = strncmp(id, "mrk-", 4) == 0 ? FLAG_TRUE : FLAG_FALSE;

	if (!api_kms_is_key_id(id))
		return place_refuse_member(&key->place, "key-id", err,
		    "the key ID must be a lowercase UUID, or 'mrk-' followed by 32 lowercase "
		    "hexadecimal digits");
	if (key->multi_region != FLAG_UNDECLARED && key->multi_region != multi_region)
		return place_refuse_member(&key->place, "key-id", err,
		    "the key ID conflicts with the value of the 'multi-region' field. The 'mrk-' "
		    "prefix is required for multi-Region keys and isn't allowed for single-Region "
		    "keys");
	for (const struct declared_kms_key *other = kms->keys; other < key; other++) {
		if (other->declared_id && strcmp(other->declared_id, id) == 0 &&
		    (multi_region == FLAG_FALSE || strcmp(other->region, key->region) == 0))
			return place_refuse_member(&key->place, "key-id", err,
			    "the key ID %s appears twice in the file", id);
	}
	key->multi_region = multi_region;
	return 0;
}

static int check_settings(const struct declared_kms_key *key, struct error *err)
{
	const struct place tags = {.within = &key->place, .name = "tags"};

	for (const struct json *at = json_first(key->tags); at; at = json_next(at)) {
		if (!json_string(at))
			return place_refuse_member(
			    &tags, json_name(at), err, "the value must be a string");
	}
	if (key->rotation_days != 0 && key->rotation != FLAG_TRUE)
		return place_refuse_member(&key->place, "rotation-period-in-days", err,
		    "to use this field, you must also set 'rotation' to true");
	/*
	 * KMS can't rotate a key in a custom key store. The later dry run of the KMS calls wouldn't
	 * detect this error, because the key store may not exist yet and the dry run therefore uses
	 * an ordinary key.
	 */
	if (key->store && key->rotation == FLAG_TRUE)
		return place_refuse_member(
		    &key->place, "rotation", err, "KMS can't rotate a key in a custom key store");
	return 0;
}

/* Returns the API model's definition of a request parameter. The parameter must exist. */
static const struct api_shape *shape_of(const char *operation, const char *name)
{
	const struct api_member *member = api_operation_find(&api_kms, operation)->input.members;

	while (strcmp(member->name, name) != 0)
		member++;
	return member->shape;
}

#define AT(member) offsetof(struct declared_kms_key, member)
static int read_members(const struct json *object, struct declared_kms_key *key, struct error *err)
{
	const struct api_shape *period = shape_of("EnableKeyRotation", "RotationPeriodInDays");
	const struct json_field fields[] = {
	    {"aliases", JSON_ARRAY, 0, AT(aliases)},
	    {"key-id", JSON_STRING, 0, AT(declared_id)},
	    {"multi-region", JSON_BOOL, 0, AT(multi_region), .take = apply_take_flag},
	    {"key-spec", JSON_STRING, 0, AT(spec),
		.words = shape_of("CreateKey", "KeySpec")->words},
	    {"key-usage", JSON_STRING, 0, AT(usage),
		.words = shape_of("CreateKey", "KeyUsage")->words},
	    {"region", JSON_STRING, 0, AT(region)},
	    {"description", JSON_STRING, 0, AT(description)},
	    {"tags", JSON_OBJECT, 0, AT(tags)},
	    {"enabled", JSON_BOOL, 0, AT(enabled), .take = apply_take_flag},
	    {"rotation", JSON_BOOL, 0, AT(rotation), .take = apply_take_flag},
	    {"rotation-period-in-days", JSON_NUMBER, 0, AT(rotation_days), .min = period->min,
		.max = period->max},
	    MATERIAL_FIELDS,
	    {"key-store", JSON_STRING, 0, JSON_NOWHERE},
	};

	key->spec = "SYMMETRIC_DEFAULT";
	return place_read_object(&key->place, object, fields, ARRAY_LENGTH(fields), key, err);
}
#undef AT

static int read_key(struct lab_plan *plan, const struct json *object, struct error *err)
{
	struct declared_kms *kms = plan->kms;
	struct declared_kms_key *key = &kms->keys[kms->n_keys];
	int rc;

	key->place = (struct place){.within = &kms->keys_place, .index = kms->n_keys++};
	key->aliases_place = (struct place){.within = &key->place, .name = "aliases"};
	key->region = plan->region;
	key->has_region = json_member(object, "region") != NULL;
	rc = read_members(object, key, err);
	if (rc == 0)
		rc = apply_check_region(&key->place, key->region, err);
	if (rc == 0)
		rc = check_aliases(kms, key, err);
	if (rc == 0 && key->declared_id)
		rc = check_id(kms, key, err);
	if (rc == 0)
		rc = read_origin(plan, object, key, err);
	return rc == 0 ? check_settings(key, err) : rc;
}

/* The fields of the top-level "kms" object. */
static const struct json_field kms_fields[] = {
    {"key-stores", JSON_ARRAY, 0, JSON_NOWHERE, .max = KMS_STORES_MAX},
    {"keys", JSON_ARRAY, 0, JSON_NOWHERE, .max = PLAN_KEYS_MAX},
};

int apply_read_kms(struct lab_plan *plan, const struct json *object, struct error *err)
{
	struct declared_kms *kms = calloc(1, sizeof(*kms));
	const struct json *stores = json_member(object, "key-stores");
	const struct json *keys = json_member(object, "keys");
	int rc;

	if (!kms)
		return error_raise(err, ERR_MEMORY);
	plan->kms = kms;
	kms->place = (struct place){.within = &plan->place, .name = "kms"};
	kms->stores_place = (struct place){.within = &kms->place, .name = "key-stores"};
	kms->keys_place = (struct place){.within = &kms->place, .name = "keys"};
	rc =
	    place_read_object(&kms->place, object, kms_fields, ARRAY_LENGTH(kms_fields), NULL, err);
	for (const struct json *at = json_first(stores); rc == 0 && at; at = json_next(at))
		rc = read_store(plan, at, err);
	if (rc != 0 || !keys)
		return rc;
	kms->keys = calloc(json_count(keys) + 1, sizeof(*kms->keys));
	if (!kms->keys)
		return error_raise(err, ERR_MEMORY);
	for (const struct json *at = json_first(keys); rc == 0 && at; at = json_next(at))
		rc = read_key(plan, at, err);
	return rc;
}
