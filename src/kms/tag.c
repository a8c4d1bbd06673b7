/* Stores the tags and policies of KMS keys, in the same tables that clusters and backups use. */
#include "kms/kms.h"

#include "localhsm/resource.h"
#include "store/rows/estate.h"

#include <stdio.h>
#include <stdlib.h>

int kms_tag_put(struct store *store, const struct kms_key *key, const char *name, const char *value,
    struct error *err)
{
	char resource[KMS_UNIQUE_NAME_SIZE];
	struct tag row;

	if (snprintf(row.key, sizeof(row.key), "%s", name) >= (int)sizeof(row.key) ||
	    snprintf(row.value, sizeof(row.value), "%s", value) >= (int)sizeof(row.value))
		return error_raisef(err, ERR_API_TAG, "%s",
		    "A tag is longer than 128 characters, or its value than 256");
	return store_tag_put(store, kms_unique_name(key, resource), &row, err);
}

int kms_refuse_tag_count(struct error *err)
{
	int rc = error_raise_known(err, ERR_API_TAG, "Too many tags");

	error_advise(err, "A key can have at most %d tags.", RESOURCE_TAGS_MAX);
	return rc;
}

int kms_tag_check_count(struct store *store, const struct kms_key *key, struct error *err)
{
	struct tag *tags = NULL;
	size_t count = 0;
	int rc = kms_tag_list(store, key, &tags, &count, err);

	free(tags);
	if (rc == 0 && count > RESOURCE_TAGS_MAX)
		return kms_refuse_tag_count(err);
	return rc;
}

int kms_tag_remove(
    struct store *store, const struct kms_key *key, const char *name, struct error *err)
{
	char resource[KMS_UNIQUE_NAME_SIZE];

	return store_tag_remove(store, kms_unique_name(key, resource), name, err);
}

int kms_tag_list(struct store *store, const struct kms_key *key, struct tag **tags, size_t *count,
    struct error *err)
{
	char resource[KMS_UNIQUE_NAME_SIZE];

	return store_tag_list(store, kms_unique_name(key, resource), tags, count, err);
}

int kms_policy_get(struct store *store, const struct kms_key *key, char **policy, struct error *err)
{
	char resource[KMS_UNIQUE_NAME_SIZE];

	return store_policy_get(store, kms_unique_name(key, resource), policy, err);
}

int kms_policy_put(
    struct store *store, const struct kms_key *key, const char *policy, struct error *err)
{
	char resource[KMS_UNIQUE_NAME_SIZE];
	int rc = kms_check_customer_key(key, err);

	return rc == 0 ? store_policy_put(store, kms_unique_name(key, resource), policy, err) : rc;
}

int kms_remove_tags_and_policy(struct store *store, const struct kms_key *key, struct error *err)
{
	char resource[KMS_UNIQUE_NAME_SIZE];
	struct tag *tags = NULL;
	size_t count = 0;
	int rc = kms_tag_list(store, key, &tags, &count, err);

	for (size_t i = 0; i < count && rc == 0; i++)
		rc = kms_tag_remove(store, key, tags[i].key, err);
	free(tags);
	return rc == 0 ? store_policy_remove(store, kms_unique_name(key, resource), err) : rc;
}
