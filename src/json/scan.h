/* Strict checking of a JSON text, with the place of what is wrong; inside this floor only. */
#ifndef LOCALHSM_JSON_SCAN_H
#define LOCALHSM_JSON_SCAN_H

#include "base/attributes.h"

#include <stdbool.h>
#include <stddef.h>

/* Objects and arrays inside one another. */
#define JSON_DEPTH_MAX 32

/*
 * Is text one JSON text of RFC 8259, in UTF-8, without escaped NULs, lone surrogates and numbers
 * beyond a double? If not, reason says where and why. takes_wrapped: strings of base64 may be
 * broken into lines, which cJSON takes, too.
 */
MUST_CHECK bool json_scan(
    const char *text, size_t len, bool takes_wrapped, char *reason, size_t reason_size);

#endif
