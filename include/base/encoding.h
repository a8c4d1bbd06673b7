/*
 * Texts as programs save them, read as UTF-8: with a byte-order mark or without, as UTF-16, which
 * Windows and PowerShell write, and as UTF-32.
 */
#ifndef LOCALHSM_BASE_ENCODING_H
#define LOCALHSM_BASE_ENCODING_H

#include "base/attributes.h"
#include "base/secret.h"

#include <stddef.h>

#define UTF8_BOM "\xef\xbb\xbf"

/* Returns the length of a leading UTF-8 byte order mark, or 0 if the data has none. */
size_t utf8_bom_length(const void *data, size_t len);

/* The characters of a file: where it has them, if it is in UTF-8, or else in a copy. */
struct decoded {
	const char *start; /* NUL-terminated if the data was */
	size_t len;
	struct secret copy;
};

/*
 * Always leaves text for decoded_done. data must outlive it. Bytes that are no characters stay in
 * UTF-8, and what is no character of UTF-16 or UTF-32 becomes three bytes that are none (0xed 0xa0 0x80): the
 * reader of the text says where. ERR_MEMORY.
 */
MUST_CHECK int decoded_open(struct decoded *text, const void *data, size_t len);
void decoded_done(struct decoded *text);

#endif
