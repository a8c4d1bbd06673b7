/*
 * A call from Java. The request is the name of an operation, the number of a session, and the
 * operation's arguments; the answer is the name of an error, "" for none, and the results or the
 * error's text and hint. Numbers and blobs are written as by bytes.h. A text in a request is a blob
 * that ends with NUL, and a list is a number and so many texts. localhsm.internal.Native is the
 * other side.
 */
#ifndef LOCALHSM_LIBRARIES_JAVA_NATIVE_CALL_H
#define LOCALHSM_LIBRARIES_JAVA_NATIVE_CALL_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/error.h"
#include "localhsm/application.h"
#include "localhsm/key-numbers.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LOG_MODULE "cloudhsm_jce"

struct call {
	struct bytes_reader request;
	struct bytes *answer;
	uint64_t session;
	struct application *application; /* of the session, if the operation needs one */
	struct error err;
};

/* call.c */

/* Carries a request out. Any thread may call it. */
void call_run(const void *request, size_t len, struct bytes *answer);
/* At the end of the process: logs out, removes temporary estates, and lets no more calls begin. */
void call_end_all(void);

/* failure.c */

/* Replaces the hint with advice for Java developers, or with "" if there is none. */
void failure_advise(struct error *err);
/* Logs and reports a failed operation. The caller holds the mutex, or has the only reference. */
void failure_report(
    struct application *application, const char *operation, const struct error *err);

/*
 * argument.c: the next argument, borrowed from the request. One that is missing or wrong yields a
 * harmless value, and makes call_check fail.
 */

#define LIST_MAX 64
struct list {
	const char *words[LIST_MAX];
	size_t count;
};
uint64_t take_number(struct call *call);
struct key_number take_blob(struct call *call);
const char *take_text(struct call *call);
void take_list(struct call *call, struct list *list);
/* The index of the text among names, which may have gaps. */
unsigned take_word(struct call *call, const char *const *names, size_t count);
#define TAKE_WORD(call, names) take_word((call), (names), ARRAY_LENGTH(names))
enum hash_function take_hash(struct call *call);
enum key_type take_type(struct call *call);
enum key_class take_class(struct call *call);
enum key_curve take_curve(struct call *call); /* "": CURVE_NONE */
/* A hash, an IV and additional data, of which a mechanism uses what it needs. */
struct cipher_parameters take_cipher_parameters(struct call *call);
/* After the last argument. */
MUST_CHECK int call_check(struct call *call);
void give_text(struct call *call, const char *text);

/* The operations; each says what it takes and gives. */
typedef int operation_fn(struct call *call);

/* session.c */
operation_fn run_is_configured, run_open, run_close, run_login, run_logout, run_log, run_report,
    run_check_leniency;
struct application *session_find(uint64_t number); /* NULL: it is closed */
void session_close_all(void);

/* test-estate.c */
operation_fn run_make_estate, run_load_estate, run_lacks_user, run_add_user, run_add_first_user,
    run_set_fault, run_clear_faults, run_set_strict;

/* scratch.c */
operation_fn run_make_scratch, run_remove_scratch;
void scratch_remove_all(void);

/* find.c */
operation_fn run_find, run_labels, run_delete, run_persist, run_extract;
/* Reference, class, type, label, curve or parameter set, bytes, and SubjectPublicKeyInfo. */
MUST_CHECK int give_key(struct call *call, uint64_t handle);

/* make.c */
operation_fn run_has_size, run_generate, run_generate_pair, run_import, run_agree,
    run_agree_in_clear, run_derive, run_wrap, run_unwrap;

/* use-key.c */
operation_fn run_signature, run_cipher, run_random;

#endif
