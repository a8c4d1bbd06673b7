/* This header declares how to detect the language binding, so that advice can fit it. */
#ifndef LOCALHSM_LIBRARIES_PKCS11_BINDING_H
#define LOCALHSM_LIBRARIES_PKCS11_BINDING_H

enum binding { BINDING_OTHER, BINDING_SUNPKCS11, BINDING_PYKCS11 };

/* Returns the binding that this process has loaded. */
enum binding binding_find(void);
/*
 * Returns true if an exported function's return address is in SunPKCS11. binding_find() can't
 * answer that, because a JVM can load other bindings too.
 */
bool binding_caller_is_sunpkcs11(const void *return_address);

#endif
