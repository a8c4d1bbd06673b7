/* What a caller of KMS needs beside api.h: the limits of key stores, and its part of an import. */
#ifndef LOCALHSM_API_KMS_H
#define LOCALHSM_API_KMS_H

#include "base/attributes.h"

struct bytes;
struct error;
struct secret;

#define KMS_USER "kmsuser"   /* the crypto user that a key store logs in as */
#define KMS_STORES_MAX 10    /* key stores in a region */
#define KMS_STORE_HSMS_MIN 2 /* in the cluster of a new key store */

/* A WrappingAlgorithm that takes the material of a key of this KeySpec. */
const char *api_kms_wrapping(const char *spec);
/*
 * Wraps material by that algorithm for the PublicKey of GetParametersForImport, and appends the
 * EncryptedKeyMaterial of ImportKeyMaterial. Both are base64. ERR_WRAP_TOO_LARGE.
 */
MUST_CHECK int api_kms_wrap(const char *spec, const char *public_key, const struct secret *material,
    struct bytes *encrypted, struct error *err);

#endif
