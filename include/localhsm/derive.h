/* Declares functions that derive secret keys from other keys. */
#ifndef LOCALHSM_DERIVE_H
#define LOCALHSM_DERIVE_H

#include "base/attributes.h"
#include "localhsm/cipher.h"
#include "localhsm/key.h"

#include <stddef.h>
#include <stdint.h>

enum derive_mechanism {
	DERIVE_ECDH,    /* ECDH (SP 800-56A, 5.7.1.2), followed by the X9.63 KDF (SEC 1, 3.6.1). */
	DERIVE_COUNTER, /* KDF in counter mode (SP 800-108, 4.1). */
};

struct derive_parameters {
	enum derive_mechanism mechanism;

	/* The next five fields are used by DERIVE_ECDH. */
	/* The peer's public point in X9.62 format, optionally inside a DER OCTET STRING. */
	const void *point;
	size_t point_len;
	/*
	 * If false, no KDF is applied, and the key is taken from the last bytes of the shared
	 * secret.
	 */
	bool has_kdf;
	const void *shared_info;
	size_t shared_info_len;

	/*
	 * 'hash' is the KDF's hash function. 'prf' is the pseudorandom function for the
	 * counter-mode KDF, and must be CIPHER_HMAC or CIPHER_AES_CMAC.
	 */
	enum hash_function hash;
	enum cipher_mechanism prf;

	/*
	 * For the counter-mode KDF, the fixed input data that comes before and after the big-endian
	 * counter.
	 */
	const void *before, *after;
	size_t before_len, after_len;
	unsigned counter_bits; /* Width of the counter: 8, 16, 24, or 32 bits. */
};

/*
 * Derives a secret key of 'length_bytes' bytes from the key whose handle is 'base'. Returns
 * ERR_DERIVE if the parameters are invalid for the base key.
 */
MUST_CHECK int key_derive_secret(struct connection *connection,
    const struct derive_parameters *parameters, uint64_t base, enum key_type type,
    const struct key_template *template, uint64_t length_bytes, struct key_view *key,
    struct error *err);
/*
 * Derives key material and returns it in plaintext, without creating a key. Call this function only
 * if the client configuration allows ECDH without a KDF.
 */
MUST_CHECK int key_derive_material(struct connection *connection,
    const struct derive_parameters *parameters, uint64_t base, uint64_t length,
    struct secret *material, struct error *err);

#endif
