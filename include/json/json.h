/*
 * JSON as trees: reading, changing and printing, with members in their order and numbers as they
 * were written. Only src/json knows cJSON.
 */
#ifndef LOCALHSM_JSON_JSON_H
#define LOCALHSM_JSON_JSON_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct bytes;

/* A node of a tree. Nodes found in a tree are borrowed from it. */
struct json;

/*
 * Parses one JSON text (RFC 8259), in any of the encodings of encoding.h. Refuses other text after
 * it, bytes that are not characters, duplicate member names, and more than 32 levels. Returns NULL
 * on failure, with a reason such as "line 3, column 14: a comma is missing before this".
 */
struct json *json_parse(const void *data, size_t len, char *reason, size_t reason_size);
/* The same, for a file that AWS's client reads: strict mode refuses all but plain UTF-8. */
struct json *json_parse_client_file(const void *data, size_t len, char *reason, size_t reason_size);
/*
 * The same, for files that people put signatures into: a string of base64 may be broken into lines,
 * as openssl base64 prints it, which stay in the string. Strict mode refuses that, too.
 */
struct json *json_parse_wrapped(const void *data, size_t len, char *reason, size_t reason_size);
/* The root of a tree; takes NULL. Strings are wiped: one may be a password. */
void json_free(struct json *json);

/*
 * Reading. All but json_next and json_line take NULL, and treat it as null. Children are a linked
 * list: json_count, json_at and json_member search it, so loops use json_first and json_next.
 */
enum json_type { JSON_NULL, JSON_BOOL, JSON_NUMBER, JSON_STRING, JSON_ARRAY, JSON_OBJECT };
enum json_type json_type_of(const struct json *json);
const char *json_type_name(enum json_type type); /* "an object" */

const struct json *json_member(const struct json *object, const char *name); /* NULL: absent */
struct json *json_member_mutable(struct json *object, const char *name);
size_t json_count(const struct json *container); /* of an array or object */
const struct json *json_at(const struct json *container, size_t index);
/* Walking: the first child of an array or object, and the one after a child; NULL at the end. */
const struct json *json_first(const struct json *container);
const struct json *json_next(const struct json *sibling);
struct json *json_at_mutable(struct json *container, size_t index);
struct json *json_next_mutable(struct json *sibling);
const char *json_name(const struct json *member); /* of a member of an object */
/* The line of the parsed text where the value begins; that of a member begins with its name. */
size_t json_line(const struct json *json);
const char *json_string(const struct json *json);                   /* NULL unless a string */
const char *json_text(const struct json *object, const char *name); /* "" unless a string member */
bool json_bool(const struct json *json);                            /* false unless true */
double json_number(const struct json *json);
/* Whether json is a whole number from 0 to 2^53 - 1; only then *number is set. */
MUST_CHECK bool json_uint(const struct json *json, uint64_t *number);

/* Making. NULL when memory runs out. */
struct json *json_new_object(void);
struct json *json_new_array(void);
struct json *json_new_string(const char *value);
struct json *json_new_number(double value);
struct json *json_new_bool(bool value);
struct json *json_new_null(void);
struct json *json_copy(const struct json *json);

/*
 * These two take value over, and free it on failure. A value of NULL is a failure. json_set
 * replaces the member of that name, or appends one.
 */
MUST_CHECK bool json_set(struct json *object, const char *name, struct json *value);
MUST_CHECK bool json_set_text(struct json *object, const char *name, const char *text);
MUST_CHECK bool json_append(struct json *array, struct json *value);
/* The member of that name, made as an object if it is absent. NULL when memory runs out. */
struct json *json_object_in(struct json *object, const char *name);
void json_remove(struct json *object, const char *name);
void json_remove_at(struct json *array, size_t index);
void json_reverse(struct json *array);

/* Appends the text with indent blanks a level (0: all on one line), and no newline at the end. */
void json_print(const struct json *json, unsigned indent, struct bytes *out);
/* Appends text as a JSON string. */
void json_print_string(const char *text, struct bytes *out);

#endif
