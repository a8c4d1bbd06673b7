/* Encrypts and decrypts import tokens, and unwraps the key material that clients send with them. */
#include "api/kms/import-token.h"

#include "api/kms/private.h"
#include "base/error.h"
#include "base/guess.h"
#include "crypto/crypto.h"

#include <string.h>

#define TOKEN_PURPOSE "kms import token"

const char *const import_wrapping_names[] = {"RSAES_OAEP_SHA_1", "RSAES_OAEP_SHA_256",
    "RSA_AES_KEY_WRAP_SHA_1", "RSA_AES_KEY_WRAP_SHA_256", "RSAES_PKCS1_V1_5", "SM2PKE", NULL};

bool import_uses_aes_key_wrap(enum import_wrapping wrapping)
{
	return wrapping == KEY_WRAP_SHA_1 || wrapping == KEY_WRAP_SHA_256;
}

static enum hash_function hash_of(enum import_wrapping wrapping)
{
	return wrapping == OAEP_SHA_1 || wrapping == KEY_WRAP_SHA_1 ? HASH_SHA1 : HASH_SHA256;
}

int import_token_seal(
    struct store *store, const struct import_token *token, struct bytes *sealed, struct error *err)
{
	struct secret plain = SECRET_INIT;
	struct bytes head = BYTES_INIT;
	int rc;

	bytes_append_text_blob(&head, token->key_name);
	bytes_append_u32(&head, (uint32_t)token->wrapping);
	bytes_append_u64(&head, (uint64_t)token->expires);
	bytes_append_u32(&head, (uint32_t)token->private_key.len);
	rc = bytes_failed(&head) ? ERR_MEMORY : secret_set(&plain, head.data, head.len);
	if (rc == 0)
		rc = secret_append(&plain, token->private_key.data, token->private_key.len);
	rc = rc == 0 ? store_seal(store, TOKEN_PURPOSE, &plain, sealed, err)
		     : error_raise(err, ERR_MEMORY);
	secret_done(&plain);
	bytes_done(&head);
	return rc;
}

static int refuse_token(const char *message, struct error *err)
{
	return error_raise_advice(err, ERR_KMS_IMPORT_TOKEN, "%s", message);
}

static int read_token(const struct secret *plain, const struct kms_key *key,
    struct import_token *token, struct error *err)
{
	const unsigned char *id, *private_key;
	size_t id_len = 0, private_len = 0;
	char name[KMS_UNIQUE_NAME_SIZE];
	struct bytes_reader reader;

	bytes_reader_init(&reader, plain->data, plain->len);
	id = bytes_read_blob(&reader, &id_len);
	token->wrapping = (enum import_wrapping)bytes_read_u32(&reader);
	token->expires = (int64_t)bytes_read_u64(&reader);
	private_key = bytes_read_blob(&reader, &private_len);
	if (!bytes_reader_at_end(&reader) || token->wrapping >= WRAPPINGS)
		return refuse_token(
		    "The import token is corrupt. Call GetParametersForImport to get a new token.",
		    err);
	if (id_len != strlen(kms_unique_name(key, name)) || memcmp(id, name, id_len) != 0)
		return refuse_token(
		    "The import token was issued for a different KMS key. Call "
		    "GetParametersForImport for the key that you are importing into.",
		    err);
	return secret_set(&token->private_key, private_key, private_len) == 0
		   ? 0
		   : error_raise(err, ERR_MEMORY);
}

int import_token_open(struct store *store, const struct json *input, const struct kms_key *key,
    struct import_token *token, struct error *err)
{
	struct secret sealed = SECRET_INIT, plain = SECRET_INIT;
	int rc = input_blob(input, "ImportToken", &sealed, err);

	if (rc != 0)
		return rc;
	rc = store_unseal(store, TOKEN_PURPOSE, sealed.data, sealed.len, &plain, err);
	if (rc == 0)
		rc = read_token(&plain, key, token, err);
	else if (rc == ERR_ESTATE_ALTERED)
		rc = refuse_token("The import token is not valid. Use the ImportToken value that "
				  "GetParametersForImport returned.",
		    err);
	if (rc == 0 && token->expires < store_monotonic_now(store)) {
		guess_record(GUESS_KMS_IMPORT_MESSAGES);
		rc = error_raisef(err, ERR_KMS_IMPORT_EXPIRED, "%s",
		    "The import token has expired: it lives for 24 hours. Call "
		    "GetParametersForImport again.");
	}
	secret_done(&sealed);
	secret_done(&plain);
	return rc;
}

int import_token_unwrap(const struct json *input, const struct import_token *token,
    struct secret *material, struct error *err)
{
	enum hash_function hash = hash_of(token->wrapping);
	struct secret wrapped = SECRET_INIT;
	int rc = input_blob(input, "EncryptedKeyMaterial", &wrapped, err);

	if (rc == 0)
		rc = (import_uses_aes_key_wrap(token->wrapping) ? crypto_unwrap_rsa_aes
								: crypto_unwrap_rsa_oaep)(
		    &token->private_key, hash, hash, wrapped.data, wrapped.len, material, err);
	secret_done(&wrapped);
	return rc == ERR_UNWRAP_FAILED
		   ? error_raise_advice(err, ERR_KMS_CIPHERTEXT,
			 "The key material could not be decrypted. Encrypt it with the %s "
			 "algorithm and the public key that was returned with this import token.",
			 import_wrapping_names[token->wrapping])
		   : rc;
}
