/* What a key file says of a private key in the HSM, and which key that is. */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_REFERENCE_H
#define LOCALHSM_LIBRARIES_OPENSSL_REFERENCE_H

#include "base/attributes.h"
#include "localhsm/digest.h"
#include "localhsm/key.h"

#include <openssl/types.h>

struct application;

/* Bytes of the longest public half: that of ML-DSA-87. */
#define PUBLIC_HALF_MAX 2592

/* The public half is the modulus, the uncompressed point, or the raw public key. */
struct reference {
	uint64_t number;
	size_t public_len;
	unsigned char public_digest[DIGEST_MAX];
};

/* Whether the private number of a key, which may be NULL, is short enough to be a reference. */
bool reference_read(const BIGNUM *private_number, uint64_t *number);
/* The same for RSA. A reference has no first prime, or a placeholder. */
bool reference_read_rsa(const BIGNUM *private_exponent, const BIGNUM *prime, uint64_t *number);
MUST_CHECK int reference_set_public(
    struct reference *reference, const void *half, size_t len, struct error *err);
MUST_CHECK int reference_set_modulus(
    struct reference *reference, const BIGNUM *modulus, struct error *err);

struct referred_key {
	uint64_t handle;
	enum key_curve curve;
};
/* The caller has entered the application. ERR_LAB if the user sees no key with that public half. */
MUST_CHECK int reference_find(struct application *application, const struct reference *reference,
    struct referred_key *key, struct error *err);
/* Forgets what reference_find has found. */
void reference_forget(void);

#endif
