/*
 * Manages the private OpenSSL context that our libraries use inside applications. See
 * crypto-context.h.
 */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/private.h"
#include "localhsm/crypto-context.h"

#include <locale.h>
#include <openssl/crypto.h>
#include <pthread.h>

/* NULL in localhsm's own programs, which use OpenSSL's default context. */
static OSSL_LIB_CTX *private_context;
static pthread_t first_thread;
static _Atomic bool has_other_threads;

/* The locales of this thread's outermost request, and the number of nested requests. */
static thread_local locale_t request_locale, application_locale;
static thread_local unsigned request_depth;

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
	/*
	 * If we are the first to initialize OpenSSL, disable its cleanup at exit, so that exit
	 * handlers and destructors can still use it.
	 */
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
	 * On first use, OpenSSL loads its configuration file into whichever context is the default.
	 * Make it load the file now, so that the configuration doesn't end up in our private
	 * context.
	 */
	crypto_context_load_config();
	first_thread = pthread_self();
	private_context = OSSL_LIB_CTX_new();
	return private_context ? 0 : error_raise(err, ERR_MEMORY);
}

static void enter_c_locale(void)
{
	if (request_depth++ > 0)
		return;
	/* glibc and musl return a static object for this locale, so the call is cheap. */
	request_locale = newlocale(LC_ALL_MASK, "C", (locale_t)0);
	if (request_locale)
		application_locale = uselocale(request_locale);
}

static void leave_c_locale(void)
{
	if (--request_depth > 0 || !request_locale)
		return;
	uselocale(application_locale);
	freelocale(request_locale);
}

void *crypto_context_enter(void)
{
	enter_c_locale();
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
	leave_c_locale();
}

void crypto_context_end(void)
{
	crypto_close_keys();
	/*
	 * Don't free the context if other threads used it. OpenSSL accesses the context when those
	 * threads exit, which would be a use after free.
	 */
	if (has_other_threads)
		return;
	OSSL_LIB_CTX_free(private_context);
	private_context = NULL;
}
