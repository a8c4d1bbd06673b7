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

#include <stddef.h>
#include <stdint.h>

enum json_field_flag {
	JSON_REQUIRED = 1U << 0,
	/* Accepts a value of any type, and stores a pointer to its JSON node. */
	JSON_ANY_TYPE = 1U << 1,
};

#define JSON_NOWHERE SIZE_MAX

/* Describes one member that a JSON object may have, and where to store its value. */
struct json_field {
	const char *name;
	enum json_type type;
	unsigned flags;
	/*
	 * The offset of the struct field that receives the value, or JSON_NOWHERE to validate the
	 * value without storing it. The field is left unchanged if the JSON member is missing.
	 *
	 * Declare the field as const char * for a string, bool for a boolean, or uint64_t for a
	 * number. For any other JSON type, use const struct json *. Stored pointers point into the
	 * JSON tree.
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
	 * returns false if the value is invalid. The callback is skipped if the value is only being
	 * validated and not stored.
	 */
	bool (*take)(const struct json *value, void *place);
	/* An optional message that the error callback can show if this member is invalid. */
	const char *reason;
};

enum json_fault_kind {
	JSON_FAULT_MISSING, /* A required member is missing. */
	/* The object has an unknown member. This is an error only if JSON_STRICT is set. */
	JSON_FAULT_UNKNOWN,
	JSON_FAULT_TYPE, /* A value has the wrong type. */
	/*
	 * A value is out of range, isn't one of the allowed strings, or was rejected by the field's
	 * conversion callback.
	 */
	JSON_FAULT_VALUE,
};

struct json_fault {
	enum json_fault_kind kind;
	const char *name; /* The member's name, or NULL if the input isn't an object. */
	/* The definition of the member, or NULL if the member is unknown. */
	const struct json_field *field;
	const struct json *value; /* The invalid value, or NULL if the member is missing. */
};

enum json_reader_flag {
	/*
	 * Reports unknown members as errors. With this flag, members are read in document order,
	 * and missing members are reported last. Without it, members are read in table order.
	 */
	JSON_STRICT = 1U << 0,
	JSON_NULL_IS_NONE = 1U << 1, /* Treats a member whose value is null as missing. */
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
 * Validates an object and stores its members in the struct 'into'. If 'into' is NULL, the object is
 * only validated. Returns 0 on success, or the error code from the reader's error callback.
 */
MUST_CHECK int json_read_object(const struct json_reader *reader, const struct json *object,
    const struct json_field *fields, size_t count, void *into);

#endif
