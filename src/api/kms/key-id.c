/* Lets 'localhsm apply' choose the ID of a new KMS key, instead of using a random ID. */
#include "api/kms/private.h"

#include "base/error.h"
#include "base/region.h"
#include "localhsm/api-kms.h"
#include "localhsm/estate.h"

#include <stdio.h>
#include <string.h>

struct declared_id {
	char id[KMS_KEY_ID_LEN + 1]; /* ID for CreateKey to use, or "" to use a random ID. */
};

static void declared_id_done(void *state UNUSED)
{
}

static const struct attachment_type declared_type = {sizeof(struct declared_id), declared_id_done};

bool api_kms_is_key_id(const char *text)
{
	return kms_is_key_id(text) && !strpbrk(text, "ABCDEF");
}

int api_kms_home_region(
    struct estate *estate, const char *id, const char **region, struct error *err)
{
	struct kms_key wanted = {.number = 0}, *keys = NULL;
	size_t count = 0;
	int rc;

	(void)snprintf(wanted.id, sizeof(wanted.id), "%s", id);
	rc = kms_key_list_related(estate_store(estate), &wanted, &keys, &count, err);
	*region = NULL;
	for (size_t i = 0; i < count; i++) {
		if (!keys[i].is_replica)
			*region = region_at((size_t)region_index(keys[i].region));
	}
	kms_keys_free(keys, count);
	return rc;
}

int api_kms_declare_key_id(struct estate *estate, const char *id, struct error *err)
{
	struct declared_id *declared = estate_attachment(estate, &declared_type);

	if (!declared)
		return error_raise(err, ERR_MEMORY);
	(void)snprintf(declared->id, sizeof(declared->id), "%s", id ? id : "");
	return 0;
}

int kms_apply_declared_id(struct estate *estate, struct kms_key *key, struct error *err)
{
	const struct declared_id *declared = estate_attachment(estate, &declared_type);

	if (!declared)
		return error_raise(err, ERR_MEMORY);
	if (declared->id[0] != '\0')
		memcpy(key->id, declared->id, sizeof(key->id));
	return 0;
}
