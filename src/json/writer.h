/*
 * Provides a streaming JSON writer that produces either text or a tree.
 *
 * In text output, the writer inserts commas, line breaks, and indentation. An indent of 0 produces
 * a single line. Control characters and invisible characters are escaped so that terminals
 * don't interpret them. '<', '>', '/', and ordinary non-ASCII characters aren't escaped. In both
 * modes, invalid UTF-8 is replaced with U+FFFD.
 */
#ifndef LOCALHSM_JSON_WRITER_H
#define LOCALHSM_JSON_WRITER_H

#include <stddef.h>
#include <stdint.h>

struct bytes;
struct json;

#define JSON_WRITER_DEPTH 32

struct json_writer {
	/* The buffer that receives JSON text, or NULL if the writer builds a tree. */
	struct bytes *out;
	unsigned indent, depth;
	bool has_elements[JSON_WRITER_DEPTH];
	char closers[JSON_WRITER_DEPTH];
	struct json *tree, *open[JSON_WRITER_DEPTH];
	/*
	 * True if the tree couldn't be built, because memory ran out or the nesting was too deep.
	 */
	bool failed;
	/*
	 * An optional callback that is called for each value that is written. It receives the
	 * member name and the first character of the value's JSON text. It is also called at the
	 * end of each object or array, with 'first' set to 0.
	 */
	void (*observe)(void *observer, const char *name, char first);
	void *observer;
};

void json_writer_init(struct json_writer *writer, struct bytes *out, unsigned indent);
void json_writer_init_tree(struct json_writer *writer);
/*
 * Returns the finished tree, which the caller must free. Returns NULL if nothing was written or the
 * writer failed.
 */
struct json *json_writer_take(struct json_writer *writer);

/*
 * In the json_write functions, 'name' is the member name. Pass NULL for array elements and for the
 * root.
 */
void json_write_object(struct json_writer *writer, const char *name);
void json_write_array(struct json_writer *writer, const char *name);
void json_write_end(struct json_writer *writer);
void json_write_string(struct json_writer *writer, const char *name, const char *value, size_t len);
void json_write_text(struct json_writer *writer, const char *name, const char *value);
/* Writes a string member, or nothing if 'value' is NULL or empty. */
void json_write_optional(struct json_writer *writer, const char *name, const char *value);
/* Writes a time as an RFC 3339 string. */
void json_write_time(struct json_writer *writer, const char *name, int64_t time);
void json_write_bool(struct json_writer *writer, const char *name, bool value);
void json_write_unsigned(struct json_writer *writer, const char *name, uint64_t value);
void json_write_decimal(struct json_writer *writer, const char *name, int64_t millionths);
/* Writes a literal such as 12 or true, without quoting it. */
void json_write_raw(struct json_writer *writer, const char *name, const char *literal);
void json_write_value(struct json_writer *writer, const char *name, const struct json *json);

#endif
