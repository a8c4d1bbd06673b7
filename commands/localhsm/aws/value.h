/*
 * Converts binary values (blobs) and timestamps from their command-line form to the form that the
 * API uses.
 */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_VALUE_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_VALUE_H

#include "base/attributes.h"

#include <stddef.h>

struct error;
struct json;

/* Returns 'data' as a base64-encoded JSON string, or NULL if memory runs out. */
struct json *aws_blob_new(const void *data, size_t len);
/*
 * Converts a binary parameter to a base64-encoded JSON string. 'text' contains raw bytes if
 * 'is_raw' is true, and base64 otherwise. Returns 0, ERR_AWS_BASE64, or ERR_MEMORY.
 */
MUST_CHECK int aws_blob_read(const char *text, bool is_raw, struct json **blob, struct error *err);
/*
 * Converts an ISO 8601 time, an RFC 822 time, or a number to seconds since the Unix epoch. The
 * default time zone is UTC. Returns false if the text is invalid.
 */
MUST_CHECK bool aws_time_read(const char *text, double *seconds);

#endif
