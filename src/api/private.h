/* What the files of the API share; nobody else sees it. */
#ifndef LOCALHSM_API_PRIVATE_H
#define LOCALHSM_API_PRIVATE_H

#include "base/attributes.h"
#include "json/writer.h"
#include "localhsm/api-model.h"
#include "localhsm/api.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The input of an operation, by the table of its members. */
#define INPUT(table)                                                                               \
	{                                                                                          \
		.type = JSON_OBJECT, .members = (table), .n_members = ARRAY_LENGTH(table)          \
	}

/*
 * input.c: ERR_API_SERIALIZATION for a member of another type than the model says,
 * ERR_API_INVALID_REQUEST for one that is required and not there, or a number that is too small.
 * null is as good as not there. What breaks a limit of the model is all told at once.
 * After that, the check of each member's shape is called.
 */
MUST_CHECK int input_check(
    const struct api_shape *structure, const struct json *input, struct error *err);

/*
 * input-read.c: members of an input that has been checked, or of a structure in it. What is not
 * there is NULL, false or 0; the structure may be NULL, too. Borrowed from the input.
 */
const struct json *input_value(const struct json *structure, const char *member);
const char *input_text(const struct json *structure, const char *member);
bool input_flag(const struct json *structure, const char *member);
uint64_t input_number(const struct json *structure, const char *member);
/* What is in base64. ERR_API_SERIALIZATION, ERR_MEMORY */
struct secret;
MUST_CHECK int input_blob(
    const struct json *structure, const char *member, struct secret *blob, struct error *err);
/* A list of texts. *values is for input_texts_free; what it points to is borrowed. ERR_MEMORY */
MUST_CHECK int input_texts(const struct json *structure, const char *member,
    const char *const **values, size_t *count, struct error *err);
void input_texts_free(const char *const *values); /* takes NULL */

/* trail.c */

struct trail_call {
	const struct api_caller *caller;
	const struct api_service *service;
	const struct api_operation *operation; /* NULL only for journal_add_call: unknown */
	const struct json *input;              /* NULL when it was unreadable */
	const struct json *answer;             /* NULL when the call failed */
	const struct error *error;
	uint64_t transactions; /* store_transactions when the call began */
};
/* Writes the call down, as one of the estate's region, if that is wanted and possible. */
void trail_add(struct estate *estate, const struct trail_call *call);
/*
 * trail-input.c: a copy of the input with what may be stored; NULL when memory runs out. Fills
 * redaction, which must be empty.
 */
struct redaction;
struct json *trail_input(const struct trail_call *call, struct redaction *redaction);

/* journal.c: both do nothing while the journal is off. */

/* Within a transaction: notes what the call changed. */
MUST_CHECK int journal_note_call(
    struct estate *estate, const struct trail_call *call, struct error *err);
/* Adds an entry for the call. */
MUST_CHECK int journal_add_call(
    struct estate *estate, const struct trail_call *call, struct error *err);

#endif
