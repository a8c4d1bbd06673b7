/*
 * These functions build the JSON output of a command. Add the fields in the order in which the
 * command's schema (struct reply_node) declares them. An unknown field, a wrong type, or a missing
 * required field makes the command fail with ERR_INTERNAL.
 *
 * Pass NULL as the name of the root value and of array elements. reply_object() opens both objects
 * and maps. The keys of a map are not checked against the schema.
 */
#ifndef LOCALHSM_CLI_REPLY_H
#define LOCALHSM_CLI_REPLY_H

#include "base/attributes.h"

#include <stddef.h>
#include <stdint.h>

struct bytes;
struct json;
struct json_writer;
struct reply;
struct reply_node;

/* Overrides the schema of the command's JSON output. Call this before adding any value. */
void reply_declare(struct reply *reply, const struct reply_node *root);

void reply_object(struct reply *reply, const char *name);
void reply_array(struct reply *reply, const char *name);
/*
 * Opens an array whose elements may be streamed to standard output, so that long output needs
 * little memory. The command must not fail after it has added the first element.
 */
void reply_long_array(struct reply *reply, const char *name);
/* Returns true if writing streamed output has failed, so the caller can stop generating it. */
bool reply_is_lost(const struct reply *reply);
void reply_end(struct reply *reply); /* Closes the innermost object or array. */

void reply_string(struct reply *reply, const char *name, const char *value);
void reply_format(struct reply *reply, const char *name, const char *format, ...) PRINTF_LIKE(3, 4);
/* Adds binary data as a hexadecimal string with a 0x prefix. */
void reply_bytes_hex(struct reply *reply, const char *name, const void *data, size_t len);
void reply_bytes_base64(struct reply *reply, const char *name, const void *data, size_t len);
void reply_number(struct reply *reply, const char *name, uint64_t value);
/* Adds a decimal number such as 1502423370.069, which the caller specifies in millionths. */
void reply_decimal(struct reply *reply, const char *name, int64_t millionths);
void reply_bool(struct reply *reply, const char *name, bool value);
void reply_json(struct reply *reply, const char *name, const struct json *value);
/*
 * Returns a JSON writer that adds values to the current object or array. The values are checked
 * against the schema. The writer is valid until the next call to a reply function.
 */
struct json_writer *reply_members(struct reply *reply);
/* Like reply_members(), but the values may be streamed to standard output to save memory. */
struct json_writer *reply_long_members(struct reply *reply);

/*
 * Records that the last 'count' list elements came from one page of API results. 'next_token' is
 * NULL for the last page. Some AWS CLI output formats print each page separately.
 */
void reply_page(struct reply *reply, size_t count, const char *next_token);

/*
 * Prints 'value' as JSON instead of the normal output, ignoring the schema and the requested output
 * format.
 */
void reply_instead(struct reply *reply, const struct json *value);

/*
 * Prints 'text' verbatim instead of the normal output, and takes ownership of the buffer. The
 * caller must already have escaped any control characters. If the buffer has had an allocation
 * failure, the command fails with ERR_MEMORY.
 */
void reply_document(struct reply *reply, struct bytes *text);

#endif
