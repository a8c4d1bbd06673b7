/* This header declares the functions that implement PKCS #11 signing, verification, and hashing. */
#ifndef LOCALHSM_LIBRARIES_PKCS11_SIGN_H
#define LOCALHSM_LIBRARIES_PKCS11_SIGN_H

#include "libraries/pkcs11/module.h"

/* Implements C_SignInit if 'purpose' is KEY_TO_SIGN, or C_VerifyInit if it is KEY_TO_VERIFY. */
struct result operation_sign_init(struct session *session, enum key_purpose purpose,
    const CK_MECHANISM *given, CK_OBJECT_HANDLE key);
/*
 * Implements C_Sign if 'is_single_part' is true, and C_SignFinal otherwise. The operation ends,
 * unless the application only queries the length or passes a buffer that is too small.
 */
struct result operation_sign(struct session *session, const void *data, size_t len,
    bool is_single_part, unsigned char *signature, CK_ULONG *signature_len);
/* Implements C_Verify if 'is_single_part' is true, and C_VerifyFinal otherwise. */
struct result operation_verify(struct session *session, const void *data, size_t len,
    bool is_single_part, const void *signature, size_t signature_len);

struct result operation_digest_init(struct session *session, const CK_MECHANISM *given);
/* Implements C_Digest if 'is_single_part' is true, and C_DigestFinal otherwise. */
struct result operation_digest(struct session *session, const void *data, size_t len,
    bool is_single_part, unsigned char *digest, CK_ULONG *digest_len);

/* Implements C_SignUpdate, C_VerifyUpdate, and C_DigestUpdate. */
struct result operation_update(struct operation *operation, const void *data, size_t len);

#endif
