/* Implements key wrapping, unwrapping, and derivation. */
#include "luna/object/object.h"

#include "base/guess.h"
#include "crypto/crypto.h"

static int check_wrappable(
    const struct luna_session *session, const struct luna_template *key, struct error *err)
{
	if (!luna_is_class(key, LUNA_CKO_SECRET_KEY))
		return luna_refuse(err, LUNA_CKR_KEY_NOT_WRAPPABLE,
		    "this HSM can wrap only secret keys; a private key can't be exported, so "
		    "generate a new one on the destination");
	if (!luna_flag(key, LUNA_CKA_EXTRACTABLE))
		return luna_refuse(err, LUNA_CKR_KEY_UNEXTRACTABLE,
		    "the key can't be exported because CKA_EXTRACTABLE is false; generate a new "
		    "key on the destination instead");
	return luna_check_policy(
	    &session->members[0], LUNA_SECRET_WRAPPING, LUNA_CKR_KEY_NOT_WRAPPABLE, err);
}

static size_t padded_length(const struct luna_use *use, size_t len)
{
	size_t block = use->mechanism->block;

	return block > 0 ? (len + block - 1) / block * block : len;
}

int luna_wrap(struct luna_session *session, const struct luna_call *call, uint64_t payload,
    struct bytes *out, struct error *err)
{
	struct luna_object key = {0};
	struct luna_use use;
	int rc = luna_use_open(session, call, LUNA_WRAPS, &use, err);

	if (rc == 0)
		rc = luna_object_fetch(session, payload, LUNA_CKR_KEY_HANDLE_INVALID, &key, err);
	if (rc == 0)
		rc = check_wrappable(session, &key.attributes, err);
	if (rc == 0 && padded_length(&use, key.material.len) != key.material.len)
		guess_record(GUESS_CKDEMO_PADDING);
	if (rc == 0 && secret_resize(&key.material, padded_length(&use, key.material.len)) != 0)
		rc = error_raise(err, ERR_MEMORY);
	if (rc == 0)
		rc = luna_use_cipher(
		    &use, KEY_TO_ENCRYPT, key.material.data, key.material.len, out, err);
	if (rc == ERR_DATA_LENGTH)
		rc = luna_refuse(err, LUNA_CKR_KEY_SIZE_RANGE,
		    "the key is too long to be wrapped with this RSA key; wrap it with an AES key "
		    "instead. %s",
		    err->text);
	luna_object_done(&key);
	luna_object_done(&use.key);
	return rc;
}

/*
 * Decrypts and validates a wrapped key. All invalid input produces the same error, so the error
 * reveals nothing about the plaintext.
 */
static int decrypt_material(const struct luna_use *use, struct luna_object *key, struct error *err)
{
	const struct luna_key_sizes *sizes = luna_key_sizes_of(key);
	size_t length = sizes->min == sizes->max
			    ? sizes->min
			    : luna_number(&key->attributes, LUNA_CKA_VALUE_LEN);
	struct bytes plain = BYTES_INIT;
	int rc = luna_use_cipher(use, KEY_TO_DECRYPT, use->call->data, use->call->len, &plain, err);
	bool fits = rc == 0 && (length == 0 || padded_length(use, length) == plain.len);

	if (fits && secret_set(&key->material, plain.data, length > 0 ? length : plain.len) != 0)
		rc = error_raise(err, ERR_MEMORY);
	if (fits && rc == 0)
		rc = crypto_check_material(sizes->type,
		    sizes->is_pair ? KEY_CLASS_PRIVATE : KEY_CLASS_SECRET, &key->material, err);
	bytes_wipe(&plain);
	if (rc == ERR_MEMORY || (fits && rc == 0))
		return rc;
	if (fits && rc == ERR_KEY_SIZE)
		return luna_refuse(err, LUNA_CKR_WRAPPED_KEY_INVALID,
		    "the wrapped RSA key is %d bits long, but must be at least 2048 bits long",
		    err->number);
	return luna_refuse(err, LUNA_CKR_WRAPPED_KEY_INVALID,
	    "the key can't be unwrapped; check the mechanism, the unwrapping key, and the wrapped "
	    "key's type and length");
}

static int unwrap_material(const struct luna_session *session, const struct luna_use *use,
    struct luna_object *key, struct error *err)
{
	int rc = luna_check_policy(&session->members[0],
	    luna_key_sizes_of(key)->is_pair ? LUNA_PRIVATE_UNWRAPPING : LUNA_SECRET_UNWRAPPING,
	    LUNA_CKR_FUNCTION_REJECTED, err);

	return rc == 0 ? decrypt_material(use, key, err) : rc;
}

static int derive_by_encryption(
    const struct luna_use *use, size_t length, struct secret *material, struct error *err)
{
	struct bytes result = BYTES_INIT;
	int rc =
	    luna_use_cipher(use, KEY_TO_ENCRYPT, use->call->data, use->call->len, &result, err);

	if (rc == 0 && result.len < length)
		rc = luna_refuse(
		    err, LUNA_CKR_DATA_LEN_RANGE, "the data must be at least as long as the key");
	if (rc == 0 && secret_set(material, result.data, length) != 0)
		rc = error_raise(err, ERR_MEMORY);
	bytes_wipe(&result);
	return rc;
}

static int derive_material(const struct luna_use *use, struct luna_object *key, struct error *err)
{
	const struct derive_parameters ecdh = {
	    .mechanism = DERIVE_ECDH, .point = use->call->data, .point_len = use->call->len};
	const struct luna_template *base = &use->key.attributes;
	size_t length = 0;
	int rc = luna_key_length(key, &length, err);

	if (rc != 0)
		return rc;
	luna_set_flag(&key->attributes, LUNA_CKA_ALWAYS_SENSITIVE,
	    luna_flag(base, LUNA_CKA_ALWAYS_SENSITIVE));
	luna_set_flag(&key->attributes, LUNA_CKA_NEVER_EXTRACTABLE,
	    luna_flag(base, LUNA_CKA_NEVER_EXTRACTABLE) &&
		!luna_flag(&key->attributes, LUNA_CKA_EXTRACTABLE));
	if (use->mechanism->key_type == LUNA_CKK_EC)
		return crypto_derive(&use->key.material, &ecdh, length, &key->material, err);
	return derive_by_encryption(use, length, &key->material, err);
}

static int make_key(struct luna_session *session, const struct luna_call *call,
    enum luna_function function, const struct luna_template *template, uint64_t *handle,
    struct error *err)
{
	struct luna_object key = {0};
	struct luna_use use = {0};
	int rc = luna_key_begin(session, template, &key, err);

	if (rc == 0)
		rc = luna_use_open(session, call, function, &use, err);
	if (rc == 0)
		rc = function == LUNA_UNWRAPS ? unwrap_material(session, &use, &key, err)
					      : derive_material(&use, &key, err);
	if (rc == 0)
		rc = luna_key_finish(session, &key, err);
	if (rc == 0)
		rc = luna_objects_add(session, &key, 1, handle, err);
	luna_object_done(&key);
	luna_object_done(&use.key);
	return rc;
}

int luna_unwrap(struct luna_session *session, const struct luna_call *call,
    const struct luna_template *template, uint64_t *handle, struct error *err)
{
	return make_key(session, call, LUNA_UNWRAPS, template, handle, err);
}

int luna_derive(struct luna_session *session, const struct luna_call *call,
    const struct luna_template *template, uint64_t *handle, struct error *err)
{
	return make_key(session, call, LUNA_DERIVES, template, handle, err);
}
