/*
 * The lock of the module. Every call of the application holds it; a child process begins with a
 * module that is closed.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_LOCK_H
#define LOCALHSM_LIBRARIES_PKCS11_LOCK_H

void lock_enter(void);
void lock_leave(void);

#endif
