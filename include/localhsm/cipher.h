/*
 * Declares functions that encrypt, decrypt, and authenticate messages with keys in an HSM. Prepare
 * a key once (see use.h), and then call cipher_begin() for each message.
 */
#ifndef LOCALHSM_CIPHER_H
#define LOCALHSM_CIPHER_H

#include "base/attributes.h"
#include "localhsm/key.h"
#include "localhsm/use.h"

#include <stddef.h>
#include <stdint.h>

struct bytes;
struct cipher;

enum cipher_mechanism {
	CIPHER_AES_ECB, /* ECB, CBC, and CTR are defined in NIST SP 800-38A. */
	CIPHER_AES_CBC,
	CIPHER_AES_CBC_PAD, /* Adds 1 to 16 bytes of padding (RFC 5652, 6.3). */
	CIPHER_AES_CTR,
	/*
	 * AES-GCM (NIST SP 800-38D). The output is the ciphertext followed by the tag. The HSM
	 * generates the IV.
	 */
	CIPHER_AES_GCM,
	CIPHER_CLOUDHSM_AES_GCM, /* AES-GCM with the IV prepended to the ciphertext. */
	CIPHER_DES3_ECB,
	CIPHER_DES3_CBC,
	CIPHER_DES3_CBC_PAD,
	/*
	 * Raw RSA (RFC 8017, 5.1 and 5.2). Input that is shorter than the modulus is padded with
	 * leading zeros.
	 */
	CIPHER_RSA_RAW,
	CIPHER_RSA_PKCS, /* RSAES-PKCS1-v1_5 (RFC 8017, section 7.2). */
	CIPHER_RSA_OAEP, /* RSAES-OAEP (RFC 8017, section 7.1). */
	CIPHER_HMAC,     /* FIPS 198-1 */
	CIPHER_AES_CMAC, /* SP 800-38B */
	CIPHER_MECHANISMS
};

#define CIPHER_IV_MAX 16

/* Parameters for one message. A mechanism ignores the fields that it doesn't use. */
struct cipher_parameters {
	/*
	 * The IV, which is normally one block long. A GCM IV has WRAP_IV_LEN bytes, and is needed
	 * only for decryption.
	 */
	unsigned char iv[CIPHER_IV_MAX];
	/* Number of IV bits that CTR mode uses as the counter, from 1 to 128. */
	unsigned counter_bits;
	unsigned tag_bits; /* Length of the GCM authentication tag. */
	/*
	 * Additional authenticated data for GCM, or NULL if 'aad_len' is 0. cipher_begin() makes a
	 * copy of the data.
	 */
	const void *aad;
	size_t aad_len;
	/*
	 * 'hash' is the hash function for HMAC and OAEP. 'mgf' is the hash function for OAEP's mask
	 * generation function.
	 */
	enum hash_function hash, mgf;
	const void *label; /* OAEP label. It must remain valid until cipher_free(). */
	size_t label_len;
};

/*
 * Looks up a key and prepares it for use with 'mechanism'. Unlike use_cache_open(), this function
 * doesn't cache the key. To sign or verify, the mechanism must be raw RSA, HMAC, or CMAC.
 */
MUST_CHECK int key_use_open_cipher(struct connection *connection, enum cipher_mechanism mechanism,
    enum key_purpose purpose, uint64_t handle, struct key_use **use, struct error *err);

/*
 * Starts processing a message. The parameters must already be validated. Free *cipher with
 * cipher_free(). The cipher holds its own reference to the key in 'use'.
 */
MUST_CHECK int cipher_begin(struct key_use *use, const struct cipher_parameters *parameters,
    struct cipher **cipher, struct error *err);
void cipher_free(struct cipher *cipher); /* Accepts NULL. */

/*
 * Processes a complete message, and appends the result to 'out'. To retry a decryption or to
 * compute another MAC, call this function again on the same cipher. Returns ERR_DATA_LENGTH if the
 * mechanism doesn't accept the length, and ERR_DECRYPTION if the ciphertext is invalid.
 */
MUST_CHECK int cipher_whole(
    struct cipher *cipher, const void *data, size_t len, struct bytes *out, struct error *err);
/* Returns the maximum output length of cipher_whole() for a message of 'len' bytes. */
size_t cipher_whole_max_length(const struct cipher *cipher, size_t len);

/*
 * Returns true if the mechanism supports multi-part operation. In that case, you can call
 * cipher_add() for each part and then cipher_end(), instead of cipher_whole().
 */
bool cipher_is_multipart(const struct cipher *cipher);
MUST_CHECK int cipher_add(
    struct cipher *cipher, const void *data, size_t len, struct bytes *out, struct error *err);
/* Returns the number of bytes that cipher_add() would output for 'len' bytes of input. */
size_t cipher_add_length(const struct cipher *cipher, size_t len);
MUST_CHECK int cipher_end(struct cipher *cipher, struct bytes *out, struct error *err);
/* Returns the maximum output length of cipher_end(). */
size_t cipher_end_max_length(const struct cipher *cipher);
/* Returns true if a padded ciphertext is so far empty, or ends with a partial block. */
bool cipher_is_truncated(const struct cipher *cipher);

/* Returns the GCM IV that cipher_whole() generated. It is WRAP_IV_LEN bytes long. */
const unsigned char *cipher_iv(const struct cipher *cipher);

#endif
