/*
 * This header defines struct result, which the library's internal functions return. A result is
 * either success or a PKCS #11 error code whose cause has been logged.
 *
 * To guarantee that every failure is explained, only refuse() and its variants can create a failed
 * result. The compiler rejects a bare CKR_ code, and the structure's field can't be used outside
 * this header.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_RESULT_H
#define LOCALHSM_LIBRARIES_PKCS11_RESULT_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/leniency.h"
#include "libraries/pkcs11/cryptoki.h"

#include <stdint.h>

/*
 * The designated_init attribute makes GCC reject a positional initializer such as (struct
 * result){CKR_GENERAL_ERROR}, which would create an error without logging it.
 */
#if __has_attribute(designated_init)
#define NAMED_MEMBERS_ONLY __attribute__((designated_init))
#pragma GCC diagnostic error "-Wdesignated-init"
#else
#define NAMED_MEMBERS_ONLY
#endif

struct NAMED_MEMBERS_ONLY result {
	CK_RV logged_code;
};

#define RESULT_OK ((struct result){.logged_code = CKR_OK})

#define LOG_MODULE "cloudhsm_pkcs11"

/*
 * Logs the cause of a failure, saves it for log_return(), and evaluates to a failed result. The
 * caller must hold the library's mutex.
 *
 * The format string has three parts: a description of the problem, the FIX separator, and advice
 * for the user. Placeholders in the advice, such as {configure}, are expanded, so the advice must
 * not include text from the application. Never log a PIN, application data, or key material.
 */
#define refuse(code, ...) (log_cause("" __VA_ARGS__), (struct result){.logged_code = (code)})
#define FIX "\n"
void log_cause(const char *format, ...) PRINTF_LIKE(1, 2);

/*
 * Like refuse(), but for a failure that applications routinely cause and ignore, such as reading an
 * attribute that a key doesn't have. The failure is logged only at the info level.
 */
#define refuse_harmless(code, ...)                                                                 \
	(log_harmless_cause("" __VA_ARGS__), (struct result){.logged_code = (code)})
void log_harmless_cause(const char *format, ...) PRINTF_LIKE(1, 2);
/* Returns true if this thread's most recent failure came from refuse_harmless(). */
bool cause_is_harmless(void);

/*
 * Use these functions to report an error in a later PKCS #11 call. cause_save() returns a copy of
 * this thread's most recent error, or NULL if memory runs out. The caller frees the copy.
 * cause_restore() makes the saved copy the thread's most recent error again.
 */
struct error *cause_save(void);
void cause_restore(const struct error *cause);

static inline CK_RV result_code(struct result result)
{
	return result.logged_code;
}

static inline bool is_ok(struct result result)
{
	return result.logged_code == CKR_OK;
}

/* Replaces the return code of a failed result. A successful result is returned unchanged. */
static inline struct result with_code(struct result result, CK_RV code)
{
	return (struct result){.logged_code = is_ok(result) ? CKR_OK : code};
}

#define refuse_memory()                                                                            \
	refuse(                                                                                    \
	    CKR_HOST_MEMORY, "The process is out of memory" FIX "Free some memory, and try again")
/* Rejects a NULL pointer argument. 'argument' is the parameter's name in the PKCS #11 standard. */
#define refuse_null(argument)                                                                      \
	refuse(CKR_ARGUMENTS_BAD, "%s must not be NULL" FIX "Pass a valid pointer", (argument))

/*
 * Returns the PKCS #11 return code for an internal error. As a side effect, if the connection to
 * the estate was lost, arranges for the next PKCS #11 call to reconnect.
 */
CK_RV result_code_for_error(const struct error *err);
/* Logs an internal error, along with advice for PKCS #11 users. */
void log_error(const struct error *err);
#define refuse_error(err)                                                                          \
	(log_error(err), (struct result){.logged_code = result_code_for_error(err)})

#pragma GCC poison logged_code

/*
 * Logs an error about a key, and converts it to a PKCS #11 result. Unlike refuse_error(), this
 * function identifies the key in the message. 'usage' is the attribute that the operation requires,
 * such as CKA_SIGN.
 */
struct result refuse_key(const struct error *err, uint64_t handle, CK_ATTRIBUTE_TYPE usage);
/* Logs that the user can't access any object with this ID, and returns 'code'. */
struct result refuse_handle(CK_RV code, uint64_t object);

/*
 * Handles a leniency (see leniencies.def). Fails with 'code' if the user has turned on localhsm's
 * strict mode, and succeeds otherwise.
 */
struct result refuse_if_strict(enum leniency_id leniency, CK_RV code);

/*
 * Logs a call's return code in the format that AWS's library uses. A failed call is also recorded
 * in the journal. If the application was started by 'localhsm run', the failure is reported to that
 * process too.
 */
void log_return(const char *name, struct result result);
/*
 * Call this function after each successful call under 'localhsm run'. If the call retried this
 * thread's previous call, 'localhsm run' learns that the earlier failure was harmless.
 */
void log_success(const char *name);

#endif
