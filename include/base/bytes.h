/*
 * Provides growable byte buffers, hex and base64 conversion (RFC 4648, with padding), and a simple
 * binary serialization format.
 *
 * Append functions don't return errors. If memory runs out, the buffer keeps its contents, sets a
 * flag, and ignores further appends. Call bytes_failed() once before you use the result. Store
 * secrets in a struct secret instead, because a buffer isn't wiped when it grows.
 */
#ifndef LOCALHSM_BASE_BYTES_H
#define LOCALHSM_BASE_BYTES_H

#include "base/attributes.h"

#include <stddef.h>
#include <stdint.h>

struct bytes {
	unsigned char *data; /* NUL-terminated; NULL until the first append */
	size_t len;
	size_t capacity;
	bool failed;
};

#define BYTES_INIT {NULL, 0, 0, false}

void bytes_init(struct bytes *bytes);
/* Frees the contents, and leaves the buffer empty and reusable. Accepts NULL. */
void bytes_done(struct bytes *bytes);
/* Like bytes_done(), but first overwrites the contents, which may be sensitive. */
void bytes_wipe(struct bytes *bytes);
/* Empties the buffer and clears its failure flag, but keeps the allocated memory. */
void bytes_clear(struct bytes *bytes);
bool bytes_failed(const struct bytes *bytes);
/* Returns the contents as a string that the buffer owns, or "" if the buffer is empty. */
const char *bytes_text(const struct bytes *bytes);

void bytes_append(struct bytes *bytes, const void *data, size_t len);
void bytes_append_text(struct bytes *bytes, const char *text);
void bytes_append_char(struct bytes *bytes, char c);
void bytes_append_format(struct bytes *bytes, const char *format, ...) PRINTF_LIKE(2, 3);
/* Appends the data as lowercase hex, without a 0x prefix. */
void bytes_append_hex(struct bytes *bytes, const void *data, size_t len);
/* Appends the data as base64, without line breaks. */
void bytes_append_base64(struct bytes *bytes, const void *data, size_t len);
/*
 * These functions serialize data before it is encrypted or authenticated. Integers are big-endian,
 * and a blob is preceded by its 32-bit length.
 */
void bytes_append_u8(struct bytes *bytes, uint8_t value);
void bytes_append_u32(struct bytes *bytes, uint32_t value);
void bytes_append_u64(struct bytes *bytes, uint64_t value);
void bytes_append_blob(struct bytes *bytes, const void *data, size_t len);
void bytes_append_text_blob(struct bytes *bytes, const char *text);

/*
 * Returns the buffer's contents as a string that the caller must free, and leaves the buffer empty.
 * If memory has run out, returns NULL and leaves the buffer unchanged. 'len' may be NULL.
 */
char *bytes_detach(struct bytes *bytes, size_t *len);

/*
 * Decodes hex and appends the bytes to 'out'. The 0x prefix is optional, case is ignored, and an
 * odd number of digits gets a leading zero. Returns false, and leaves 'out' unchanged, if a
 * character is invalid.
 */
MUST_CHECK bool bytes_from_hex(struct bytes *out, const char *text, size_t len);
/*
 * Decodes padded base64 and appends the bytes to 'out'. Whitespace is ignored. Returns false, and
 * leaves 'out' unchanged, if the input is invalid.
 */
MUST_CHECK bool bytes_from_base64(struct bytes *out, const char *text, size_t len);

/*
 * A cursor for reading integers and length-prefixed byte strings (blobs) from serialized data.
 * Reading past the end sets 'failed', and all further reads return zero.
 */
struct bytes_reader {
	const unsigned char *data;
	size_t len, at;
	bool failed;
};
void bytes_reader_init(struct bytes_reader *reader, const void *data, size_t len);
uint32_t bytes_read_u32(struct bytes_reader *reader);
uint64_t bytes_read_u64(struct bytes_reader *reader);
/*
 * Returns a pointer to the next length-prefixed byte string, without copying it. On failure,
 * returns NULL and sets '*len' to 0.
 */
const unsigned char *bytes_read_blob(struct bytes_reader *reader, size_t *len);
/*
 * These functions copy the next length-prefixed byte string to 'to'. They mark the reader as failed
 * if the string doesn't fit. bytes_read_exactly() also fails if the string is shorter than 'size'.
 * bytes_read_up_to() returns the string's length.
 */
size_t bytes_read_up_to(struct bytes_reader *reader, void *to, size_t size);
void bytes_read_exactly(struct bytes_reader *reader, void *to, size_t size);
void bytes_read_text(struct bytes_reader *reader, char *to, size_t size);
void bytes_read_appending(struct bytes_reader *reader, struct bytes *to);
/* Returns true if all data was consumed and no read failed. */
bool bytes_reader_at_end(const struct bytes_reader *reader);

#endif
