/*
 * Declares functions that import and export plaintext keys. Keys are represented by their numeric
 * components, as in PKCS #11 and Java.
 */
#ifndef LOCALHSM_KEY_NUMBERS_H
#define LOCALHSM_KEY_NUMBERS_H

#include "base/attributes.h"
#include "localhsm/key.h"

#include <stddef.h>

/*
 * A big-endian integer. The struct doesn't own the data. A length of 0 means that the value was
 * omitted.
 */
struct key_number {
	const void *data;
	size_t len;
};

struct key_numbers {
	/*
	 * The whole key in PKCS #8 or SubjectPublicKeyInfo format. If this field is set, the other
	 * fields are ignored.
	 */
	struct key_number encoded;
	/* The bytes of a secret key, or the private scalar of an EC key. */
	struct key_number value;
	enum key_curve curve;
	struct key_number ec_point; /* An X9.62 point, optionally inside a DER OCTET STRING. */
	struct key_number modulus, public_exponent, private_exponent;
	struct key_number primes[2]; /* The RSA primes. They are computed if they are omitted. */
};

/*
 * Removes the DER OCTET STRING wrapper from an EC point, if it has one. Points arrive both with and
 * without the wrapper, depending on the application and the HSM generation.
 */
struct key_number key_bare_point(enum key_curve curve, struct key_number point);

/*
 * Imports a plaintext key. An Ed25519 key must be passed in numbers->encoded.
 *
 * Returns ERR_KEY_TYPE_MISMATCH for an Ed25519 key in any other form, and for an ML-DSA key.
 * Returns ERR_KEY_NUMBERS if the components don't form a valid key. Other errors are the same as
 * for key_import_pem().
 */
MUST_CHECK int key_create(struct connection *connection, const struct key_template *template,
    enum key_type type, enum key_class class, const struct key_numbers *numbers,
    struct key_view *key, struct error *err);

/*
 * Exports a key in plaintext. A secret key is exported as raw bytes, and a private key in PKCS #8
 * format.
 *
 * AWS's client libraries export a key by wrapping it with their own wrapping key, which isn't
 * marked as trusted. This function therefore has the same restrictions and errors as calling
 * key_wrap() with such a key.
 */
MUST_CHECK int key_extract(
    struct connection *connection, uint64_t handle, struct secret *material, struct error *err);
/*
 * Works like key_get(), and also appends the SubjectPublicKeyInfo to 'spki'. 'handle' can refer to
 * the public or the private key.
 */
MUST_CHECK int key_get_public(struct connection *connection, uint64_t handle, struct key_view *view,
    struct bytes *spki, struct error *err);

#endif
