/*
 * What each exported function begins and ends with: OpenSSL's context, the lock, the module or a
 * session of it, and a line in the log for a failure.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_CALL_H
#define LOCALHSM_LIBRARIES_PKCS11_CALL_H

#include "libraries/pkcs11/lock.h"
#include "libraries/pkcs11/module.h"
#include "localhsm/crypto-context.h"

/* Whether C_Initialize was called, in this process. */
bool call_is_open(void);
/* Takes the lock. begins: a request, and not the rest of one. */
CK_RV call_enter(CK_SESSION_HANDLE handle, bool begins, struct session **session);
/* Whatever a function begins with, it ends with this; before is of crypto_context_enter. Returns
 * code. */
CK_RV call_leave(const char *name, void *before, CK_RV code);
/* No other thread is in the engine while a process forks: the child finds all of it in order. */
void call_watch_forks(void);

/* The body of a function that needs the module, or a session of it: expression is what it does. */
#define WITH_MODULE(expression)                                                                    \
	do {                                                                                       \
		void *before = crypto_context_enter();                                             \
                                                                                                   \
		lock_enter();                                                                      \
		return call_leave(__func__, before,                                                \
		    call_is_open() ? (expression) : CKR_CRYPTOKI_NOT_INITIALIZED);                 \
	} while (0)

#define WITH_SESSION(handle, expression) IN_SESSION(handle, true, expression)

/* For a function that goes on with what another has begun. */
#define WITH_OPERATION(handle, expression) IN_SESSION(handle, false, expression)

#define IN_SESSION(handle, begins, expression)                                                     \
	do {                                                                                       \
		void *before = crypto_context_enter();                                             \
		struct session *s = NULL;                                                          \
		CK_RV code = call_enter((handle), (begins), &s);                                   \
		return call_leave(__func__, before, code == CKR_OK ? (expression) : code);         \
	} while (0)

#define EXPORTED_CALL EXPORTED CK_RV

#endif
