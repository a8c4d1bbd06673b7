/*
 * Declares the request validation and logging helpers that are private to src/api.
 *
 * Each operation is defined in one file in cloudhsmv2, kms, or classic, and its command, help,
 * completion, and man page are generated from that definition. cloudhsmv2/hsm.c is a short example.
 * To add an operation:
 * 1. List the input fields in the order of AWS's API model, and mark secrets with API_SECRET.
 *    Requests are validated against this table before the operation's function runs.
 * 2. Write the response's fields in the model's order too, but begin a page with its list.
 * 3. Add a row to the file's table of operations. Add a new file to meson.build, and its table to
 *    the service's 'groups'. Map any new error to an AWS exception.
 * 4. For each input field of cloudhsmv2 or KMS, add a probe to tests/aws/api_members.py, which
 *    checks that no field is accepted and then ignored.
 * 5. Use error_raise_known() if you know AWS's exact message, and error_raise_advice() if AWS sends
 *    none. Every other message counts as a guess.
 * 6. If the operation is asynchronous, give it a duration in src/estate/lag.c, and list it in
 *    src/estate/pending.c and asynchronous.c.
 *
 * For cloudhsmv2, put the rules in src/estate, and end each change with estate_finish_change().
 * Give each field a help text, and the operation an ANSWER and a struct api_help. Add transcripts,
 * and add command lines to tests/aws/same.txt or different.txt, which compare localhsm with the AWS
 * CLI.
 *
 * For KMS, put the rules in src/kms, and change a key only between kms_begin() and kms_end(). Get
 * times from store_stamp(), write them with kms_put_time(), and write blobs with json_write_blob().
 * Remove the operation from 'unsimulated' in kms/service.c, test it in a tests/aws/kms_*.py file,
 * and document it in man/localhsm-kms-api.7.
 */
#ifndef LOCALHSM_API_PRIVATE_H
#define LOCALHSM_API_PRIVATE_H

#include "base/attributes.h"
#include "json/writer.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"

#include <stddef.h>
#include <stdint.h>

/* Defines the shape of a request or nested structure, given a table of its fields. */
#define INPUT(table) {.type = JSON_OBJECT, .members = (table), .n_members = ARRAY_LENGTH(table)}

/*
 * Validates a request against the API model. A null field is treated as missing.
 *
 * Returns ERR_API_SERIALIZATION if a field has the wrong type. Returns ERR_API_INVALID_REQUEST if
 * fields are missing or violate constraints, with one message that lists all the problems. If these
 * checks pass, runs each field's custom check() callback.
 */
MUST_CHECK int input_check(
    const struct api_shape *structure, const struct json *input, struct error *err);

/*
 * These functions read a field of a validated request, or of a structure nested in it. They return
 * NULL, false, or 0 if the field is missing or 'structure' is NULL. Returned pointers refer to the
 * request's memory.
 */
const struct json *input_value(const struct json *structure, const char *member);
const char *input_text(const struct json *structure, const char *member);
bool input_flag(const struct json *structure, const char *member);
uint64_t input_number(const struct json *structure, const char *member);
struct secret;
/*
 * Decodes a base64 field into 'blob', which is unchanged if the field is missing. Returns
 * ERR_API_SERIALIZATION if the value isn't valid base64.
 */
MUST_CHECK int input_blob(
    const struct json *structure, const char *member, struct secret *blob, struct error *err);
/*
 * Reads a list of strings. The strings belong to the request, but the caller must free the array
 * with input_texts_free(). If the field is missing, the outputs are unchanged.
 */
MUST_CHECK int input_texts(const struct json *structure, const char *member,
    const char *const **values, size_t *count, struct error *err);
void input_texts_free(const char *const *values); /* Does nothing if 'values' is NULL. */

/* Describes a completed API call, for the CloudTrail log and the journal. */

struct trail_call {
	const struct api_caller *caller;
	const struct api_service *service;
	/*
	 * The operation that was called, or NULL if its name wasn't recognized. Only
	 * journal_add_call() accepts a NULL operation.
	 */
	const struct api_operation *operation;
	const struct json *input;  /* The request, or NULL if it couldn't be parsed. */
	const struct json *answer; /* The response, or NULL if the call failed. */
	const struct error *error;
	/*
	 * The database's transaction count before the API call. If the count is unchanged
	 * afterward, the call didn't access the database.
	 */
	uint64_t transactions;
};
/*
 * Adds an API call to the current Region's CloudTrail log, unless the 'logs' setting excludes the
 * call. If the record can't be written, logs a warning and continues.
 */
void trail_add(struct estate *estate, const struct trail_call *call);
struct redaction;
/*
 * Returns a copy of the request that is safe to log, or NULL if memory runs out. Records the
 * removed values in 'redaction', which must be empty.
 */
struct json *trail_input(const struct trail_call *call, struct redaction *redaction);

/* Reports the result of a call to 'localhsm run'. 'name' and 'body' are as the client sent them. */
void diagnose_call(const struct trail_call *call, const char *name, const struct bytes *body);

/* The following two functions do nothing unless the journal is enabled. */

/* Records in the journal which resource an API call changed. Requires a write transaction. */
MUST_CHECK int journal_note_call(
    struct estate *estate, const struct trail_call *call, struct error *err);
/* Adds an API call to the journal, formatted as an AWS CLI command. */
MUST_CHECK int journal_add_call(
    struct estate *estate, const struct trail_call *call, struct error *err);

#endif
