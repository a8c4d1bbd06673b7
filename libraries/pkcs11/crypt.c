/* This file implements single-part and multi-part encryption and decryption. */
#include "libraries/pkcs11/crypt.h"

#include "base/bytes.h"
#include "libraries/pkcs11/binding.h"
#include "libraries/pkcs11/gcm-advice.h"
#include "libraries/pkcs11/mechanism.h"
#include "libraries/pkcs11/names.h"

#include <assert.h>
#include <string.h>

static struct operation *operation_of(struct session *session, enum key_purpose purpose)
{
	assert(purpose == KEY_TO_ENCRYPT || purpose == KEY_TO_DECRYPT);
	return purpose == KEY_TO_ENCRYPT ? &session->encrypt : &session->decrypt;
}

struct result crypt_init(struct session *session, enum key_purpose purpose,
    const CK_MECHANISM *given, CK_OBJECT_HANDLE key, const void *caller)
{
	struct operation *operation = operation_of(session, purpose);
	const struct mechanism *mechanism = mechanism_find(given->mechanism, USE_ENCRYPT);
	struct error err = ERROR_INIT;
	struct cipher_request request;
	struct key_use *use = NULL;
	enum error_code cause;
	struct result result = operation_check_idle(operation);

	if (!is_ok(result))
		return result;
	if (!mechanism)
		return mechanism_refuse(given->mechanism, USE_ENCRYPT);
	result = parameter_cipher(mechanism, given, purpose == KEY_TO_ENCRYPT, &request);
	if (!is_ok(result))
		return result;
	operation->wanted = (struct key_wanted){key, purpose, mechanism->cipher};
	result = cache_open_key(session, operation, &use, &cause);
	/*
	 * If the cluster's mode forbids PKCS #1 v1.5 decryption, C_DecryptInit still succeeds on
	 * AWS. The error is returned later, by C_Decrypt.
	 */
	if (cause == ERR_POLICY && mechanism->cipher == CIPHER_RSA_PKCS &&
	    purpose == KEY_TO_DECRYPT) {
		request.refusal = with_code(result, CKR_ENCRYPTED_DATA_INVALID);
		result = RESULT_OK;
	} else if (use && cipher_begin(use, &request.parameters, &operation->cipher, &err) != 0) {
		result = refuse_error(&err);
	}
	key_use_free(use);
	if (!is_ok(result))
		return result;
	operation->mechanism = mechanism;
	/* SunPKCS11 frees the IV when C_EncryptInit returns, so C_Encrypt must not write to it. */
	operation->iv = request.iv && !binding_caller_is_sunpkcs11(caller) ? request.iv : NULL;
	operation->has_zero_iv = request.has_zero_iv;
	operation->refusal = request.refusal;
	operation->overhead = purpose == KEY_TO_DECRYPT ? request.overhead : 0;
	if (request.iv && is_ok(request.refusal))
		gcm_check_binding();
	if (is_ok(request.refusal))
		return RESULT_OK;
	operation->refusal_cause = cause_save();
	if (operation->refusal_cause)
		return RESULT_OK;
	operation_end(operation);
	return refuse_memory();
}

static CK_RV length_code(enum key_purpose purpose)
{
	return purpose == KEY_TO_DECRYPT ? CKR_ENCRYPTED_DATA_LEN_RANGE : CKR_DATA_LEN_RANGE;
}

static const char *length_advice(enum cipher_mechanism cipher)
{
	switch ((int)cipher) {
	case CIPHER_AES_ECB:
	case CIPHER_AES_CBC:
	case CIPHER_AES_CBC_PAD:
		return "Pass whole blocks of 16 bytes. To encrypt data of any length, use "
		       "CKM_AES_CBC_PAD";
	case CIPHER_DES3_ECB:
	case CIPHER_DES3_CBC:
	case CIPHER_DES3_CBC_PAD:
		return "Pass whole blocks of 8 bytes. To encrypt data of any length, use "
		       "CKM_DES3_CBC_PAD";
	case CIPHER_AES_CTR:
		return "Increase ulCounterBits so that the counter doesn't overflow";
	case CIPHER_AES_GCM:
	case CIPHER_CLOUDHSM_AES_GCM:
		return "Append the authentication tag to the ciphertext";
	default:
		return "To encrypt, pass plaintext that fits in the RSA modulus along with its "
		       "padding. To decrypt, pass ciphertext that is exactly as long as the "
		       "modulus";
	}
}

static struct result refuse_data(
    const struct operation *operation, enum key_purpose purpose, const struct error *err)
{
	if (err->code == ERR_DECRYPTION && operation->has_zero_iv)
		return gcm_refuse_zero_iv(err);
	if (err->code != ERR_DATA_LENGTH)
		return refuse_error(err);
	return refuse(length_code(purpose), "%s. The mechanism is %s" FIX "%s", err->text,
	    mechanism_name(operation->mechanism->type).text,
	    length_advice(operation->mechanism->cipher));
}

/*
 * Validates a call that passes data to encrypt or decrypt, such as C_Encrypt or C_EncryptUpdate.
 * Most errors terminate the operation, but calling functions in the wrong order does not.
 */
static struct result check_call(
    struct session *session, enum key_purpose purpose, size_t len, bool is_single_part)
{
	struct operation *operation = operation_of(session, purpose);
	struct result result = cache_recheck_key(session, operation);

	if (!is_ok(result))
		return result;
	if (!operation->mechanism)
		return operation_refuse_inactive();
	if (is_single_part && operation->has_updates)
		return operation_refuse_single_part();
	if (!is_ok(operation->refusal)) {
		cause_restore(operation->refusal_cause);
		result = operation->refusal;
	} else if (!is_single_part && !cipher_is_multipart(operation->cipher)) {
		result = operation_refuse_multipart(operation, CKR_MECHANISM_INVALID);
	} else {
		result =
		    operation_check_length(operation, len, is_single_part, length_code(purpose));
	}
	if (!is_ok(result))
		operation_end(operation);
	return result;
}

static void write_iv(const struct operation *operation)
{
	if (operation->iv)
		memcpy(operation->iv, cipher_iv(operation->cipher), WRAP_IV_LEN);
}

/*
 * Encrypts or decrypts a whole message. Releases the library's mutex during the computation, so
 * that other threads can run. The caller must have checked that the output buffer is large enough.
 */
static struct result crypt_unlocked(struct operation *operation, enum key_purpose purpose,
    const void *data, size_t len, unsigned char *out, CK_ULONG *out_len)
{
	struct operation detached = *operation;
	struct bytes output = BYTES_INIT;
	struct error err = ERROR_INIT;
	struct result result;
	int rc;

	*operation = (struct operation){.mechanism = NULL};
	application_unlock(&module.application);
	rc = cipher_whole(detached.cipher, data, len, &output, &err);
	application_lock(&module.application);
	result = rc == 0 ? output_copy(output.data, output.len, out, out_len)
			 : refuse_data(&detached, purpose, &err);
	if (is_ok(result))
		write_iv(&detached);
	operation_end(&detached);
	bytes_wipe(&output);
	return result;
}

/*
 * Decrypts a whole message when the output buffer might be too small. We can't check the buffer's
 * size in advance, because the exact plaintext length is known only after decryption. If the
 * plaintext doesn't fit, the operation stays active so that the application can retry.
 */
static struct result decrypt_locked(struct operation *operation, enum key_purpose purpose,
    const void *data, size_t len, unsigned char *out, CK_ULONG *out_len)
{
	struct bytes output = BYTES_INIT;
	struct error err = ERROR_INIT;
	int rc = cipher_whole(operation->cipher, data, len, &output, &err);
	struct result result = rc == 0 ? output_copy(output.data, output.len, out, out_len)
				       : refuse_data(operation, purpose, &err);

	if (result_code(result) != CKR_BUFFER_TOO_SMALL)
		operation_end(operation);
	bytes_wipe(&output);
	return result;
}

struct result crypt_single_part(struct session *session, enum key_purpose purpose, const void *data,
    size_t len, unsigned char *out, CK_ULONG *out_len)
{
	struct operation *operation = operation_of(session, purpose);
	struct result result = check_call(session, purpose, len, true);
	size_t max_len;

	if (!is_ok(result))
		return result;
	max_len = cipher_whole_max_length(operation->cipher, len);
	if (out && *out_len >= max_len)
		return crypt_unlocked(operation, purpose, data, len, out, out_len);
	if (out && purpose == KEY_TO_DECRYPT)
		return decrypt_locked(operation, purpose, data, len, out, out_len);
	return output_length(max_len, out, out_len);
}

/*
 * Multi-part calls keep the mutex locked, so that two threads can't modify the same cipher state.
 */
struct result crypt_update(struct session *session, enum key_purpose purpose, const void *data,
    size_t len, unsigned char *out, CK_ULONG *out_len)
{
	struct operation *operation = operation_of(session, purpose);
	struct bytes output = BYTES_INIT;
	struct error err = ERROR_INIT;
	struct result result = check_call(session, purpose, len, false);
	size_t length;

	if (!is_ok(result))
		return result;
	length = cipher_add_length(operation->cipher, len);
	if (!out || *out_len < length)
		return output_length(length, out, out_len);
	operation->has_updates = true;
	result = cipher_add(operation->cipher, data, len, &output, &err) == 0
		     ? output_copy(output.data, output.len, out, out_len)
		     : refuse_data(operation, purpose, &err);
	if (!is_ok(result))
		operation_end(operation);
	bytes_wipe(&output);
	return result;
}

struct result crypt_final(
    struct session *session, enum key_purpose purpose, unsigned char *out, CK_ULONG *out_len)
{
	struct operation *operation = operation_of(session, purpose);
	struct bytes output = BYTES_INIT;
	struct error err = ERROR_INIT;
	struct result result = check_call(session, purpose, 0, false);
	size_t max_len;

	if (!is_ok(result))
		return result;
	max_len = cipher_end_max_length(operation->cipher);
	/*
	 * A truncated ciphertext fails with a buffer of any size. CKR_BUFFER_TOO_SMALL would leave
	 * the operation active, and SunPKCS11 would reuse the session without ending it.
	 */
	if (!out || (*out_len < max_len && !cipher_is_truncated(operation->cipher)))
		return output_length(max_len, out, out_len);
	result = cipher_end(operation->cipher, &output, &err) == 0
		     ? output_copy(output.data, output.len, out, out_len)
		     : refuse_data(operation, purpose, &err);
	operation_end(operation);
	bytes_wipe(&output);
	return result;
}
