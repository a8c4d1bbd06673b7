/*
 * What a function of this library returns: success, or a return code whose cause is in the log.
 *
 * Only refuse() makes a failure, and it needs a text. The compiler rejects a bare CKR_ code, and
 * the member cannot be named outside this header.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_RESULT_H
#define LOCALHSM_LIBRARIES_PKCS11_RESULT_H

#include "base/attributes.h"
#include "base/error.h"
#include "base/leniency.h"
#include "libraries/pkcs11/cryptoki.h"

#include <stdbool.h>
#include <stdint.h>

/* With this, gcc also rejects (struct result){CKR_GENERAL_ERROR}. */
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
 * Logs the cause of a failure, and remembers it for log_return. The format states what is wrong,
 * followed by FIX and what the user can do about it. The fix is a hint template: it may contain
 * placeholders, but no text from the application. Never include a PIN, the application's data, or
 * key material. The caller holds the mutex.
 */
#define refuse(code, ...) (log_cause("" __VA_ARGS__), (struct result){.logged_code = (code)})
#define FIX "\n"
void log_cause(const char *format, ...) PRINTF_LIKE(1, 2);

/*
 * Like refuse, for a failure that applications routinely cause and ignore, such as reading an
 * attribute that a key doesn't have. It is neither logged nor reported as an error.
 */
#define refuse_harmless(code, ...)                                                                 \
	(log_harmless_cause("" __VA_ARGS__), (struct result){.logged_code = (code)})
void log_harmless_cause(const char *format, ...) PRINTF_LIKE(1, 2);

/*
 * For a failure that a later call returns. cause_save returns a copy of this thread's latest cause
 * for the caller to free, or NULL if memory runs out. cause_restore makes it the latest one again.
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

/* The same failure under another code. A success stays one. */
static inline struct result with_code(struct result result, CK_RV code)
{
	return (struct result){.logged_code = is_ok(result) ? CKR_OK : code};
}

#define refuse_memory()                                                                            \
	refuse(                                                                                    \
	    CKR_HOST_MEMORY, "The process is out of memory" FIX "Free some memory, and try again")
/* argument: its name in the standard. */
#define refuse_null(argument)                                                                      \
	refuse(CKR_ARGUMENTS_BAD, "%s must not be NULL" FIX "Pass a valid pointer", (argument))

/* The code for an error of the engine. It also notes a lost estate. */
CK_RV code_of(const struct error *err);
/* Logs the error, and what a user of this library can do about it. */
void log_error(const struct error *err);
#define refuse_error(err) (log_error(err), (struct result){.logged_code = code_of(err)})

#pragma GCC poison logged_code

/* As refuse_error, for an error about one key. usage: the attribute that allows what was asked of
 * it. */
struct result refuse_key(const struct error *err, uint64_t handle, CK_ATTRIBUTE_TYPE usage);
struct result refuse_handle(CK_RV code, uint64_t handle);

/* A leniency of leniencies.def: success by default, and the code under strict. */
struct result tolerate(enum leniency_id leniency, CK_RV code);

/* Logs the last line of a call in the real library's format, and reports a failed call. */
void log_return(const char *name, struct result result);

#endif
