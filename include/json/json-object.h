/*
 * Reads a JSON object into a struct, by a table of the members that it may have. What is wrong with
 * it is handed to a function of the caller, which says it in the words of its own users.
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
	JSON_ANY_TYPE = 1U << 1, /* type does not count, and the value itself is stored */
};

#define JSON_NOWHERE SIZE_MAX

/* A member that an object may have. */
struct json_field {
	const char *name;
	enum json_type type;
	unsigned flags;
	/*
	 * The offset in the struct, or JSON_NOWHERE: the value is only checked. The struct has a
	 * const char * for a string, a bool, a uint64_t for a number, and a const struct json * for
	 * all else. Pointers are borrowed from the tree. What the object does not have is left as
	 * it is in the struct.
	 */
	size_t place;
	/* A number is whole and from min to max; an array has so many elements. max 0: no limit */
	uint64_t min, max;
	const char *const *words; /* a string is one of these, NULL-terminated; NULL: any */
	/* Stores the value in another form, such as an enum. False: there is no such value. */
	bool (*take)(const struct json *value, void *place);
	const char *reason; /* for the caller's fault function, if it has a text for this member */
};

enum json_fault_kind {
	JSON_FAULT_MISSING, /* a required member */
	JSON_FAULT_UNKNOWN, /* a member that the table does not have; see JSON_STRICT */
	JSON_FAULT_TYPE,    /* a value of another type than the table says */
	JSON_FAULT_VALUE,   /* a value beyond a limit, none of the words, or refused by take */
};

struct json_fault {
	enum json_fault_kind kind;
	const char *name;               /* the member's; NULL: what was given is no object at all */
	const struct json_field *field; /* NULL: there is none */
	const struct json *value;       /* NULL: there is none */
};

enum json_reader_flag {
	/*
	 * Members that the table does not have are faults. Members are read in the order of the
	 * document, so that the first fault is the first in the file; what is missing comes last.
	 * Without this flag they are read in the order of the table.
	 */
	JSON_STRICT = 1U << 0,
	JSON_NULL_IS_NONE = 1U << 1, /* a member that is null counts as one that is not there */
};

struct json_reader {
	/* An error code ends the reading; after 0 it goes on, without that member. */
	int (*fault)(void *context, const struct json_fault *fault);
	void *context;
	unsigned flags;
};

/* into is NULL if nothing is to be stored. Returns 0, or what fault returned. */
MUST_CHECK int json_read_object(const struct json_reader *reader, const struct json *object,
    const struct json_field *fields, size_t count, void *into);

#endif
