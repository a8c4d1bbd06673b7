/*
 * This header defines the protocol between the JCE provider's Java code and its native library. The
 * Java side is localhsm.internal.Native.
 *
 * A request contains an operation name, a session number, and the operation's arguments.
 *
 * A successful response contains an empty string, followed by the results. An error response
 * contains the error's name, its number, its message, a hint for the user, and a flag that
 * indicates whether the error mentions the configure-jce tool. The Java code then reports the error
 * with another request, because only it knows which method the application called.
 *
 * Numbers and blobs are encoded as in bytes.h. A string in a request is a NUL-terminated blob. A
 * list is a count followed by that many strings.
 */
#ifndef LOCALHSM_LIBRARIES_JAVA_NATIVE_CALL_H
#define LOCALHSM_LIBRARIES_JAVA_NATIVE_CALL_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/error.h"
#include "localhsm/application-risk.h"
#include "localhsm/application.h"
#include "localhsm/key-numbers.h"

#include <stddef.h>
#include <stdint.h>

#define LOG_MODULE "cloudhsm_jce"

struct call {
	struct bytes_reader request;
	struct bytes *response;
	uint64_t session;
	/* The session's connection state, or NULL if the operation doesn't need a session. */
	struct application *application;
	struct error err;
};

/* Runs a request from Java, and appends the result to 'response'. This function is thread-safe. */
void call_run(const void *request, size_t len, struct bytes *response);
/*
 * Shuts down the library at process exit. It waits briefly for running calls to finish, and then
 * blocks new calls and closes all sessions. If the wait times out, the sessions stay open. The
 * temporary directories are removed in either case.
 */
void call_end_all(void);

/*
 * Rewrites the error's hint as advice for Java developers. If no advice applies, the hint is left
 * empty.
 */
void failure_advise(struct error *err);
/*
 * Writes the error of a Java method to the client log, and reports it to the user. The error must
 * already have its advice. The caller must hold the mutex in 'application' if other threads can
 * access that structure.
 */
void failure_report(struct application *application, const char *method, const struct error *err);

/*
 * Counts a finished operation for the production warnings. call->request must be positioned at the
 * operation's first argument.
 */
void watch_call(const char *operation, struct call *call, bool has_results, int rc);
/* Tracks a session key for the warning about leaked keys. Token keys are ignored. */
void watch_key(const struct call *call, uint64_t reference, enum risk_event event);

/* Maximum number of strings in a list argument. */

#define LIST_MAX 64
struct list {
	const char *strings[LIST_MAX];
	size_t count;
};
/*
 * Each call_read function returns the next argument of the request. Returned pointers point into
 * the request. If an argument is missing or invalid, the function returns a safe default value, and
 * call_check() fails later.
 */
uint64_t call_read_number(struct call *call);
struct key_number call_read_blob(struct call *call);
const char *call_read_text(struct call *call);
void call_read_list(struct call *call, struct list *list);
/* Reads a string, and returns its index in 'names'. The array may contain NULL entries. */
unsigned call_read_choice(struct call *call, const char *const *names, size_t count);
#define CALL_READ_CHOICE(call, names) call_read_choice((call), (names), ARRAY_LENGTH(names))
enum hash_function call_read_hash(struct call *call);
enum key_type call_read_type(struct call *call);
enum key_class call_read_class(struct call *call);
/* Reads the name of an elliptic curve from the request. Returns CURVE_NONE if the name is empty. */
enum key_curve call_read_curve(struct call *call);
/*
 * Reads a hash function, an IV, and additional authenticated data. A mechanism ignores the values
 * that it doesn't need.
 */
struct cipher_parameters call_read_cipher_parameters(struct call *call);
/*
 * Fails if any argument was invalid or remains unread. Call this function after reading the last
 * argument.
 */
MUST_CHECK int call_check(struct call *call);
void call_write_text(struct call *call, const char *text);

/*
 * The signature of an operation that Java can call. The comment on each operation's definition
 * lists its arguments and results.
 */
typedef int operation_fn(struct call *call);

/* Operations that manage sessions and logins, implemented in session.c. */
operation_fn run_open, run_close, run_login, run_logout, run_check_leniency;
/* Returns the state of the session with the given number, or NULL if that session is closed. */
struct application *session_find(uint64_t number);
/* Returns the state of the most recently opened session, or NULL if no session is open. */
struct application *session_find_newest(void);
void session_close_all(void);

/* Operations that write to the client log and report to the user, implemented in failure.c. */
operation_fn run_log, run_note, run_withdraw_note, run_report;

/* Operations that set up an estate for a unit test, implemented in test-estate.c. */
operation_fn run_make_estate, run_load_estate, run_lacks_user, run_add_user, run_add_first_user,
    run_set_fault, run_clear_faults, run_set_strict;

/* Operations that manage temporary directories, implemented in scratch.c. */
operation_fn run_make_scratch, run_remove_scratch;
void scratch_remove_all(void);

/* Operations that find, read, and delete keys, implemented in find.c. */
operation_fn run_find, run_labels, run_delete, run_persist, run_extract;
/*
 * Appends a key's description to the response. The fields are the key reference, class, type,
 * label, curve or parameter set, length in bytes, and SubjectPublicKeyInfo.
 */
MUST_CHECK int call_write_key(struct call *call, uint64_t handle);

/* Operations that create and wrap keys, implemented in make.c. */
operation_fn run_has_size, run_generate, run_generate_pair, run_import, run_agree,
    run_agree_in_clear, run_derive, run_wrap, run_unwrap;

/* Operations that sign, encrypt, and generate random data, implemented in use-key.c. */
operation_fn run_signature, run_cipher, run_random;

#endif
