/*
 * Converts key and certificate files to ASCII, and finds the PEM blocks (RFC 7468) in them. The
 * input may be indented, pasted onto one line, or copied from a JSON string or a web page.
 */
#ifndef LOCALHSM_CRYPTO_KEYFILE_TEXT_H
#define LOCALHSM_CRYPTO_KEYFILE_TEXT_H

#include "base/attributes.h"
#include "base/encoding.h"
#include "base/secret.h"

#include <stddef.h>

/*
 * Converts a file's text to ASCII, and stores the result in 'text'. Returns 0 or ERR_MEMORY.
 *
 * All line endings, including the escape sequence "\n", become newlines. Unicode spaces become
 * ASCII spaces, zero-width characters are removed, and other non-ASCII characters become '?'. So
 * does invalid UTF-8, because the text around a PEM block can be in any encoding.
 */
MUST_CHECK int key_text_read(const struct decoded *decoded, struct secret *text);

/*
 * Returns true if the data contains only empty lines and PEM blocks in OpenSSL's exact format. CR
 * LF line endings are allowed. If 'allows_attributes' is true, each block may follow the attributes
 * that 'openssl pkcs12' prints.
 */
bool key_text_is_plain(const void *data, size_t len, bool allows_attributes);

#define PEM_LABEL_MAX 64

struct pem_block {
	char label[PEM_LABEL_MAX]; /* the label in the BEGIN line, such as "PUBLIC KEY" */
	/* Points to the base64 body in the input text, after any RFC 1421 header lines. */
	const char *body;
	size_t body_len;
	bool encrypted; /* true if the block has a "Proc-Type: 4,ENCRYPTED" header */
	bool is_whole;  /* false if the END line is missing */
};

/*
 * Finds the next PEM block, and advances '*at' past it. Returns false if there are no more blocks.
 */
bool pem_block_next(const char **at, struct pem_block *block);

/*
 * Decodes the block's base64 body into 'der'. Returns false if the body is invalid or memory runs
 * out.
 */
MUST_CHECK bool pem_block_decode(const struct pem_block *block, struct secret *der);

#endif
