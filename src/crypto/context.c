/* OpenSSL for libraries in other people's processes: see crypto-context.h. */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/private.h"
#include "localhsm/crypto-context.h"

#include <openssl/crypto.h>
#include <pthread.h>

/* NULL: this process is ours. */
static OSSL_LIB_CTX *private_context;
static pthread_t first_thread;
static _Atomic bool has_other_threads;

bool crypto_has_own_context(void)
{
	return private_context != NULL;
}

bool crypto_context_is_gone(void)
{
	return !OPENSSL_init_crypto(0, NULL);
}

int crypto_context_check(struct error *err)
{
	return crypto_context_is_gone() ? error_raise(err, ERR_LAB, CRYPTO_CONTEXT_GONE) : 0;
}

void crypto_context_load_config(void)
{
	/* If we are the first to use OpenSSL, it stays usable for exit handlers and destructors. */
	OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
	crypto_borrow_error_queue();
	OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, NULL);
	crypto_return_error_queue();
}

int crypto_context_start(struct error *err)
{
	int rc = crypto_context_check(err);

	if (rc != 0 || private_context)
		return rc;
	/*
	 * OpenSSL reads the configuration of the process when it is used first, by the process or
	 * by us, and into the context of the moment: that has to happen before the context is ours.
	 */
	crypto_context_load_config();
	first_thread = pthread_self();
	private_context = OSSL_LIB_CTX_new();
	return private_context ? 0 : error_raise(err, ERR_MEMORY);
}

void *crypto_context_enter(void)
{
	crypto_borrow_error_queue();
	if (!private_context || crypto_context_is_gone())
		return NULL;
	if (!has_other_threads && !pthread_equal(first_thread, pthread_self()))
		has_other_threads = true;
	return OSSL_LIB_CTX_set0_default(private_context);
}

void crypto_context_leave(void *before)
{
	if (before)
		OSSL_LIB_CTX_set0_default(before);
	crypto_return_error_queue();
}

void crypto_context_end(void)
{
	crypto_close_keys();
	/* When a thread ends, OpenSSL looks into each context that it has used, even a freed one.
	 */
	if (has_other_threads)
		return;
	OSSL_LIB_CTX_free(private_context);
	private_context = NULL;
}
