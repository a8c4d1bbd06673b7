/*
 * Provides a private OpenSSL library context, which localhsm needs when it is loaded into an
 * application that also uses OpenSSL. Call crypto_context_start() once. Then call
 * crypto_context_enter() before each request, and crypto_context_leave() after it.
 *
 * During a request, localhsm neither sees nor changes the application's providers and settings.
 * Each request starts with an empty OpenSSL error queue, and the application's queue is restored
 * afterward.
 *
 * A request also runs in the C locale, so that the application's locale can't change how names,
 * patterns, and numbers are read. The application's other threads keep their locale.
 */
#ifndef LOCALHSM_CRYPTO_CONTEXT_H
#define LOCALHSM_CRYPTO_CONTEXT_H

#include "base/attributes.h"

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
 * Makes OpenSSL load its configuration file, unless the file is already loaded.
 * crypto_context_start() also loads the file.
 */
void crypto_context_load_config(void);
/*
 * Creates the private OpenSSL context. Call this function before any other localhsm function. Don't
 * hold a lock during the call, because loading OpenSSL's configuration may load this library
 * recursively.
 */
MUST_CHECK int crypto_context_start(struct error *err);
/*
 * Switches this thread to the private OpenSSL context. To switch back, pass the return value to
 * crypto_context_leave() on the same thread.
 */
void *crypto_context_enter(void);
void crypto_context_leave(void *before);
/*
 * Frees the cached keys. Also frees the private OpenSSL context, unless several threads have used
 * it. Don't call any localhsm function after this one.
 */
void crypto_context_end(void);

/*
 * Makes threads hash passwords one at a time, because each hash needs 16 MiB of memory. A server
 * calls this function before it starts its threads.
 */
void crypto_queue_password_hashes(void);

#endif
