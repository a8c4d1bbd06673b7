/* Looks up and calls JMESPath's built-in functions. This header is private to src/json. */
#ifndef LOCALHSM_JSON_QUERY_FUNCTION_H
#define LOCALHSM_JSON_QUERY_FUNCTION_H

#include "json/json.h"

#include <stddef.h>

struct json_evaluation;
struct json_expression;

/*
 * Flags for the types that a function argument accepts. TAKES_NUMBERS means an array of numbers,
 * TAKES_STRINGS means an array of strings, and TAKES_REFERENCE means an unevaluated expression.
 */
enum json_takes {
	TAKES_NULL = 1U << JSON_NULL,
	TAKES_BOOL = 1U << JSON_BOOL,
	TAKES_NUMBER = 1U << JSON_NUMBER,
	TAKES_STRING = 1U << JSON_STRING,
	TAKES_ARRAY = 1U << JSON_ARRAY,
	TAKES_OBJECT = 1U << JSON_OBJECT,
	TAKES_ANY =
	    TAKES_NULL | TAKES_BOOL | TAKES_NUMBER | TAKES_STRING | TAKES_ARRAY | TAKES_OBJECT,
	TAKES_NUMBERS = 1U << 8,
	TAKES_STRINGS = 1U << 9,
	TAKES_REFERENCE = 1U << 10
};

/*
 * A function argument, which is either a value or an unevaluated expression. A function can take
 * ownership of 'value' by setting the field to NULL.
 */
struct json_argument {
	struct json *value;
	const struct json_expression *reference;
};

/* A function call whose arguments have been evaluated and type-checked. */
struct json_call {
	struct json_evaluation *evaluation;
	const struct json_expression *expression;
	struct json_argument *arguments;
	size_t count;
};

struct json_function {
	const char *name;
	struct json *(*run)(struct json_call *call);
	unsigned n_takes;
	unsigned takes[2];
	bool is_variadic; /* true if the last argument can be repeated */
};

/* Returns the function with the given name, or NULL if there is none. */
const struct json_function *json_function_find(const char *name);
/*
 * Returns the function name that is most similar to a misspelled name, or NULL if none is similar.
 */
const char *json_function_nearest(const char *name);
bool json_function_takes_reference(const struct json_function *function, unsigned index);

/* Evaluates an EXPRESSION_CALL node, and returns the function's result. */
struct json *json_function_call(struct json_evaluation *evaluation,
    const struct json_expression *expression, const struct json *current);

#endif
