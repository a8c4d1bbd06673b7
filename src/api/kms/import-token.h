/*
 * GetParametersForImport returns an import token along with a public wrapping key, and the client
 * passes the token to ImportKeyMaterial. The token contains the matching private key in encrypted
 * form.
 */
#ifndef LOCALHSM_API_KMS_IMPORT_TOKEN_H
#define LOCALHSM_API_KMS_IMPORT_TOKEN_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/secret.h"
#include "kms/kms.h"

#include <stdint.h>

struct error;
struct json;
struct store;

/* Import tokens contain these values, so don't renumber them. */
enum import_wrapping { OAEP_SHA_1, OAEP_SHA_256, KEY_WRAP_SHA_1, KEY_WRAP_SHA_256, WRAPPINGS };
/*
 * Algorithm names, indexed by enum import_wrapping. The names from index WRAPPINGS onward are valid
 * in the API model, but aren't supported.
 */
extern const char *const import_wrapping_names[];
/*
 * Returns true for the algorithms that use an intermediate AES key, and can therefore wrap an RSA
 * private key.
 */
bool import_uses_aes_key_wrap(enum import_wrapping wrapping);

struct import_token {
	char key_name[KMS_UNIQUE_NAME_SIZE];
	enum import_wrapping wrapping;
	int64_t expires; /* Expiration time, on the store_monotonic_now() clock. */
	struct secret private_key;
};

/* Serializes and encrypts a token, and appends the result to 'sealed'. */
MUST_CHECK int import_token_seal(
    struct store *store, const struct import_token *token, struct bytes *sealed, struct error *err);
/*
 * Decrypts the request's ImportToken, and checks that it was issued for 'key'. Fails with
 * InvalidImportTokenException or ExpiredImportTokenException if the token can't be used.
 */
MUST_CHECK int import_token_open(struct store *store, const struct json *input,
    const struct kms_key *key, struct import_token *token, struct error *err);
/*
 * Decrypts the request's EncryptedKeyMaterial with the private key in the import token. Fails with
 * InvalidCiphertextException if the material can't be decrypted.
 */
MUST_CHECK int import_token_unwrap(const struct json *input, const struct import_token *token,
    struct secret *material, struct error *err);

#endif
