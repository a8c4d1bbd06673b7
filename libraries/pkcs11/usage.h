/*
 * Warns about keys that can't be used because their usage attributes, such as CKA_SIGN, kept their
 * default value of false. Some language bindings read these attributes and then fail without
 * calling the library again, so no error explains the failure.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_USAGE_H
#define LOCALHSM_LIBRARIES_PKCS11_USAGE_H

#include "libraries/pkcs11/cryptoki.h"

struct key_view;
struct template;

/* Warns if a new key can't be used. Call this function after creating a key from the template. */
void usage_check_new_key(const struct key_view *key, const struct template *template);
/*
 * Warns if the application reads a usage attribute of a key that can't be used. Call this function
 * for every attribute that the application reads.
 */
void usage_check_read(const struct key_view *key, CK_ATTRIBUTE_TYPE type);

#endif
