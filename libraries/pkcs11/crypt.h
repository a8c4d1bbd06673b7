/*
 * This header declares the functions that implement PKCS #11 encryption and decryption. In each
 * function, 'purpose' is either KEY_TO_ENCRYPT or KEY_TO_DECRYPT.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_CRYPT_H
#define LOCALHSM_LIBRARIES_PKCS11_CRYPT_H

#include "libraries/pkcs11/module.h"

/* Implements C_EncryptInit, whose return address is 'caller', and C_DecryptInit. */
struct result crypt_init(struct session *session, enum key_purpose purpose,
    const CK_MECHANISM *given, CK_OBJECT_HANDLE key, const void *caller);
/*
 * Implements C_Encrypt and C_Decrypt. This function may release the library's mutex while it
 * processes the data.
 */
struct result crypt_single_part(struct session *session, enum key_purpose purpose, const void *data,
    size_t len, unsigned char *out, CK_ULONG *out_len);
/* Implements C_EncryptUpdate and C_DecryptUpdate. */
struct result crypt_update(struct session *session, enum key_purpose purpose, const void *data,
    size_t len, unsigned char *out, CK_ULONG *out_len);
/* Implements C_EncryptFinal and C_DecryptFinal. */
struct result crypt_final(
    struct session *session, enum key_purpose purpose, unsigned char *out, CK_ULONG *out_len);

#endif
