/* Defines the syntax tree of a JMESPath expression. This header is private to src/json. */
#ifndef LOCALHSM_JSON_QUERY_EXPRESSION_H
#define LOCALHSM_JSON_QUERY_EXPRESSION_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>

struct json;
struct json_function;

enum expression_kind {
	EXPRESSION_CURRENT,    /* the current node, written as @ */
	EXPRESSION_FIELD,      /* the object member called 'name' */
	EXPRESSION_INDEX,      /* the array element at index 'slice.start' */
	EXPRESSION_SLICE,      /* the array elements that 'slice' selects */
	EXPRESSION_LITERAL,    /* the constant in 'literal' */
	EXPRESSION_CHAIN,      /* 'right' applied to the result of 'left' (. and |) */
	EXPRESSION_FLATTEN,    /* the array 'left', flattened by one level */
	EXPRESSION_VALUES,     /* the values of the object 'left' (.*) */
	EXPRESSION_PROJECTION, /* 'right' applied to each element of 'left' */
	EXPRESSION_FILTER,     /* a projection of the elements that match 'condition' */
	EXPRESSION_EQUAL,
	EXPRESSION_UNEQUAL,
	EXPRESSION_LESS,
	EXPRESSION_LESS_EQUAL,
	EXPRESSION_GREATER,
	EXPRESSION_GREATER_EQUAL,
	EXPRESSION_OR,
	EXPRESSION_AND,
	EXPRESSION_NOT, /* logical negation of 'left' */
	/* A multi-select list. Each element is in 'right', and 'next' links the elements. */
	EXPRESSION_LIST,
	/*
	 * A multi-select hash. Each entry is in 'name' and 'right', and 'next' links the entries.
	 */
	EXPRESSION_OBJECT,
	/* A function call. 'left' is the first argument, and 'next' links the arguments. */
	EXPRESSION_CALL,
	EXPRESSION_ARGUMENT, /* a function argument whose value is 'right' */
	/* A function argument that passes 'right' unevaluated, written as &expression. */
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
	/* The next element of a list, entry of an object, or argument of a call. */
	struct json_expression *next;
	char *name;
	struct json_slice slice;
	struct json *literal;
	const struct json_function *function;
	size_t place; /* 1-based position in the query, for error messages */
};

/*
 * Parses a query. On failure, returns NULL and writes a message that includes the position. Free
 * the result with json_expression_free(), which accepts NULL.
 */
struct json_expression *json_expression_parse(const char *text, char *reason, size_t reason_size);
void json_expression_free(struct json_expression *expression);

#endif
