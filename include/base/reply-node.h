/*
 * Describes the structure of a command's response. Commands declare the structure, and the output
 * code uses it to validate and format the response.
 */
#ifndef LOCALHSM_BASE_REPLY_NODE_H
#define LOCALHSM_BASE_REPLY_NODE_H

#include "base/attributes.h"

#include <stddef.h>

/*
 * The type of a response field. REPLY_MAP is an object with arbitrary keys, such as Availability
 * Zone names. REPLY_JSON is any JSON value whose structure is defined elsewhere.
 */
enum reply_type {
	REPLY_OBJECT,
	REPLY_ARRAY,
	REPLY_STRING,
	REPLY_NUMBER,
	REPLY_BOOL,
	REPLY_MAP,
	REPLY_JSON
};

enum reply_flag {
	REPLY_OPTIONAL = 1U << 0,
	REPLY_OR_STRING = 1U << 1, /* the field may contain a string instead of its declared type */
};

/*
 * Declares a response field with its name, type, and ordered children. An array or map has a single
 * child, which describes its elements.
 */
struct reply_node {
	const char *name; /* empty for the root and for array elements */
	enum reply_type type;
	unsigned flags;
	const struct reply_node *children;
	size_t n_children;
};

#define OPTIONAL_STRING(member) {.name = (member), .type = REPLY_STRING, .flags = REPLY_OPTIONAL}

/*
 * Declares an object whose children are in the array 'fields'. Use "" as the name of the root
 * object or of an array element.
 */
#define OBJECT_NODE(node_name, fields)                                                             \
	{                                                                                          \
	    .name = (node_name),                                                                   \
	    .type = REPLY_OBJECT,                                                                  \
	    .children = (fields),                                                                  \
	    .n_children = ARRAY_LENGTH(fields),                                                    \
	}

/* Declares the root object or an array element. The argument is an initializer list of fields. */
#define OBJECT_OF(...) OBJECT_NODE("", ((const struct reply_node[])__VA_ARGS__))

/* Declares an array. 'element' points to the node that describes each element. */
#define LIST_NODE(node_name, element)                                                              \
	{                                                                                          \
	    .name = (node_name),                                                                   \
	    .type = REPLY_ARRAY,                                                                   \
	    .children = (element),                                                                 \
	    .n_children = 1,                                                                       \
	}

#endif
