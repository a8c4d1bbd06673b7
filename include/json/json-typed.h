/*
 * Values that JSON has no type for. A blob is a string of base64, and a timestamp is a number of
 * seconds since 1970. A tree remembers which values they are, for formats that tell them apart.
 */
#ifndef LOCALHSM_JSON_TYPED_H
#define LOCALHSM_JSON_TYPED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct json;
struct json_writer;

void json_write_blob(struct json_writer *writer, const char *name, const void *data, size_t len);
/* It keeps the milliseconds. */
void json_write_timestamp(struct json_writer *writer, const char *name, int64_t microseconds);

bool json_is_blob(const struct json *json);
bool json_is_timestamp(const struct json *json);

#endif
