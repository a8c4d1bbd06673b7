/* What an HSM holds, looked at from outside as no user can: for the lab alone. */
#include "base/error.h"
#include "partition/private.h"
#include "partition/rules/key-attributes.h"

int partition_inspect_keys(
    const struct partition *partition, struct key_ref **refs, size_t *count, struct error *err)
{
	const struct key_query all = {.viewer = NULL};

	return store_key_find(partition->store, partition->row.id, &all, refs, count, err);
}

int partition_inspect_key(
    const struct partition *partition, uint64_t handle, struct key_object *key, struct error *err)
{
	return partition_token_key_load(partition, handle, key, err);
}

int partition_apply_attribute(const struct partition *partition, struct key_object *key,
    const struct attribute_value *value, struct error *err)
{
	return key_rules_set(partition,
	    value->attribute == ATTR_TRUSTED ? ROLE_ADMIN : ROLE_CRYPTO_USER, key, value, err);
}

int partition_inspect_same_key(const struct partition *a, const struct partition *b, uint64_t handle,
    bool *same, struct error *err)
{
	struct key_object first, second;
	int rc = partition_token_key_load(a, handle, &first, err);

	if (rc != 0)
		return rc;
	rc = partition_token_key_load(b, handle, &second, err);
	if (rc == 0) {
		rc = key_object_equal(&first, &second, same, err);
		key_object_done(&second);
	}
	key_object_done(&first);
	return rc;
}
