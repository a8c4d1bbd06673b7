/* The id of a new key: a random one, or the one that 'localhsm apply' has declared. */
#include "api/kms/private.h"

#include "base/error.h"
#include "base/region.h"
#include "localhsm/api-kms.h"
#include "localhsm/estate.h"

#include <stdio.h>
#include <string.h>

struct declared_id {
	char id[KMS_KEY_ID_LEN + 1]; /* "": none */
};

static void forget(void *state UNUSED)
{
}

static const struct attachment_type declared_type = {sizeof(struct declared_id), forget};

bool api_kms_is_key_id(const char *text)
{
	return kms_is_key_id(text) && !strpbrk(text, "ABCDEF");
}

/* Keys of two regions have one id only if one is a replica of the other. */
static int check_unused(struct store *store, const char *id, struct error *err)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && region_at(i); i++) {
		struct kms_key key;
		bool found = false;

		rc = kms_key_get(store, region_at(i), id, &key, &found, err);
		if (rc == 0 && found) {
			const char *next =
			    kms_is_multi_region(&key)
				? "Make its replica with 'localhsm kms replicate-key' first"
				: "Declare that region, or another key-id";

			kms_key_done(&key);
			rc = error_raisef(
			    err, ERR_LAB, "the key %s exists in %s. %s", id, region_at(i), next);
		}
	}
	return rc;
}

int api_kms_declare_key_id(struct estate *estate, const char *id, struct error *err)
{
	struct declared_id *declared = estate_attachment(estate, &declared_type);
	int rc;

	if (!declared)
		return error_raise(err, ERR_MEMORY);
	rc = id ? check_unused(estate_store(estate), id, err) : 0;
	if (rc == 0)
		(void)snprintf(declared->id, sizeof(declared->id), "%s", id ? id : "");
	return rc;
}

int kms_take_declared_id(struct estate *estate, struct kms_key *key, struct error *err)
{
	const struct declared_id *declared = estate_attachment(estate, &declared_type);

	if (!declared)
		return error_raise(err, ERR_MEMORY);
	if (declared->id[0] != '\0')
		memcpy(key->id, declared->id, sizeof(key->id));
	return 0;
}
