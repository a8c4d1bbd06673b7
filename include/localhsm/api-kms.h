/*
 * Declares limits for KMS custom key stores, and helper functions for code that calls the KMS API.
 * The helpers include the client-side steps of importing key material.
 */
#ifndef LOCALHSM_API_KMS_H
#define LOCALHSM_API_KMS_H

#include "base/attributes.h"
#include "localhsm/key.h"

struct bytes;
struct error;
struct estate;
struct secret;

#define KMS_USER "kmsuser"   /* The HSM crypto user that a custom key store logs in as. */
#define KMS_STORES_MAX 10    /* Maximum number of custom key stores in a Region. */
#define KMS_STORE_HSMS_MIN 2 /* Minimum number of HSMs for a new custom key store. */
/* A custom key store's name has up to 256 characters, each of up to 4 bytes in UTF-8. */
#define KMS_STORE_NAME_SIZE (4 * 256 + 1)

/* Describes a type of KMS key that is compatible with the key material being imported. */
struct kms_import {
	const char *spec, *usage; /* The KMS key's KeySpec and KeyUsage values. */
	/*
	 * The HSM key attributes, such as 'sign' or 'decrypt', that correspond to the KeyUsage
	 * value. Bit n represents the enum key_attribute value n.
	 */
	uint64_t attributes;
	enum hash_function mac_hash; /* Hash function, if the key is an HMAC key. */
	unsigned next;
};
/*
 * Iterates over the types of KMS key into which 'material' can be imported. Each call stores the
 * next type in *import, which must be zeroed before the first call. Returns false when there are no
 * more types.
 */
bool api_kms_next_import(const struct key_spec *material, struct kms_import *import);

/* Returns true if 'text' has the format of a key ID that KMS generates. */
bool api_kms_is_key_id(const char *text);
/*
 * Sets *region to the Region of the KMS key with this ID, or to NULL if there is no such key. For a
 * multi-Region key, the result is the Region of the primary key. The caller must first start a
 * transaction with estate_bundle_begin().
 */
MUST_CHECK int api_kms_home_region(
    struct estate *estate, const char *id, const char **region, struct error *err);
/*
 * Makes CreateKey use 'id' instead of a random key ID. Pass NULL to return to random IDs. The ID
 * must not be in use in any Region. Start a transaction with estate_bundle_begin() first, so that
 * no other process can claim the ID.
 */
MUST_CHECK int api_kms_declare_key_id(struct estate *estate, const char *id, struct error *err);

/* Returns the KMS WrappingAlgorithm to use when importing key material with the given KeySpec. */
const char *api_kms_wrapping(const char *spec);
/*
 * Wraps key material for ImportKeyMaterial, using the algorithm that api_kms_wrapping() returns.
 * 'public_key' is the base64 PublicKey from GetParametersForImport. Appends the base64
 * EncryptedKeyMaterial to 'encrypted'. Returns ERR_WRAP_TOO_LARGE if the material is too long for
 * the public key.
 */
MUST_CHECK int api_kms_wrap(const char *spec, const char *public_key, const struct secret *material,
    struct bytes *encrypted, struct error *err);

#endif
