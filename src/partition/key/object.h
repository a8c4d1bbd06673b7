/*
 * A key inside an HSM: what is printed of it, and its material. Serialised as a whole into a sealed
 * key version.
 */
#ifndef LOCALHSM_PARTITION_KEY_OBJECT_H
#define LOCALHSM_PARTITION_KEY_OBJECT_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "base/secret.h"
#include "localhsm/key.h"

struct error;

enum key_origin { KEY_GENERATED, KEY_UNWRAPPED, KEY_IMPORTED };

struct key_object {
	struct key_view view; /* coverage fields are the client's to fill */
	unsigned char lineage[16];
	struct secret material;       /* empty for public keys */
	struct bytes public_material; /* SubjectPublicKeyInfo of asymmetric keys, both halves */
	struct bytes wrap_template, unwrap_template; /* see conditions.h */
	/* While the key is being made; not stored. */
	bool wants_unique_id, is_imported, is_derived;
	bool is_from_hsm1; /* True if the key was loaded from an hsm1.medium HSM. Not stored. */
};

void key_object_init(struct key_object *key);
void key_object_done(struct key_object *key); /* wipes */
MUST_CHECK int key_object_copy(
    struct key_object *to, const struct key_object *from, struct error *err);

/*
 * Gives the object its material (moved out of the arguments; either may be NULL) and derives check
 * value, lengths, modulus, point.
 */
MUST_CHECK int key_object_set_material(struct key_object *key, struct secret *material,
    struct bytes *public_material, struct error *err);
/* Generates the material of a new key pair, and derives the attributes of both halves. */
MUST_CHECK int key_object_generate_pair(const struct key_spec *spec, struct key_object *public_key,
    struct key_object *private_key, struct error *err);

MUST_CHECK int key_object_write(
    const struct key_object *key, struct secret *plain, struct error *err);
/* ERR_ESTATE_ALTERED when the bytes are none of ours. */
MUST_CHECK int key_object_read(
    const struct secret *plain, struct key_object *key, struct error *err);

bool key_object_is_shared_with(const struct key_object *key, const char *username);
MUST_CHECK int key_object_add_sharee(
    struct key_object *key, const char *username, struct error *err);
void key_object_remove_sharee(struct key_object *key, const char *username);

/* Compares everything but the order of the sharees, which differs after a share was repaired. */
MUST_CHECK int key_object_equal(
    const struct key_object *a, const struct key_object *b, bool *equal, struct error *err);

/*
 * Identifies key material across clusters: two keys have the same type and material if memcmp finds
 * their digests equal. Both halves of a pair have the same digest, so compare the class too. Never
 * show or store a digest: a short secret can be guessed from it.
 */
struct key_digest {
	unsigned char sha256[32]; /* of the secret, or of the public key */
	unsigned char type;       /* enum key_type */
};
MUST_CHECK int key_object_digest(
    const struct key_object *key, struct key_digest *digest, struct error *err);

#endif
