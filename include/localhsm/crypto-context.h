/*
 * An OpenSSL library context for the engine, in an application that uses OpenSSL itself. Between
 * enter and leave, the engine neither sees nor changes the application's providers and settings.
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

/* Once OpenSSL has been shut down, the engine must not be called, not even to close something. */
bool crypto_context_is_gone(void);
/* The same as an error. */
MUST_CHECK int crypto_context_check(struct error *err);

/* Makes OpenSSL read the configuration of the process, if it has not. Starting does it, too. */
void crypto_context_load_config(void);
/* Call it first, and without a lock: a configuration of OpenSSL may load this library again. */
MUST_CHECK int crypto_context_start(struct error *err);
/* What to hand to crypto_context_leave, in the same thread. */
void *crypto_context_enter(void);
void crypto_context_leave(void *before);
/* After the last use of the engine. */
void crypto_context_end(void);

/*
 * For a server, before it starts threads: passwords are then hashed one at a time, because each
 * hash takes 16 MiB.
 */
void crypto_queue_password_hashes(void);

#endif
