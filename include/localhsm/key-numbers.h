/* Keys that come and go in clear, as their numbers: what PKCS #11 and Java have of a key. */
#ifndef LOCALHSM_KEY_NUMBERS_H
#define LOCALHSM_KEY_NUMBERS_H

#include "base/attributes.h"
#include "localhsm/key.h"

#include <stddef.h>

/* Big endian and borrowed; of length 0 it was not given. */
struct key_number {
	const void *data;
	size_t len;
};

struct key_numbers {
	struct key_number encoded; /* PKCS #8 or SubjectPublicKeyInfo, in place of all the rest */
	struct key_number value;   /* the bytes of a secret key; the secret number of an EC key */
	enum key_curve curve;
	struct key_number ec_point; /* X9.62's, in a DER OCTET STRING or bare */
	struct key_number modulus, public_exponent, private_exponent;
	struct key_number primes[2]; /* of an RSA key; they are found where they are not given */
};

/* The point alone: applications, and HSMs of different age, give it with and without the DER OCTET
 * STRING around it. */
struct key_number key_bare_point(enum key_curve curve, struct key_number point);

/*
 * Ed25519 keys come in only encoded, and ML-DSA keys not at all: ERR_KEY_TYPE_MISMATCH.
 * ERR_KEY_NUMBERS for numbers that are no key; otherwise as key_import_pem.
 */
MUST_CHECK int key_create(struct connection *connection, const struct key_template *template,
    enum key_type type, enum key_class class, const struct key_numbers *numbers,
    struct key_view *key, struct error *err);

/*
 * The bytes of a secret key, or the PKCS #8 of a private one. The service's clients wrap it under a
 * key of their own: the rules and errors are those of key_wrap with a key that is not trusted.
 */
MUST_CHECK int key_extract(
    struct connection *connection, uint64_t handle, struct secret *material, struct error *err);
/* As key_get. Appends the SubjectPublicKeyInfo of either half of a pair to spki. */
MUST_CHECK int key_get_public(struct connection *connection, uint64_t handle, struct key_view *view,
    struct bytes *spki, struct error *err);

#endif
