/*
 * Turns the contents of a file into text. A text file is in UTF-8, with or without a byte order
 * mark, or in UTF-16 with a mark, which Windows tools write. No other encoding is detected, because
 * a wrong guess would silently change the user's text.
 */
#ifndef LOCALHSM_BASE_ENCODING_H
#define LOCALHSM_BASE_ENCODING_H

#include "base/attributes.h"
#include "base/secret.h"

#include <stddef.h>

struct error;

#define UTF8_BOM "\xef\xbb\xbf"
/* Ends a message whose subject is the line that decoded_find_bad_line() found. */
#define NOT_UTF8 "is not valid UTF-8 text. Save the file as UTF-8"

/* Returns the length of a leading UTF-8 byte order mark, or 0 if the data has none. */
size_t utf8_bom_length(const void *data, size_t len);

/* A file's text. It points into the file's data, or into 'copy' if the file was converted. */
struct decoded {
	const char *start; /* NUL-terminated if the data was. */
	size_t len;
	struct secret copy;
};

/*
 * Skips a byte order mark, and converts UTF-16 to UTF-8. If the conversion fails, the text ends
 * with bytes that are invalid in UTF-8. Returns 0 or ERR_MEMORY.
 *
 * The text isn't validated, so call decoded_find_bad_line() unless your parser rejects invalid
 * UTF-8 and NUL bytes. 'data' must outlive 'text'. Call decoded_done() even after a failure.
 */
MUST_CHECK int decoded_open(struct decoded *text, const void *data, size_t len);
/* Returns the number of the first line that has invalid UTF-8 or a NUL byte, or 0 if none has. */
size_t decoded_find_bad_line(const struct decoded *text);
/* Calls both functions above. A bad line causes ERR_LAB, which names 'path' and the line. */
MUST_CHECK int decoded_open_file(
    struct decoded *text, const char *path, const void *data, size_t len, struct error *err);
void decoded_done(struct decoded *text);

#endif
