/*
 * Evaluates JMESPath expressions. This header is private to src/json.
 *
 * Every result is a separate tree that the caller must free. A NULL pointer represents JSON null.
 * NULL is also returned after an error, so check the 'failed' flag.
 */
#ifndef LOCALHSM_JSON_QUERY_EVALUATION_H
#define LOCALHSM_JSON_QUERY_EVALUATION_H

#include "base/attributes.h"

#include <stddef.h>

struct json;
struct json_expression;

struct json_evaluation {
	bool failed;
	/*
	 * The number of nodes visited or copied so far. It is limited, because a short query can
	 * produce enough data to exhaust memory.
	 */
	size_t spent;
	char *reason;
	size_t reason_size;
};

/*
 * Evaluates a JMESPath expression against 'current', and returns a new tree that the caller must
 * free. Returns NULL for a JSON null or a failure. Check evaluation->failed to distinguish the two.
 */
struct json *json_evaluate(struct json_evaluation *evaluation,
    const struct json_expression *expression, const struct json *current);

/*
 * These functions mark the evaluation as failed and return NULL. Only the first error message is
 * kept.
 */
struct json *json_evaluation_fail(
    struct json_evaluation *evaluation, size_t place, const char *format, ...) PRINTF_LIKE(3, 4);
/* Records an out-of-memory error, unless the evaluation has already failed. Returns NULL. */
struct json *json_evaluation_no_memory(struct json_evaluation *evaluation);

/*
 * Returns a copy of 'json' that the caller must free, or NULL for a JSON null or a failure. The
 * copied nodes count toward the evaluation's work limit.
 */
struct json *json_evaluation_copy(struct json_evaluation *evaluation, const struct json *json);
/*
 * Checks the result of allocating a JSON node. Records an out-of-memory error if 'json' is NULL,
 * and returns 'json' in either case.
 */
struct json *json_evaluation_made(struct json_evaluation *evaluation, struct json *json);
/*
 * These functions append 'value' to an array and take ownership of the value. If 'value' is NULL,
 * json_evaluation_append() appends a JSON null, and json_evaluation_append_some() appends nothing.
 */
void json_evaluation_append(
    struct json_evaluation *evaluation, struct json *array, struct json *value);
void json_evaluation_append_some(
    struct json_evaluation *evaluation, struct json *array, struct json *value);

#endif
