/*
 * This header defines the platform-specific macros that PKCS #11 2.40 requires, and then includes
 * the standard's declarations.
 */
#ifndef LOCALHSM_CRYPTOKI_H
#define LOCALHSM_CRYPTOKI_H

#ifndef CK_PTR
#define CK_PTR *
#endif
#ifndef CK_DECLARE_FUNCTION
#define CK_DECLARE_FUNCTION(type, name) type name
#endif
#ifndef CK_DECLARE_FUNCTION_POINTER
#define CK_DECLARE_FUNCTION_POINTER(type, name) type(*name)
#endif
#ifndef CK_CALLBACK_FUNCTION
#define CK_CALLBACK_FUNCTION(type, name) type(*name)
#endif

#include "pkcs11t.h"

#endif
