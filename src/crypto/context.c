/* OpenSSL for libraries in other people's processes: see crypto-context.h. */
#include "crypto/crypto.h"

#include "base/error.h"
#include "crypto/private.h"
#include "localhsm/crypto-context.h"

#include <openssl/crypto.h>

/* NULL: this process is ours. */
static OSSL_LIB_CTX *own;

bool crypto_has_own_context(void)
{
	return own != NULL;
}

void crypto_context_load_config(void)
{
	crypto_borrow_error_queue();
	OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, NULL);
	crypto_return_error_queue();
}

int crypto_context_start(struct error *err)
{
	if (own)
		return 0;
	/*
	 * OpenSSL reads the configuration of the process when it is used first, by the process or
	 * by us, and into the context of the moment: that has to happen before the context is ours.
	 */
	crypto_context_load_config();
	own = OSSL_LIB_CTX_new();
	return own ? 0 : error_raise(err, ERR_MEMORY);
}

void *crypto_context_enter(void)
{
	crypto_borrow_error_queue();
	return own ? OSSL_LIB_CTX_set0_default(own) : NULL;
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
	OSSL_LIB_CTX_free(own);
	own = NULL;
}
