/* Blobs and times: from what the user types to what the protocol carries. */
#ifndef LOCALHSM_COMMANDS_LOCALHSM_AWS_VALUE_H
#define LOCALHSM_COMMANDS_LOCALHSM_AWS_VALUE_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>

struct error;
struct json;

/* The blob of these bytes; NULL when memory runs out. */
struct json *aws_blob_new(const void *data, size_t len);
/* The blob that text stands for: its own bytes if is_raw, else base64. ERR_AWS_BASE64, ERR_MEMORY
 */
MUST_CHECK int aws_blob_read(const char *text, bool is_raw, struct json **blob, struct error *err);
/* Seconds since 1970 of a number, or of a time in ISO 8601 or RFC 822. The default zone is UTC. */
MUST_CHECK bool aws_time_read(const char *text, double *seconds);

#endif
