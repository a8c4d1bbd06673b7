/* Defines the syntax tree of a JMESPath expression. This header is private to src/json. */
#ifndef LOCALHSM_JSON_QUERY_EXPRESSION_H
#define LOCALHSM_JSON_QUERY_EXPRESSION_H

#include "base/attributes.h"

#include <stddef.h>

struct json;
struct json_function;

enum expression_kind {
	EXPRESSION_CURRENT, /* The current node, written as @. */
	EXPRESSION_FIELD,   /* Selects an object member by name. */
	EXPRESSION_INDEX,   /* Selects an array element. The index is in slice.start. */
	EXPRESSION_SLICE,   /* Selects a range of array elements. */
	EXPRESSION_LITERAL, /* A literal JSON value. */
	/*
	 * The "." or "|" operator, which evaluates the right operand on the result of the left
	 * operand.
	 */
	EXPRESSION_CHAIN,
	EXPRESSION_FLATTEN, /* The "[]" operator, which flattens an array by one level. */
	EXPRESSION_VALUES,  /* The ".*" wildcard, which lists the values of an object. */
	/*
	 * Evaluates the right operand on each element of the array that the left operand returns.
	 */
	EXPRESSION_PROJECTION,
	/* A projection that skips the array elements for which the filter condition is false. */
	EXPRESSION_FILTER,
	EXPRESSION_EQUAL,
	EXPRESSION_UNEQUAL,
	EXPRESSION_LESS,
	EXPRESSION_LESS_EQUAL,
	EXPRESSION_GREATER,
	EXPRESSION_GREATER_EQUAL,
	EXPRESSION_OR,
	EXPRESSION_AND,
	EXPRESSION_NOT, /* Logical negation of the left operand. */
	/*
	 * One element of a JMESPath multi-select list, such as [a, b]. 'right' is the element's
	 * expression, and 'next' points to the next element.
	 */
	EXPRESSION_LIST,
	/*
	 * One entry of a JMESPath multi-select hash, such as {x: a}. 'name' is the key, 'right' is
	 * the value's expression, and 'next' points to the next entry.
	 */
	EXPRESSION_OBJECT,
	/* A function call. The arguments form a linked list that starts at 'left'. */
	EXPRESSION_CALL,
	EXPRESSION_ARGUMENT, /* An ordinary function argument. Its expression is in 'right'. */
	/* A function argument of the form &expression, which is passed without being evaluated. */
	EXPRESSION_REFERENCE,
};

/*
 * An array slice, written as [start:stop:step]. If 'start' or 'stop' is omitted, its default
 * depends on the sign of 'step'.
 */
struct json_slice {
	bool has_start, has_stop;
	long start, stop, step;
};

struct json_expression {
	enum expression_kind kind;
	struct json_expression *left, *right, *condition;
	/* Links to the next sibling in a list, an object, or a function's arguments. */
	struct json_expression *next;
	char *name;
	struct json_slice slice;
	struct json *literal;
	const struct json_function *function;
	size_t place; /* Position in the query, starting at 1, for use in error messages. */
};

/*
 * Parses a query. On failure, returns NULL and writes a message that includes the position. Free
 * the result with json_expression_free(), which accepts NULL.
 */
struct json_expression *json_expression_parse(const char *text, char *reason, size_t reason_size);
void json_expression_free(struct json_expression *expression);

#endif
