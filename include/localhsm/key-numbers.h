/*
 * This header imports and exports keys in plaintext, as the numeric components that PKCS #11 and
 * Java use.
 */
#ifndef LOCALHSM_KEY_NUMBERS_H
#define LOCALHSM_KEY_NUMBERS_H

#include "base/attributes.h"
#include "localhsm/key.h"

#include <stddef.h>

/* A borrowed big-endian integer. A length of 0 means that the value was omitted. */
struct key_number {
	const void *data;
	size_t len;
};

struct key_numbers {
	/* The key as PKCS #8 or SubjectPublicKeyInfo. If set, it replaces all other fields. */
	struct key_number encoded;
	/* The bytes of a secret key, or the private scalar of an EC key. */
	struct key_number value;
	enum key_curve curve;
	struct key_number ec_point; /* An X9.62 point, optionally inside a DER OCTET STRING. */
	struct key_number modulus, public_exponent, private_exponent;
	struct key_number primes[2]; /* The RSA primes. They are computed if they are omitted. */
};

/*
 * Returns an EC point without the enclosing DER OCTET STRING, if it has one. Applications and
 * different HSM generations use both forms.
 */
struct key_number key_bare_point(enum key_curve curve, struct key_number point);

/*
 * Imports a plaintext key. Ed25519 keys must be passed in 'encoded', and ML-DSA keys can't be
 * imported; both cases return ERR_KEY_TYPE_MISMATCH. Returns ERR_KEY_NUMBERS if the components
 * don't form a valid key. Otherwise, fails like key_import_pem().
 */
MUST_CHECK int key_create(struct connection *connection, const struct key_template *template,
    enum key_type type, enum key_class class, const struct key_numbers *numbers,
    struct key_view *key, struct error *err);

/*
 * Exports the bytes of a secret key, or a private key as PKCS #8. AWS's clients do this by wrapping
 * the key with their own wrapping key. Therefore, the rules and errors are those of key_wrap() with
 * an untrusted wrapping key.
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
