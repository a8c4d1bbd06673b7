/* What a caller of KMS needs beside api.h: the limits of key stores, and its part of an import. */
#ifndef LOCALHSM_API_KMS_H
#define LOCALHSM_API_KMS_H

#include "base/attributes.h"
#include "localhsm/key.h"

struct bytes;
struct error;
struct estate;
struct secret;

#define KMS_USER "kmsuser"   /* the crypto user that a key store logs in as */
#define KMS_STORES_MAX 10    /* key stores in a region */
#define KMS_STORE_HSMS_MIN 2 /* in the cluster of a new key store */

/* One kind of KMS key into which some material can be imported. */
struct kms_import {
	const char *spec, *usage; /* KeySpec and KeyUsage */
	uint64_t attributes; /* bit 1 << ATTR_x for each use in an HSM that the usage replaces */
	enum hash_function mac_hash; /* of an HMAC key */
	unsigned next;
};
/* Steps through all kinds that take the material. import begins as zeros. False after the last. */
bool api_kms_next_import(const struct key_spec *material, struct kms_import *import);

/* Whether KMS could give a key this id. */
bool api_kms_is_key_id(const char *text);
/* In a bundle: the region of the key with this id, or of its primary key. NULL: there is none. */
MUST_CHECK int api_kms_home_region(
    struct estate *estate, const char *id, const char **region, struct error *err);
/*
 * In a bundle: CreateKey gives its key this id, until the next call. NULL: a random one again.
 * No key of any region may have the id.
 */
MUST_CHECK int api_kms_declare_key_id(struct estate *estate, const char *id, struct error *err);

/* A WrappingAlgorithm that takes the material of a key of this KeySpec. */
const char *api_kms_wrapping(const char *spec);
/*
 * Wraps material by that algorithm for the PublicKey of GetParametersForImport, and appends the
 * EncryptedKeyMaterial of ImportKeyMaterial. Both are base64. ERR_WRAP_TOO_LARGE.
 */
MUST_CHECK int api_kms_wrap(const char *spec, const char *public_key, const struct secret *material,
    struct bytes *encrypted, struct error *err);

#endif
