/*
 * This header declares the PKCS #11 2.40 API. A program that defines CK_PTR first, as the standard
 * requires, gets all the definitions in pkcs11t.h. Any other program gets only p11-kit's header,
 * because such a program may supply the missing definitions itself.
 */
#ifdef CK_PTR
#include "pkcs11t.h"
#else
#include "p11-kit/pkcs11.h"
#endif
