/*
 * This header handles key material that the user supplies, such as a test vector in a file for
 * 'localhsm apply'. Use key_create() to import it.
 */
#ifndef LOCALHSM_KEY_MATERIAL_H
#define LOCALHSM_KEY_MATERIAL_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/secret.h"
#include "localhsm/key.h"

#include <stdbool.h>
#include <stdint.h>

struct key_material {
	struct secret secret; /* The bytes of a secret key, or a private key in PKCS #8 DER. */
	struct bytes spki;    /* The SubjectPublicKeyInfo of a key pair. Empty for a secret key. */
};

void key_material_done(struct key_material *material);

/*
 * Parses material->secret as a private key of the given type, in PEM or in PKCS #8 DER. Rewrites it
 * as canonical DER, derives the public key, and stores the size, exponent, and curve in *spec.
 * Error messages refer to the input by the given name. Returns ERR_PEM_INVALID or ERR_LAB if the
 * input is not a key that an HSM supports.
 */
MUST_CHECK int key_material_parse_private(const char *name, enum key_type type,
    struct key_material *material, struct key_spec *spec, struct error *err);

/*
 * Checks whether a token key has this material. A real HSM has no such operation, so the commands
 * and libraries that imitate AWS must not call this function.
 */
MUST_CHECK int key_has_material(struct connection *connection, uint64_t handle,
    const struct key_material *material, bool *is_same, struct error *err);

#endif
