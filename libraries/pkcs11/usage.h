/*
 * Warns about keys that can't be used because their usage attributes, such as CKA_SIGN, were left
 * at the default value of false. Some language bindings check these attributes themselves and never
 * attempt the operation. Without a warning, the log would contain nothing that explains the
 * failure.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_USAGE_H
#define LOCALHSM_LIBRARIES_PKCS11_USAGE_H

#include "libraries/pkcs11/cryptoki.h"

struct key_view;
struct template;

/*
 * Logs a warning if a new key's usage attributes, such as CKA_SIGN, don't permit any operation.
 * Call this function after creating the key from 'template'.
 */
void usage_check_new_key(const struct key_view *key, const struct template *template);
/*
 * Logs a warning if 'type' is a usage attribute, such as CKA_SIGN, and the key doesn't permit any
 * operation. Call this function for every attribute that the application reads.
 */
void usage_check_read(const struct key_view *key, CK_ATTRIBUTE_TYPE type);

#endif
