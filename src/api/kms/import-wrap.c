/* Implements the client side of a key import, which wraps key material for KMS. */
#include "localhsm/api-kms.h"

#include "api/kms/import-token.h"
#include "api/kms/private.h"
#include "base/error.h"
#include "crypto/crypto.h"

#include <string.h>

#define AES_BITS 256

static bool is_pair(const char *name)
{
	enum kms_spec spec = (enum kms_spec)text_index(name, kms_spec_names, KMS_SPECS);

	return spec != KMS_SPECS &&
	       (kms_key_spec(spec)->type == KEY_RSA || kms_key_spec(spec)->type == KEY_EC);
}

const char *api_kms_wrapping(const char *spec)
{
	return import_wrapping_names[is_pair(spec) ? KEY_WRAP_SHA_256 : OAEP_SHA_256];
}

int api_kms_wrap(const char *spec, const char *public_key, const struct secret *material,
    struct bytes *encrypted, struct error *err)
{
	struct bytes spki = BYTES_INIT, wrapped = BYTES_INIT;
	int rc;

	if (!bytes_from_base64(&spki, public_key, strlen(public_key)))
		rc = error_raise(err, ERR_INTERNAL, "the public wrapping key is not valid base64");
	else if (is_pair(spec))
		rc = crypto_wrap_rsa_aes(spki.data, spki.len, HASH_SHA256, HASH_SHA256, AES_BITS,
		    material, &wrapped, err);
	else
		rc = crypto_wrap_rsa_oaep(
		    spki.data, spki.len, HASH_SHA256, HASH_SHA256, material, &wrapped, err);
	if (rc == 0)
		bytes_append_base64(encrypted, wrapped.data, wrapped.len);
	bytes_done(&spki);
	bytes_done(&wrapped);
	return rc == 0 && bytes_failed(encrypted) ? error_raise(err, ERR_MEMORY) : rc;
}
