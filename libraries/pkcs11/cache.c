/*
 * This file caches loaded keys, so that they can be reused by later operations. The cache is
 * cleared whenever the estate changes (see application_enter()), because the change might affect
 * whether a key can be used.
 */
#include "libraries/pkcs11/module.h"

#include "base/guess.h"
#include "libraries/pkcs11/handle.h"
#include "localhsm/application-risk.h"
#include "localhsm/config.h"

#include <stdlib.h>

void cache_clear(void)
{
	use_cache_clear(&module.application.keys);
	if (module.last_key.is_valid)
		key_view_done(&module.last_key.view);
	module.last_key.is_valid = false;
	certificates_free(module.certificates.certificates, module.certificates.count);
	module.certificates = (struct certificate_cache){.is_valid = false};
	module.cache_generation++;
}

/* Maps each operation to the attribute that must be true for a key to perform it. */
static const CK_ATTRIBUTE_TYPE usages[] = {
    [KEY_TO_SIGN] = CKA_SIGN,
    [KEY_TO_VERIFY] = CKA_VERIFY,
    [KEY_TO_ENCRYPT] = CKA_ENCRYPT,
    [KEY_TO_DECRYPT] = CKA_DECRYPT,
};

static int open_key(const struct session *session, struct operation *operation,
    struct key_use **use, struct error *err)
{
	operation->cache_generation = module.cache_generation;
	return use_cache_open(
	    &module.application.keys, session_connection(session), &operation->wanted, use, err);
}

static struct result refuse_use(const struct operation *operation, const struct error *err)
{
	return refuse_key(err, operation->wanted.handle, usages[operation->wanted.purpose]);
}

/*
 * Returns true if this error can be detected only by contacting an HSM. The library can detect
 * other errors locally, such as a missing login or an unknown handle.
 */
static bool is_detected_by_hsm(
    const struct session *session, const struct operation *operation, enum error_code cause)
{
	if (cause == ERR_KEY_NOT_SINGLE)
		return handle_is_known(session->slot, operation->wanted.handle);
	return cause == ERR_KEY_NOT_PERMITTED || cause == ERR_KEY_TYPE_MISMATCH ||
	       cause == ERR_KEY_AVAILABILITY || cause == ERR_QUORUM_REQUIRED ||
	       cause == ERR_QUORUM_FAILED;
}

struct result cache_open_key(const struct session *session, struct operation *operation,
    struct key_use **use, enum error_code *cause)
{
	struct error err = ERROR_INIT;

	risk_track_key(
	    &module.application, session_connection(session), operation->wanted.handle, RISK_USED);
	*cause = (enum error_code)open_key(session, operation, use, &err);
	if (*cause == ERR_OK)
		return RESULT_OK;
	if (config_validate_key_at_init(module.application.host.config, session->slot) ||
	    !is_detected_by_hsm(session, operation, *cause))
		return refuse_use(operation, &err);
	guess_record(GUESS_PKCS11_LATE_REFUSAL);
	operation->deferred = malloc(sizeof(err));
	if (!operation->deferred)
		return refuse_memory();
	*operation->deferred = err;
	return RESULT_OK;
}

/*
 * Returns true if PKCS #11 has no return code for this error after an operation has started. For
 * example, C_EncryptInit can report an invalid key, but C_Encrypt can't. Likewise, only signing and
 * decryption can report a missing login after they have started.
 */
static bool has_no_return_code(enum key_purpose purpose, enum error_code cause)
{
	if (cause == ERR_USER_REQUIRED || cause == ERR_CRYPTO_USER_REQUIRED)
		return purpose != KEY_TO_SIGN && purpose != KEY_TO_DECRYPT;
	return cause == ERR_KEY_NOT_SINGLE || cause == ERR_KEY_NOT_PERMITTED ||
	       cause == ERR_KEY_TYPE_MISMATCH;
}

static struct result reopen_key(const struct session *session, struct operation *operation)
{
	const enum key_purpose purpose = operation->wanted.purpose;
	struct error err = ERROR_INIT;
	struct key_use *use = NULL;
	struct result result;

	if (open_key(session, operation, &use, &err) == 0) {
		key_use_free(use);
		return RESULT_OK;
	}
	result = refuse_use(operation, &err);
	operation_end(operation);
	return has_no_return_code(purpose, err.code) ? with_code(result, CKR_FUNCTION_FAILED)
						     : result;
}

struct result cache_recheck_key(const struct session *session, struct operation *operation)
{
	if (operation->deferred)
		return cache_refuse_deferred(operation);
	/*
	 * Don't validate the key again if the operation has no key, as when hashing. Also skip
	 * validation if the cache hasn't been cleared since the key was loaded, because any change
	 * to the key clears the cache.
	 */
	if ((!operation->use && !operation->cipher) ||
	    operation->cache_generation == module.cache_generation)
		return RESULT_OK;
	return reopen_key(session, operation);
}

struct result cache_refuse_deferred(struct operation *operation)
{
	struct result result = refuse_use(operation, operation->deferred);

	operation_end(operation);
	return guess_is_other(GUESS_PKCS11_LATE_REFUSAL) ? with_code(result, CKR_FUNCTION_FAILED)
							 : result;
}
