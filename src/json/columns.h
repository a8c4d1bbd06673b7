/*
 * These macros generate both the declaration of a JSON object's fields and the function that writes
 * them. Both come from one table, so they always match.
 *
 * A table is a macro with the parameters X and IF. X(KIND, name, ...) defines a required field, and
 * IF(condition, KIND, name, ...) defines an optional field. The arguments after the name depend on
 * KIND:
 *
 *   TEXT, NUMBER, DECIMAL, BOOL, TIME   The value.
 *   NONEMPTY    A string. The field is omitted if the string is NULL or empty.
 *   APPENDED    A call that appends the value to a struct bytes named 'text'.
 *   OBJECT      The function generated from another table, and its arguments.
 *   LIST        A loop header, followed by the OBJECT arguments for each element.
 *   TEXTS       A loop header, and the string for each element.
 *   TEXTS_BY    A call that writes the array's strings to 'out'.
 *   MAP         A loop header, and the name and string value of each entry.
 *   BY_HAND     An array of struct reply_node, and a call that writes those fields to 'out'.
 *   DECLARED    An enum reply_type. The caller writes this field after all other fields.
 */
#ifndef LOCALHSM_JSON_COLUMNS_H
#define LOCALHSM_JSON_COLUMNS_H

#include "base/bytes.h"
#include "base/reply-node.h"
#include "json/writer.h"

/* clang-format off */
/* NOLINTBEGIN(bugprone-macro-parentheses) */

/*
 * Defines a static function, whose name is given by 'put', that writes the fields listed in COLUMNS
 * to an open JSON object.
 */
#define JSON_ROW(put, COLUMNS, ...) \
	static const struct reply_node put##_nodes[] = {COLUMNS(NODE_ALWAYS, NODE_IF)}; \
	static void put(struct json_writer *out, __VA_ARGS__) { COLUMNS(PUT_ALWAYS, PUT_IF) }

/*
 * Like JSON_ROW, but for the top-level object of a command's output. Defines the function 'put' and
 * the schema 'reply', and neither is static.
 */
#define JSON_ANSWER(reply, put, COLUMNS, ...) \
	static const struct reply_node put##_nodes[] = {COLUMNS(NODE_ALWAYS, NODE_IF)}; \
	const struct reply_node reply = OBJECT_NODE("", put##_nodes); \
	void put(struct json_writer *out, __VA_ARGS__) { COLUMNS(PUT_ALWAYS, PUT_IF) }

/* Defines the exported array 'fields', and a function that writes them as the object 'name'. */
#define JSON_RESOURCE(fields, put, COLUMNS, ...) \
	const struct reply_node fields[] = {COLUMNS(NODE_ALWAYS, NODE_IF)}; \
	void put(struct json_writer *out, const char *name, __VA_ARGS__) \
	{ json_write_object(out, name); COLUMNS(PUT_ALWAYS, PUT_IF) json_write_end(out); }

/*
 * These macros provide the loop header for a JSON array or map field (LIST, TEXTS, or MAP). The
 * loop variable is 'i'.
 */
#define EACH(count) for (size_t i = 0; i < (count); i++)
#define EACH_IF(count, condition) EACH(count) if (condition)

/* The NODE macros convert each entry of a field table to its JSON schema (struct reply_node). */

#define NODE_ALWAYS(kind, ...) NODE_##kind(0, __VA_ARGS__),
#define NODE_IF(condition, kind, ...) NODE_##kind(REPLY_OPTIONAL, __VA_ARGS__),
#define NODE_OF_EACH(...) &(const struct reply_node)__VA_ARGS__, 1

#define NODE_TEXT(flags, name, ...) {name, REPLY_STRING, flags}
#define NODE_NUMBER(flags, name, ...) {name, REPLY_NUMBER, flags}
#define NODE_DECIMAL NODE_NUMBER
#define NODE_BOOL(flags, name, ...) {name, REPLY_BOOL, flags}
#define NODE_TIME NODE_TEXT
#define NODE_NONEMPTY(flags, name, ...) {name, REPLY_STRING, REPLY_OPTIONAL}
#define NODE_APPENDED NODE_TEXT
#define NODE_OBJECT(flags, name, put, ...) NODE_BY_HAND(flags, name, put##_nodes, 0)
#define NODE_LIST(flags, name, loop, ...) \
	{name, REPLY_ARRAY, flags, NODE_OF_EACH(NODE_OBJECT(0, "", __VA_ARGS__))}
#define NODE_TEXTS(flags, name, ...) {name, REPLY_ARRAY, flags, NODE_OF_EACH({"", REPLY_STRING})}
#define NODE_TEXTS_BY NODE_TEXTS
#define NODE_MAP(flags, name, ...) {name, REPLY_MAP, flags, NODE_OF_EACH({"", REPLY_STRING})}
#define NODE_BY_HAND(flags, name, nodes, ...) \
	{name, REPLY_OBJECT, flags, nodes, ARRAY_LENGTH(nodes)}
#define NODE_DECLARED(flags, name, type) {name, type, flags}

/* The PUT macros convert each entry of a field table to the code that writes the JSON field. */

#define PUT_ALWAYS(kind, ...) PUT_##kind(__VA_ARGS__);
#define PUT_IF(condition, kind, ...) if (condition) { PUT_##kind(__VA_ARGS__); }

#define PUT_TEXT(name, value) json_write_text(out, name, value)
#define PUT_NUMBER(name, value) json_write_unsigned(out, name, value)
#define PUT_DECIMAL(name, value) json_write_decimal(out, name, value)
#define PUT_BOOL(name, value) json_write_bool(out, name, value)
#define PUT_TIME(name, value) json_write_time(out, name, value)
#define PUT_NONEMPTY(name, value) json_write_optional(out, name, value)
#define PUT_APPENDED(name, call) \
	do { struct bytes text = BYTES_INIT; call; put_appended(out, name, &text); } while (0)
#define PUT_OBJECT(name, put, ...) PUT_BY_HAND(name, 0, put(out, __VA_ARGS__))
#define PUT_LIST(name, loop, ...) PUT_TEXTS_BY(name, loop { PUT_OBJECT(NULL, __VA_ARGS__); })
#define PUT_TEXTS(name, loop, value) PUT_TEXTS_BY(name, loop PUT_TEXT(NULL, value))
#define PUT_TEXTS_BY(name, call) json_write_array(out, name); call; json_write_end(out)
#define PUT_MAP(name, loop, key, value) PUT_BY_HAND(name, 0, loop PUT_TEXT(key, value))
#define PUT_BY_HAND(name, nodes, call) json_write_object(out, name); call; json_write_end(out)
#define PUT_DECLARED(name, type) (void)0

/* NOLINTEND(bugprone-macro-parentheses) */
/* clang-format on */

/* Writes 'text' as a string field, and then frees 'text'. */
static inline void put_appended(struct json_writer *out, const char *name, struct bytes *text)
{
	json_write_text(out, name, bytes_text(text));
	*(out->out ? &out->out->failed : &out->failed) |= bytes_failed(text);
	bytes_done(text);
}

#endif
