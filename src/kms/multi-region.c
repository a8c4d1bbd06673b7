/*
 * Implements multi-Region keys. The primary key and each replica have their own rows in their own
 * Regions, and are linked only by their key ID. Changes to the primary key are copied to the
 * replicas in the same transaction.
 */
#include "kms/kms.h"

#include "base/guess.h"
#include "base/ports.h"

#include <stdio.h>
#include <string.h>

#define ID_PREFIX "mrk-"

int kms_key_make_id(
    struct store *store, struct kms_key *key, bool is_multi_region, struct error *err)
{
	char uuid[UUID_SIZE];
	size_t len = 0;
	int rc = ports_uuid(store_ports(store), uuid, err);

	if (rc != 0)
		return rc;
	if (is_multi_region) {
		len = strlen(ID_PREFIX);
		memcpy(key->id, ID_PREFIX, len);
	}
	for (const char *at = uuid; *at != '\0'; at++) {
		if (*at != '-' || !is_multi_region)
			key->id[len++] = *at;
	}
	key->id[len] = '\0';
	return 0;
}

bool kms_is_multi_region(const struct kms_key *key)
{
	return strncmp(key->id, ID_PREFIX, strlen(ID_PREFIX)) == 0;
}

bool kms_is_primary(const struct kms_key *key)
{
	return kms_is_multi_region(key) && !key->is_replica;
}

const char *kms_unique_name(const struct kms_key *key, char name[KMS_UNIQUE_NAME_SIZE])
{
	if (kms_is_multi_region(key))
		(void)snprintf(name, KMS_UNIQUE_NAME_SIZE, "%s/%s", key->id, key->region);
	else
		memcpy(name, key->id, sizeof(key->id));
	return name;
}

int kms_apply_exception_guess(struct error *err)
{
	if (!guess_holds(GUESS_KMS_MULTI_REGION_REFUSALS))
		err->code = ERR_API_INVALID_REQUEST;
	return (int)err->code;
}

int kms_check_primary(const struct kms_key *key, struct error *err)
{
	char arn[KMS_ARN_SIZE];

	if (kms_is_primary(key))
		return 0;
	kms_arn(key, arn);
	if (key->is_replica)
		return error_raise_known(
		    err, ERR_KMS_UNSUPPORTED, "%s is not a multi-region primary key.", arn);
	return error_raise_known(err, ERR_KMS_UNSUPPORTED, "%s is not a multi-region key.", arn);
}

static int synchronize_replica(
    struct store *store, const struct kms_key *primary, struct kms_key *replica, struct error *err)
{
	int rc = kms_material_share(store, primary, replica, err);

	replica->rotation_days = primary->rotation_days;
	replica->next_rotation = primary->next_rotation;
	replica->on_demand_start = primary->on_demand_start;
	replica->on_demand_end = primary->on_demand_end;
	return rc == 0 ? kms_key_put(store, replica, err) : rc;
}

int kms_synchronize(struct store *store, const struct kms_key *primary, struct error *err)
{
	struct kms_key *keys = NULL;
	size_t count = 0;
	int rc = kms_key_list_related(store, primary, &keys, &count, err);

	for (size_t i = 0; i < count && rc == 0; i++) {
		if (keys[i].is_replica)
			rc = synchronize_replica(store, primary, &keys[i], err);
	}
	kms_keys_free(keys, count);
	return rc;
}

static void begin_transition(
    struct store *store, struct kms_key *key, enum kms_transition transition, int64_t duration)
{
	key->transition = transition;
	key->transition_end = store_monotonic_now(store) + duration;
}

static int check_region_is_free(
    struct store *store, const struct kms_key *replica, struct error *err)
{
	struct kms_key other;
	bool found = false;
	int rc = kms_key_get(store, replica->region, replica->id, &other, &found, err);

	if (rc != 0 || !found)
		return rc;
	kms_key_done(&other);
	return error_raise_known(err, ERR_KMS_EXISTS, "%s",
	    "You can create only one replica of each primary key in each AWS Region.");
}

int kms_replicate(struct store *store, const struct kms_key *primary, struct kms_key *replica,
    int64_t duration, struct error *err)
{
	int rc;

	memcpy(replica->id, primary->id, sizeof(replica->id));
	memcpy(replica->account, primary->account, sizeof(replica->account));
	replica->spec = primary->spec;
	replica->usage = primary->usage;
	replica->origin = primary->origin;
	replica->is_replica = true;
	begin_transition(store, replica, KMS_BEING_CREATED, duration);
	if (primary->public_key.len > 0)
		bytes_append(
		    &replica->public_key, primary->public_key.data, primary->public_key.len);
	if (bytes_failed(&replica->public_key))
		return error_raise(err, ERR_MEMORY);
	rc = check_region_is_free(store, replica, err);
	if (rc == 0)
		rc = store_stamp(store, 0, &replica->created, err);
	if (rc == 0)
		rc = kms_key_put(store, replica, err);
	return rc == 0 ? synchronize_replica(store, primary, replica, err) : rc;
}

static int swap_roles(struct store *store, struct kms_key *primary, struct kms_key *replica,
    int64_t duration, struct error *err)
{
	int rc;

	primary->is_replica = true;
	replica->is_replica = false;
	begin_transition(store, primary, KMS_BEING_UPDATED, duration);
	begin_transition(store, replica, KMS_BEING_UPDATED, duration);
	/* Store the demoted key first, so that there are never two primary keys. */
	rc = kms_key_put(store, primary, err);
	return rc == 0 ? kms_key_put(store, replica, err) : rc;
}

int kms_move_primary(struct store *store, struct kms_key *primary, const char *region,
    int64_t duration, struct error *err)
{
	struct kms_key replica = {.public_key = BYTES_INIT};
	bool found = false;
	int rc = kms_key_get(store, region, primary->id, &replica, &found, err);

	if (rc == 0 && (!found || !replica.is_replica)) {
		rc = error_raise_known(err, ERR_API_INVALID_REQUEST,
		    "%s does not have a replica key in the specified Region.", primary->id);
		error_advise(err, "DescribeKey lists the key's replicas.");
	}
	if (rc == 0)
		rc = kms_check_state(&replica, KMS_USE, err);
	if (rc == 0)
		rc = swap_roles(store, primary, &replica, duration, err);
	kms_key_done(&replica);
	return rc;
}

int kms_material_in_all_regions(struct store *store, const struct kms_key *key, const char *id,
    bool *in_all_regions, struct error *err)
{
	struct kms_key *keys = NULL;
	size_t count = 0;
	int rc =
	    kms_is_multi_region(key) ? kms_key_list_related(store, key, &keys, &count, err) : 0;

	*in_all_regions = true;
	for (size_t i = 0; i < count && rc == 0 && *in_all_regions; i++) {
		struct kms_material material = {.sealed = BYTES_INIT};
		bool found = false;

		rc = kms_material_get(store, keys[i].region, id, &material, &found, err);
		*in_all_regions = material.sealed.len > 0;
		kms_material_done(&material);
	}
	kms_keys_free(keys, count);
	return rc;
}
