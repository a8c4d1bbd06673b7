/*
 * Gives localhsm a private OpenSSL library context when it is loaded into an application that also
 * uses OpenSSL. Call crypto_context_start() once, and surround each request with
 * crypto_context_enter() and crypto_context_leave().
 *
 * Between those calls, localhsm neither sees nor changes the application's providers and settings.
 * OpenSSL's error queue is empty after entering, and leaving restores its entries and marks.
 */
#ifndef LOCALHSM_CRYPTO_CONTEXT_H
#define LOCALHSM_CRYPTO_CONTEXT_H

#include "base/attributes.h"

#include <stdbool.h>

struct error;

#define CRYPTO_CONTEXT_GONE                                                                        \
	"OpenSSL has been shut down in this process, either by OPENSSL_cleanup() or because the "  \
	"process is exiting. Make this call earlier. If an exit handler makes the call, "          \
	"register that handler after the first use of OpenSSL"

/*
 * Returns true if OpenSSL has been shut down. After that, localhsm must not be called, even to
 * release resources.
 */
bool crypto_context_is_gone(void);
/* Returns an error if OpenSSL has been shut down, and otherwise 0. */
MUST_CHECK int crypto_context_check(struct error *err);

/*
 * Makes OpenSSL load the process's configuration file, if it hasn't yet. crypto_context_start()
 * also does this.
 */
void crypto_context_load_config(void);
/*
 * Creates the private OpenSSL context. Call this function first, and without holding a lock,
 * because loading OpenSSL's configuration may load this library recursively.
 */
MUST_CHECK int crypto_context_start(struct error *err);
/*
 * Switches this thread to the private OpenSSL context. Pass the result to crypto_context_leave() on
 * the same thread.
 */
void *crypto_context_enter(void);
void crypto_context_leave(void *before);
/*
 * Frees the cached keys and, if only one thread used it, the private OpenSSL context. Call this
 * function after all other localhsm calls.
 */
void crypto_context_end(void);

/*
 * Makes threads hash passwords one at a time, because each hash needs 16 MiB of memory. A server
 * calls this function before it starts its threads.
 */
void crypto_queue_password_hashes(void);

#endif
