/* Validates JSON syntax more strictly than cJSON does. This header is private to src/json. */
#ifndef LOCALHSM_JSON_SCAN_H
#define LOCALHSM_JSON_SCAN_H

#include "base/attributes.h"

#include <stddef.h>

/* The maximum nesting depth of objects and arrays. */
#define JSON_DEPTH_MAX 32

/*
 * Returns true if 'text' is a single valid UTF-8 JSON value (RFC 8259). Escaped NULs, lone
 * surrogates, and numbers that overflow a double are rejected. On failure, writes the position and
 * cause to 'reason'.
 *
 * If 'takes_wrapped' is true, base64 strings may contain raw line breaks, which cJSON also accepts.
 */
MUST_CHECK bool json_scan(
    const char *text, size_t len, bool takes_wrapped, char *reason, size_t reason_size);

#endif
