/*
 * Declares functions for key material that the user supplies, such as a test vector in the input to
 * 'localhsm apply'. To import the material into an HSM, use key_create().
 */
#ifndef LOCALHSM_KEY_MATERIAL_H
#define LOCALHSM_KEY_MATERIAL_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/secret.h"
#include "localhsm/key.h"

#include <stdint.h>

struct key_material {
	struct secret secret; /* The bytes of a secret key, or a private key in PKCS #8 DER. */
	struct bytes spki;    /* The SubjectPublicKeyInfo of a key pair. Empty for a secret key. */
};

void key_material_done(struct key_material *material);

/*
 * Parses material->secret as a private key of the given type, in PEM or PKCS #8 DER format. On
 * success, converts the key to canonical DER and derives its public key. The key's size, exponent,
 * and curve are stored in *spec.
 *
 * Returns ERR_PEM_INVALID or ERR_LAB if the input isn't a key that HSMs support. 'name' identifies
 * the input in error messages.
 */
MUST_CHECK int key_material_parse_private(const char *name, enum key_type type,
    struct key_material *material, struct key_spec *spec, struct error *err);

/*
 * Checks whether a key in the HSM has the given key material. A real HSM can't do this, so the
 * commands and libraries that imitate AWS must not call this function.
 */
MUST_CHECK int key_has_material(struct connection *connection, uint64_t handle,
    const struct key_material *material, bool *is_same, struct error *err);

#endif
