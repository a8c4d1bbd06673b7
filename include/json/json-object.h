/*
 * Reads a JSON object into a struct, using a table that describes the allowed members. Errors are
 * passed to a callback, so that each caller can word its own messages. For example:
 *
 *	struct server { const char *hostname; uint64_t port; const struct json *options; };
 *
 *	static const struct json_field fields[] = {
 *	    {"hostname", JSON_STRING, JSON_REQUIRED, offsetof(struct server, hostname)},
 *	    {"port", JSON_NUMBER, 0, offsetof(struct server, port), .min = 1, .max = 65535},
 *	    {"options", JSON_OBJECT, 0, offsetof(struct server, options)},
 *	};
 */
#ifndef LOCALHSM_JSON_JSON_OBJECT_H
#define LOCALHSM_JSON_JSON_OBJECT_H

#include "base/attributes.h"
#include "json/json.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum json_field_flag {
	JSON_REQUIRED = 1U << 0,
	JSON_ANY_TYPE = 1U << 1, /* accept any type, and store a pointer to the JSON node */
};

#define JSON_NOWHERE SIZE_MAX

/* Describes one member that a JSON object may have, and where to store its value. */
struct json_field {
	const char *name;
	enum json_type type;
	unsigned flags;
	/*
	 * The offset of the destination field in the struct, or JSON_NOWHERE to validate the value
	 * without storing it. The field is left unchanged if the member is missing.
	 *
	 * The field's type is const char * for a string, bool for a boolean, uint64_t for a number,
	 * and const struct json * otherwise. Stored pointers point into the JSON tree.
	 */
	size_t place;
	/*
	 * The allowed range for an integer, or for an array's length. If 'max' is 0, neither limit
	 * is checked.
	 */
	uint64_t min, max;
	/*
	 * The allowed values for a string, as a NULL-terminated array. If NULL, any string is
	 * allowed.
	 */
	const char *const *words;
	/*
	 * An optional callback that converts and stores the value, for example as an enum. It
	 * returns false if the value is invalid.
	 */
	bool (*take)(const struct json *value, void *place);
	/* An optional error message for this member, which the caller's error callback can use. */
	const char *reason;
};

enum json_fault_kind {
	JSON_FAULT_MISSING, /* a required member is missing */
	JSON_FAULT_UNKNOWN, /* a member isn't in the table (only with JSON_STRICT) */
	JSON_FAULT_TYPE,    /* a value has the wrong type */
	/* A value is out of range, isn't in 'words', or was rejected by the 'take' callback. */
	JSON_FAULT_VALUE,
};

struct json_fault {
	enum json_fault_kind kind;
	const char *name; /* The member's name, or NULL if the input isn't an object. */
	const struct json_field *field; /* the member's table entry, or NULL if it has none */
	const struct json *value;       /* the invalid value, or NULL if it is missing */
};

enum json_reader_flag {
	/*
	 * Reports unknown members as errors. With this flag, members are read in document order,
	 * and missing members are reported last. Without it, members are read in table order.
	 */
	JSON_STRICT = 1U << 0,
	JSON_NULL_IS_NONE = 1U << 1, /* treat a null member as missing */
};

struct json_reader {
	/*
	 * Called for each validation error. Return an error code to stop reading, or 0 to skip the
	 * member and continue.
	 */
	int (*fault)(void *context, const struct json_fault *fault);
	void *context;
	unsigned flags;
};

/*
 * Validates an object and stores its members in 'into', which may be NULL to only validate. Returns
 * 0, or the error code that the reader's 'fault' callback returned.
 */
MUST_CHECK int json_read_object(const struct json_reader *reader, const struct json *object,
    const struct json_field *fields, size_t count, void *into);

#endif
