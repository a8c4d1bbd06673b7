/* The DER around the ciphertext in a blob of KMS: EncryptedData of PKCS #7, with AES-256-GCM. */
#ifndef LOCALHSM_API_KMS_ENVELOPE_H
#define LOCALHSM_API_KMS_ENVELOPE_H

#include "base/bytes.h"
#include "crypto/crypto.h"

#include <stdbool.h>
#include <stddef.h>

/* Of the whole envelope. The content has fewer than 65,000 bytes. */
size_t envelope_len(size_t content_len);
/* Appends all that precedes the content, which ends the envelope. */
void envelope_begin(struct bytes *out, const unsigned char iv[WRAP_IV_LEN], size_t content_len);

/* Points into the data. */
struct envelope {
	const unsigned char *iv, *content;
	size_t len;
};
/* False unless the data is exactly what envelope_begin writes, and the content. */
bool envelope_read(const unsigned char *data, size_t len, struct envelope *envelope);

#endif
