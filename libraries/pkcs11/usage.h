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

/* Call it after the application has created a key from the template. */
void usage_check_new_key(const struct key_view *key, const struct template *template);
/* Call it when the application reads any attribute of a key. */
void usage_check_read(const struct key_view *key, CK_ATTRIBUTE_TYPE type);

#endif
