/*
 * Import tokens: what GetParametersForImport gives with a public key, and ImportKeyMaterial takes
 * back. Each has the private half, sealed.
 */
#ifndef LOCALHSM_API_KMS_IMPORT_TOKEN_H
#define LOCALHSM_API_KMS_IMPORT_TOKEN_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/secret.h"
#include "kms/kms.h"

#include <stdbool.h>
#include <stdint.h>

struct error;
struct json;
struct store;

/* Sealed by these numbers. */
enum import_wrapping { OAEP_SHA_1, OAEP_SHA_256, KEY_WRAP_SHA_1, KEY_WRAP_SHA_256, WRAPPINGS };
/* In that order; those after the last are known, and refused. */
extern const char *const import_wrapping_names[];
/* With an AES key between, so that an RSA key has room, too. */
bool import_takes_any_length(enum import_wrapping wrapping);

struct import_token {
	char key_name[KMS_UNIQUE_NAME_SIZE];
	enum import_wrapping wrapping;
	int64_t expires; /* of store_monotonic_now */
	struct secret private_key;
};

MUST_CHECK int import_token_seal(
    struct store *store, const struct import_token *token, struct bytes *sealed, struct error *err);
/* The ImportToken of the input, for that key. InvalidImportTokenException and
 * ExpiredImportTokenException. */
MUST_CHECK int import_token_open(struct store *store, const struct json *input,
    const struct kms_key *key, struct import_token *token, struct error *err);
/* The EncryptedKeyMaterial of the input. InvalidCiphertextException. */
MUST_CHECK int import_token_unwrap(const struct json *input, const struct import_token *token,
    struct secret *material, struct error *err);

#endif
