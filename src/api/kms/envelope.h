/*
 * A KMS ciphertext blob contains a DER envelope, which is a PKCS #7 EncryptedData structure that
 * uses AES-256-GCM. These functions write and parse that envelope.
 */
#ifndef LOCALHSM_API_KMS_ENVELOPE_H
#define LOCALHSM_API_KMS_ENVELOPE_H

#include "base/bytes.h"
#include "crypto/crypto.h"

#include <stddef.h>

/* Returns the total length of an envelope. 'content_len' must be less than 65,000 bytes. */
size_t envelope_len(size_t content_len);
/* Appends the envelope's header. The caller completes the envelope by appending the content. */
void envelope_begin(struct bytes *out, const unsigned char iv[WRAP_IV_LEN], size_t content_len);

/* A parsed envelope. Its pointers refer to the buffer that was passed to envelope_read(). */
struct envelope {
	const unsigned char *iv, *content;
	size_t len;
};
/*
 * Parses an envelope. Returns false unless the header is exactly what envelope_begin() would write.
 */
bool envelope_read(const unsigned char *data, size_t len, struct envelope *envelope);

#endif
