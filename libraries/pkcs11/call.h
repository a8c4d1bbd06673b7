/*
 * This header provides the common entry and exit code for the exported PKCS #11 functions. The code
 * switches to our OpenSSL context, takes the locks, looks up the session, and logs any failure.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_CALL_H
#define LOCALHSM_LIBRARIES_PKCS11_CALL_H

#include "libraries/pkcs11/handle.h"
#include "libraries/pkcs11/module.h"
#include "localhsm/crypto-context.h"

enum call_kind {
	CALL_EXCLUSIVE, /* The call initializes or finalizes the library. */
	CALL_LOCAL,     /* The call can run without refreshing the cluster connections. */
	CALL_REQUEST,   /* The cluster connections must be refreshed before the call. */
	/*
	 * Like CALL_REQUEST, but doesn't check whether any of the simulator's background tasks are
	 * due. Skipping the check speeds up calls such as C_SignUpdate.
	 */
	CALL_CONTINUATION,
};

/*
 * Acquires the library's locks, and fails if the library isn't initialized. The caller must release
 * the locks even on failure. After fork(), the library counts as uninitialized until the child
 * process calls C_Initialize.
 */
struct result call_enter(enum call_kind kind);
/*
 * Takes the library's locks, and returns true if the library is initialized. Use this instead of
 * call_enter() in functions that can be called before C_Initialize.
 */
bool call_lock(enum call_kind kind);
/*
 * Releases the locks, and returns the PKCS #11 return code. Logs the return code if the call failed
 * or if debug logging is on. 'before' must be the value that crypto_context_enter() returned.
 */
CK_RV call_leave(const char *name, void *before, struct result result);
/* Works like call_leave() for a function that received a session handle. 'session' may be NULL. */
CK_RV call_leave_session(const char *name, void *before, CK_SESSION_HANDLE handle,
    struct session *session, struct result result);
/* Releases the locks and restores the OpenSSL context, without logging a result. */
void call_unlock(void *before);
/*
 * Simulates sending the current call to an HSM, so that injected failures such as throttling affect
 * it. On failure, also terminates 'operation' unless it is NULL. 'kind' is the drill's name for the
 * operation, such as "sign".
 */
struct result call_request(
    const struct session *session, struct operation *operation, const char *kind);

/*
 * Each of these macros forms the body of an exported function. It takes the locks, evaluates
 * 'expression', and returns the result. In the macros that accept a session handle, 'expression'
 * can refer to the session as 's'.
 */
#define WITH_MODULE(expression) IN_MODULE(CALL_LOCAL, expression)
#define WITH_TOKENS(expression) IN_MODULE(CALL_REQUEST, expression)
#define WITH_SESSION(handle, expression) IN_SESSION(handle, CALL_REQUEST, expression)
#define WITH_OPERATION(handle, expression) IN_SESSION(handle, CALL_CONTINUATION, expression)
/*
 * These macros work like WITH_SESSION and WITH_OPERATION, but first simulate a request to an HSM.
 * The request can fail, for example because of throttling. WITH_DATA skips the request if the
 * application is only asking for the output length.
 */
#define WITH_REQUEST(handle, expression)                                                           \
	WITH_SESSION(handle, is_ok(result = call_request(s, NULL, NULL)) ? (expression) : result)
#define WITH_DATA(handle, operation, out, expression)                                              \
	WITH_OPERATION(handle,                                                                     \
	    !(out) || is_ok(result = call_request(s, &s->operation, #operation)) ? (expression)    \
										 : result)

/*
 * Replaces the application's handle with the internal object ID, and then evaluates 'expression'.
 * Use this macro only inside a macro that defines the session 's', such as WITH_SESSION.
 */
#define RESOLVING(handle, code, expression)                                                        \
	(is_ok(result = handle_resolve(s, &(handle), (code))) ? (expression) : result)
#define ON_OBJECT(handle, expression) RESOLVING(handle, CKR_OBJECT_HANDLE_INVALID, expression)
#define ON_KEY(handle, expression) RESOLVING(handle, CKR_KEY_HANDLE_INVALID, expression)

#define IN_MODULE(kind, expression)                                                                \
	do {                                                                                       \
		void *before = crypto_context_enter();                                             \
		struct result result = call_enter(kind);                                           \
		return call_leave(__func__, before, is_ok(result) ? (expression) : result);        \
	} while (0)

#define IN_SESSION(handle, kind, expression)                                                       \
	do {                                                                                       \
		void *before = crypto_context_enter();                                             \
		struct session *s = NULL;                                                          \
		struct result result = call_enter(kind);                                           \
		if (is_ok(result))                                                                 \
			result = session_begin_call((handle), &s);                                 \
		if (is_ok(result))                                                                 \
			result = session_end_call(s, (expression));                                \
		return call_leave_session(__func__, before, (handle), s, result);                  \
	} while (0)

#define EXPORTED_CALL EXPORTED CK_RV

#endif
