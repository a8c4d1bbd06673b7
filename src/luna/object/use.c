/*
 * Implements encryption, decryption, signing, verification, hashing, and random number generation.
 */
#include "luna/object/object.h"

#include "crypto/crypto.h"
#include "localhsm/digest.h"

#include <inttypes.h>
#include <string.h>

static enum luna_attribute permission_for(unsigned function)
{
	switch (function) {
	case LUNA_ENCRYPTS:
		return LUNA_CKA_ENCRYPT;
	case LUNA_DECRYPTS:
		return LUNA_CKA_DECRYPT;
	case LUNA_SIGNS:
		return LUNA_CKA_SIGN;
	case LUNA_VERIFIES:
		return LUNA_CKA_VERIFY;
	case LUNA_WRAPS:
		return LUNA_CKA_WRAP;
	case LUNA_UNWRAPS:
		return LUNA_CKA_UNWRAP;
	default:
		return LUNA_CKA_DERIVE;
	}
}

static int check_key(const struct luna_use *use, enum luna_attribute permission, struct error *err)
{
	const struct luna_template *key = &use->key.attributes;

	if (!luna_has(key, permission) ||
	    luna_number(key, LUNA_CKA_KEY_TYPE) != use->mechanism->key_type ||
	    (permission == LUNA_CKA_DERIVE && !luna_is_sensitive(key)))
		return luna_refuse(err, LUNA_CKR_KEY_TYPE_INCONSISTENT,
		    "object %" PRIu64 " has the wrong class or key type for this use of %s",
		    use->call->key, use->mechanism->name);
	if (!luna_flag(key, permission))
		return luna_refuse(err, LUNA_CKR_KEY_FUNCTION_NOT_PERMITTED,
		    "%s must be true for key %" PRIu64 " to allow this operation",
		    luna_attribute_name(permission), use->call->key);
	return 0;
}

int luna_use_open(struct luna_session *session, const struct luna_call *call,
    enum luna_function function, struct luna_use *use, struct error *err)
{
	int rc =
	    luna_session_check(session, function == LUNA_WRAPS ? LUNA_OFFICER : LUNA_ANY_USER, err);

	*use = (struct luna_use){.call = call};
	if (rc == 0)
		rc = luna_mechanism_find(
		    &session->members[0], call->mechanism, function, &use->mechanism, err);
	if (rc == 0)
		rc = luna_object_fetch(
		    session, call->key, LUNA_CKR_KEY_HANDLE_INVALID, &use->key, err);
	if (rc == 0)
		rc = check_key(use, permission_for(function), err);
	if (rc == 0 && luna_has(&use->key.attributes, LUNA_CKA_USAGE_LIMIT))
		rc = luna_object_count_use(session, call->key, err);
	return rc;
}

int luna_use_cipher(const struct luna_use *use, enum key_purpose purpose, const void *data,
    size_t len, struct bytes *out, struct error *err)
{
	struct cipher_parameters parameters = {
	    .hash = use->mechanism->hash,
	    .mgf = use->mechanism->hash,
	    .label = use->call->source,
	    .label_len = use->call->source_len,
	};
	struct key_use *opened = NULL;
	struct cipher *cipher = NULL;
	int rc = crypto_use_cipher(
	    use->mechanism->cipher, purpose, &use->key.material, &use->key.spki, &opened, err);

	if (use->call->iv)
		memcpy(parameters.iv, use->call->iv, sizeof(parameters.iv));
	if (rc == 0)
		rc = cipher_begin(opened, &parameters, &cipher, err);
	if (rc == 0)
		rc = cipher_whole(cipher, data, len, out, err);
	cipher_free(cipher);
	key_use_free(opened);
	return rc;
}

int luna_encrypt(struct luna_session *session, const struct luna_call *call, struct bytes *out,
    struct error *err)
{
	struct luna_use use;
	int rc = luna_use_open(session, call, LUNA_ENCRYPTS, &use, err);

	if (rc == 0)
		rc = luna_use_cipher(&use, KEY_TO_ENCRYPT, call->data, call->len, out, err);
	luna_object_done(&use.key);
	return rc;
}

int luna_decrypt(struct luna_session *session, const struct luna_call *call, struct bytes *out,
    struct error *err)
{
	struct luna_use use;
	int rc = luna_use_open(session, call, LUNA_DECRYPTS, &use, err);

	if (rc == 0)
		rc = luna_use_cipher(&use, KEY_TO_DECRYPT, call->data, call->len, out, err);
	if (rc == ERR_DATA_LENGTH)
		rc = luna_refuse(err, LUNA_CKR_ENCRYPTED_DATA_LEN_RANGE,
		    "the ciphertext length is invalid for %s: %zu bytes", call->mechanism,
		    call->len);
	luna_object_done(&use.key);
	return rc;
}

static int open_signer(const struct luna_use *use, struct key_use **signer, struct error *err)
{
	const struct sign_parameters parameters = {
	    .mechanism = use->mechanism->key_type == LUNA_CKK_RSA ? SIGN_RSA_PKCS : SIGN_ECDSA,
	    .data_type = use->mechanism->hashes_data ? SIGN_DATA_RAW : SIGN_DATA_ANY,
	    .hash = use->mechanism->hash,
	};

	if (use->key.material.len > 0)
		return crypto_use_private(&parameters, &use->key.material, signer, err);
	return crypto_use_public(&parameters, use->key.spki.data, use->key.spki.len, signer, err);
}

int luna_sign(struct luna_session *session, const struct luna_call *call, struct bytes *out,
    struct error *err)
{
	struct key_use *signer = NULL;
	struct luna_use use;
	int rc = luna_use_open(session, call, LUNA_SIGNS, &use, err);

	if (rc == 0 && use.key.spki.len > 0)
		rc = open_signer(&use, &signer, err);
	if (rc == 0)
		rc = signer ? key_use_sign(signer, call->data, call->len, out, err)
			    : luna_use_cipher(&use, KEY_TO_SIGN, call->data, call->len, out, err);
	key_use_free(signer);
	luna_object_done(&use.key);
	return rc;
}

static int verify_mac(const struct luna_use *use, const struct bytes *given, struct error *err)
{
	struct bytes mac = BYTES_INIT;
	int rc = luna_use_cipher(use, KEY_TO_VERIFY, use->call->data, use->call->len, &mac, err);

	if (rc == 0 &&
	    (mac.len != given->len || !secret_bytes_equal(mac.data, given->data, mac.len)))
		rc = luna_refuse(
		    err, LUNA_CKR_SIGNATURE_INVALID, "the MAC doesn't match the data and the key");
	bytes_wipe(&mac);
	return rc;
}

int luna_verify(struct luna_session *session, const struct luna_call *call,
    const struct bytes *signature, struct error *err)
{
	struct key_use *signer = NULL;
	struct luna_use use;
	int rc = luna_use_open(session, call, LUNA_VERIFIES, &use, err);

	if (rc == 0 && use.key.spki.len > 0)
		rc = open_signer(&use, &signer, err);
	if (rc == 0)
		rc = signer ? key_use_verify(signer, call->data, call->len, bytes_text(signature),
				  signature->len, err)
			    : verify_mac(&use, signature, err);
	key_use_free(signer);
	luna_object_done(&use.key);
	return rc;
}

int luna_digest(struct luna_session *session, const struct luna_call *call, struct bytes *out,
    struct error *err)
{
	const struct luna_mechanism *mechanism = NULL;
	unsigned char digest[DIGEST_MAX];
	int rc = luna_session_check(session, LUNA_ANYBODY, err);

	if (rc == 0)
		rc = luna_mechanism_find(
		    &session->members[0], call->mechanism, LUNA_DIGESTS, &mechanism, err);
	if (rc == 0)
		rc = digest_whole(mechanism->hash, call->data, call->len, digest, err);
	if (rc == 0)
		bytes_append(out, digest, digest_length(mechanism->hash));
	return bytes_failed(out) ? error_raise(err, ERR_MEMORY) : rc;
}

int luna_random(struct luna_session *session, void *data, size_t len, struct error *err)
{
	int rc = luna_session_check(session, LUNA_ANYBODY, err);

	return rc == 0 ? crypto_random(data, len, err) : rc;
}
