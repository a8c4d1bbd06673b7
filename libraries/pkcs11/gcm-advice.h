/*
 * This header declares the advice about AES-GCM. On CloudHSM the HSM generates the IV, and each
 * language binding has its own way to return it, or none at all.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_GCM_ADVICE_H
#define LOCALHSM_LIBRARIES_PKCS11_GCM_ADVICE_H

#include "libraries/pkcs11/result.h"

bool gcm_iv_is_zero(const unsigned char *iv);
/* Explains a decryption or unwrap operation that failed with 'err' because its IV was all zeros. */
struct result gcm_refuse_zero_iv(const struct error *err);
/* Explains how to encrypt with CKM_AES_GCM, in terms of the binding that this process has loaded.
 */
const char *gcm_encryption_advice(void);
/* Call this function when an encryption starts. It warns if the binding will discard the IV. */
void gcm_check_binding(void);

#endif
