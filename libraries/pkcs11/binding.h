/* This header declares how to detect the language binding, so that advice can fit it. */
#ifndef LOCALHSM_LIBRARIES_PKCS11_BINDING_H
#define LOCALHSM_LIBRARIES_PKCS11_BINDING_H

enum binding { BINDING_OTHER, BINDING_SUNPKCS11, BINDING_PYKCS11 };

/* Returns the binding that this process has loaded. */
enum binding binding_find(void);

#endif
