/* Finds keys by their names, and says what may be done with them. */
#include "api/kms/private.h"

#include "api/kms/key-store.h"
#include "base/error.h"
#include "localhsm/estate.h"
#include "localhsm/resource.h"
#include "store/rows/kms.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ALIAS_START "alias/"
#define HEX "0123456789abcdefABCDEF"

char *kms_alias_arn(const char *region, const char *name)
{
	struct bytes arn = BYTES_INIT;

	bytes_append_format(&arn, KMS_ARN_START "%s:" ESTATE_ACCOUNT ":%s", region, name);
	return bytes_detach(&arn, NULL);
}

/* "arn:aws:kms:us-east-1:111122223333:key/…" becomes "key/…". What is no ARN stays as it is. */
static int strip_arn(struct estate *estate, const char **name, struct error *err)
{
	const char *region = estate_chosen_region(estate), *at = *name, *end;
	size_t len = strlen(KMS_ARN_START);

	if (strncmp(at, KMS_ARN_START, len) != 0)
		return 0;
	at += len;
	end = strchr(at, ':');
	if (!end || !strchr(end + 1, ':'))
		return error_raisef(err, ERR_API_NOT_FOUND, "Invalid arn %s", *name);
	if ((size_t)(end - at) != strlen(region) || strncmp(at, region, strlen(region)) != 0)
		return error_raisef(
		    err, ERR_API_NOT_FOUND, "Invalid arn %.*s", (int)(end - at), at);
	*name = strchr(end + 1, ':') + 1;
	return 0;
}

/* Whether it has the form of a key's id: a UUID, or that of a multi-Region key. */
static bool is_id(const char *name)
{
	static const size_t parts[] = {8, 4, 4, 4, 12};
	const char *at = name;

	if (strncmp(name, "mrk-", 4) == 0)
		return strspn(name + 4, HEX) == 32 && strlen(name) == KMS_KEY_ID_LEN;
	for (size_t i = 0; i < ARRAY_LENGTH(parts); i++) {
		if (strspn(at, HEX) != parts[i])
			return false;
		at += parts[i];
		if (*at != (i + 1 < ARRAY_LENGTH(parts) ? '-' : '\0'))
			return false;
		at++;
	}
	return true;
}

int kms_check_key_store(struct estate *estate, struct kms_key *key, struct error *err)
{
	struct key_store row;
	int rc;

	if (key->key_store[0] == '\0')
		return 0;
	rc = key_store_find(estate, key->key_store, &row, err);
	key->is_unavailable = rc == 0 && row.state != KEY_STORE_CONNECTED;
	key_store_done(&row);
	return rc;
}

static int find_id(struct estate *estate, const char *id, struct kms_key *key, struct error *err)
{
	struct kms_key missing = {.number = 0};
	char arn[KMS_ARN_SIZE];
	bool found = false;
	int rc =
	    kms_key_get(estate_store(estate), estate_chosen_region(estate), id, key, &found, err);

	if (rc != 0 || found)
		return rc;
	(void)snprintf(missing.region, sizeof(missing.region), "%s", estate_chosen_region(estate));
	(void)snprintf(missing.id, sizeof(missing.id), "%s", id);
	kms_arn(&missing, arn);
	return error_raisef(err, ERR_API_NOT_FOUND, "Key '%s' does not exist", arn);
}

static int find_alias(
    struct estate *estate, const char *name, struct kms_key *key, struct error *err)
{
	const char *region = estate_chosen_region(estate);
	struct kms_row row;
	bool found = false;
	char *arn;
	int rc = store_kms_get(estate_store(estate), KMS_ALIAS, region, name, &row, &found, err);

	if (rc == 0 && found) {
		rc = kms_key_at(estate_store(estate), row.owner, key, &found, err);
		kms_row_done(&row);
	}
	if (rc != 0 || found)
		return rc;
	arn = kms_alias_arn(region, name);
	rc = arn ? error_raisef(err, ERR_API_NOT_FOUND, "Alias %s is not found.", arn)
		 : error_raise(err, ERR_MEMORY);
	free(arn);
	return rc;
}

static int find_named(struct estate *estate, const char *name, enum kms_names names,
    struct kms_key *key, struct error *err)
{
	const char *at = name;
	int rc = strip_arn(estate, &at, err);

	if (rc != 0)
		return rc;
	if (names == KMS_BY_ANY_NAME && strncmp(at, ALIAS_START, strlen(ALIAS_START)) == 0)
		return find_alias(estate, at, key, err);
	if (at != name && strncmp(at, "key/", 4) == 0)
		at += 4;
	if (!is_id(at))
		return error_raisef(err, ERR_API_NOT_FOUND, "Invalid keyId '%s'", name);
	return find_id(estate, at, key, err);
}

int kms_find_key(struct estate *estate, const char *name, enum kms_names names, struct kms_key *key,
    struct error *err)
{
	int rc = find_named(estate, name, names, key, err);

	if (rc != 0)
		return rc;
	rc = kms_check_key_store(estate, key, err);
	if (rc != 0)
		kms_key_done(key);
	return rc;
}

int kms_alias_name(struct estate *estate, const char *name, const char **alias, struct error *err)
{
	*alias = name;
	return strip_arn(estate, alias, err);
}

/* States */

enum kms_state kms_state(const struct kms_key *key)
{
	if (key->deletion != 0)
		return KMS_PENDING_DELETION;
	if (!key->has_material)
		return KMS_PENDING_IMPORT;
	if (key->is_unavailable)
		return KMS_UNAVAILABLE;
	return key->is_disabled ? KMS_DISABLED : KMS_ENABLED;
}

const char *kms_state_name(enum kms_state state)
{
	static const char *const names[KMS_STATES] = {
	    "Enabled", "Disabled", "PendingDeletion", "PendingImport", "Unavailable"};

	return names[state];
}

/* Refused: what the service says of the key. Allowed: NULL. */
#define DELETION "is pending deletion."
#define IMPORT "is pending import."
#define DISABLED "is disabled."
#define KEPT "is not pending deletion."
#define AWAY "is unavailable."
static const char *const refusals[KMS_ACTIONS][KMS_STATES] = {
    [KMS_USE] = {NULL, DISABLED, DELETION, IMPORT, AWAY},
    [KMS_SWITCH] = {NULL, NULL, DELETION, IMPORT, NULL},
    [KMS_CHANGE] = {NULL, NULL, DELETION, NULL, NULL},
    [KMS_KEEP] = {KEPT, KEPT, NULL, KEPT, KEPT},
    [KMS_ROTATE] = {NULL, DISABLED, DELETION, IMPORT, AWAY},
    [KMS_ALLOW] = {NULL, DISABLED, DELETION, IMPORT, NULL},
};

int kms_check_state(const struct kms_key *key, enum kms_action action, struct error *err)
{
	enum kms_state state = kms_state(key);
	const char *refusal = refusals[action][state];
	char arn[KMS_ARN_SIZE];

	if (!refusal)
		return 0;
	kms_arn(key, arn);
	return error_raisef(err,
	    state == KMS_DISABLED && action != KMS_KEEP ? ERR_KMS_DISABLED : ERR_KMS_STATE, "%s %s",
	    arn, refusal);
}

int kms_check_usage(
    const struct kms_key *key, enum kms_usage usage, const char *operation, struct error *err)
{
	char arn[KMS_ARN_SIZE];

	if (key->usage == usage)
		return 0;
	kms_arn(key, arn);
	return error_raisef(err, ERR_KMS_KEY_USAGE, "%s key usage is %s which is not valid for %s.",
	    arn, kms_usage_names[key->usage], operation);
}

int kms_check_algorithm(const struct kms_key *key, const char *algorithm, struct error *err)
{
	const char *const *algorithms = kms_algorithms(key->spec, key->usage);

	for (size_t i = 0; algorithms[i]; i++) {
		if (strcmp(algorithms[i], algorithm) == 0)
			return 0;
	}
	return error_raisef(err, ERR_KMS_KEY_USAGE,
	    "Algorithm %s is incompatible with key spec %s.", algorithm, kms_spec_names[key->spec]);
}

int kms_check_origin(const struct kms_key *key, enum kms_origin origin, struct error *err)
{
	char arn[KMS_ARN_SIZE];

	if (key->origin == origin)
		return 0;
	kms_arn(key, arn);
	return error_raisef(err, ERR_KMS_UNSUPPORTED,
	    "%s origin is %s which is not valid for this operation.", arn,
	    kms_origin_names[key->origin]);
}

/* Using */

static int check_use(const struct kms_key *key, const struct kms_use *use, struct error *err)
{
	int rc = kms_check_state(key, KMS_USE, err);

	if (rc == 0)
		rc = kms_check_usage(key, use->usage, use->operation, err);
	return rc == 0 && use->algorithm ? kms_check_algorithm(key, use->algorithm, err) : rc;
}

int kms_read_material(struct store *store, const struct kms_key *key, const char *id,
    struct secret *material, struct error *err)
{
	struct kms_material row;
	bool found = false;
	int rc = kms_material_get(store, key->region, id, &row, &found, err);

	if (rc != 0)
		return rc;
	if (!found)
		return error_raise(err, ERR_ESTATE_ALTERED, "the material of a key is missing");
	rc = kms_material_open(store, &row, material, err);
	kms_material_done(&row);
	return rc;
}

int kms_open_key(struct estate *estate, const char *name, const struct kms_use *use,
    struct kms_key *key, struct secret *material, struct error *err)
{
	struct store *store = estate_store(estate);
	int rc = store_begin_read(store, err);

	if (rc != 0)
		return rc;
	rc = kms_find_key(estate, name, KMS_BY_ANY_NAME, key, err);
	if (rc == 0) {
		rc = check_use(key, use, err);
		if (rc == 0 && material && key->key_store[0] == '\0')
			rc = kms_read_material(store, key, key->material, material, err);
		if (rc != 0)
			kms_key_done(key);
	}
	store_end_read(store);
	return rc;
}

int kms_check_dry_run(const struct json *input, struct error *err)
{
	return input_flag(input, "DryRun")
		   ? error_raisef(err, ERR_KMS_DRY_RUN, "%s",
			 "The request would have succeeded, but the DryRun option is set.")
		   : 0;
}

/* Changing */

int kms_begin(struct estate *estate, const struct json *input, enum kms_action action,
    struct kms_key *key, struct error *err)
{
	int rc = store_begin(estate_store(estate), STORE_FLUSH, err);

	*key = (struct kms_key){.number = 0};
	if (rc == 0)
		rc = kms_find_key(estate, input_text(input, "KeyId"), KMS_BY_ID, key, err);
	return rc == 0 && action != KMS_ACTIONS ? kms_check_state(key, action, err) : rc;
}

int kms_end(struct estate *estate, int rc, struct kms_key *key, struct error *err)
{
	if (key)
		kms_key_done(key);
	if (rc == 0)
		return store_commit(estate_store(estate), err);
	store_rollback(estate_store(estate));
	return rc;
}
