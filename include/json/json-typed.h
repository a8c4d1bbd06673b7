/*
 * Represents blobs and timestamps in JSON. A blob is a base64 string, and a timestamp is a number
 * of seconds since the Unix epoch. Their nodes are tagged, so that other output formats can encode
 * them natively.
 */
#ifndef LOCALHSM_JSON_TYPED_H
#define LOCALHSM_JSON_TYPED_H

#include <stddef.h>
#include <stdint.h>

struct json;
struct json_writer;

void json_write_blob(struct json_writer *writer, const char *name, const void *data, size_t len);
/* Writes a timestamp as seconds since the Unix epoch, with millisecond precision. */
void json_write_timestamp(struct json_writer *writer, const char *name, int64_t microseconds);

bool json_is_blob(const struct json *json);
bool json_is_timestamp(const struct json *json);
/* Tags the value that was just written as a blob or a timestamp, if 'original' is one. */
void json_copy_tags(struct json_writer *writer, const char *name, const struct json *original);

#endif
