/*
 * This header declares the functions that read the key reference in a key file, and find the
 * corresponding private key in the HSM.
 */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_REFERENCE_H
#define LOCALHSM_LIBRARIES_OPENSSL_REFERENCE_H

#include "base/attributes.h"
#include "localhsm/digest.h"

#include <openssl/types.h>

struct application;

/* Size of the largest supported public key (ML-DSA-87), in bytes. */
#define PUBLIC_KEY_MAX 2592

/*
 * Identifies an HSM key by its key reference and a digest of its public key. The digest covers the
 * modulus for RSA, the uncompressed point for ECDSA, and the raw public key for other types.
 */
struct reference {
	uint64_t number;
	size_t public_len;
	unsigned char public_digest[DIGEST_MAX];
};

/*
 * Reads the private component of a key as a possible HSM key ID. If 'private_number' fits in 64
 * bits, stores it in *number and returns true. Returns false if it is larger or NULL.
 */
bool reference_read(const BIGNUM *private_number, uint64_t *number);
/*
 * Returns true if an RSA key is a reference to a key in the HSM, and stores the HSM key's ID in
 * *number. In a reference, the private exponent contains the ID, and the first prime is missing or
 * even.
 */
bool reference_read_rsa(const BIGNUM *private_exponent, const BIGNUM *prime, uint64_t *number);
/* Computes the digest of a public key. Stores the digest and the key's length in 'reference'. */
MUST_CHECK int reference_set_public(
    struct reference *reference, const void *public_key, size_t len, struct error *err);
MUST_CHECK int reference_set_modulus(
    struct reference *reference, const BIGNUM *modulus, struct error *err);

struct referred_key {
	uint64_t handle;
	enum key_curve curve;
};
/*
 * Finds the HSM key that a key file refers to. Fails if the user has no access to a private key
 * that matches the file's public key. Call application_enter() before this function.
 */
MUST_CHECK int reference_find(struct application *application, const struct reference *reference,
    struct referred_key *key, struct error *err);
/* Clears the cached results of reference_find(). */
void reference_forget(void);

#endif
