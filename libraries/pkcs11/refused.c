/* This file defines the PKCS #11 functions that AWS's library exports but doesn't support. */
#include "libraries/pkcs11/call.h"

#define REFUSE(name, code, advice, ...)                                                            \
	EXPORTED_CALL name(__VA_ARGS__)                                                            \
	{                                                                                          \
		void *before = crypto_context_enter();                                             \
                                                                                                   \
		call_lock(CALL_LOCAL);                                                             \
		return call_leave(                                                                 \
		    #name, before, refuse((code), "CloudHSM does not support " #name FIX advice)); \
	}

#define SEPARATELY "Perform the two operations with separate calls"
#define RECOVER "Use C_Sign and C_Verify"
#define STATE "Use a separate session for each operation"
#define PARALLEL "Remove the call, because no function runs in the background"

REFUSE(C_InitToken, CKR_FUNCTION_NOT_SUPPORTED,
    "Remove the call. Instead, an admin activates the cluster once with cloudhsm-cli cluster "
    "activate",
    CK_SLOT_ID a UNUSED, unsigned char *b UNUSED, CK_ULONG c UNUSED, unsigned char *d UNUSED)
REFUSE(C_InitPIN, CKR_FUNCTION_NOT_SUPPORTED, "Create users with cloudhsm-cli user create",
    CK_SESSION_HANDLE a UNUSED, unsigned char *b UNUSED, CK_ULONG c UNUSED)
REFUSE(C_SetPIN, CKR_FUNCTION_NOT_SUPPORTED,
    "Change the password with cloudhsm-cli user change-password", CK_SESSION_HANDLE a UNUSED,
    unsigned char *b UNUSED, CK_ULONG c UNUSED, unsigned char *d UNUSED, CK_ULONG e UNUSED)
REFUSE(C_WaitForSlotEvent, CKR_FUNCTION_NOT_SUPPORTED,
    "Remove the call, because every slot always has a token", CK_FLAGS a UNUSED,
    CK_SLOT_ID *b UNUSED, void *c UNUSED)
REFUSE(C_GetOperationState, CKR_FUNCTION_NOT_SUPPORTED, STATE, CK_SESSION_HANDLE a UNUSED,
    unsigned char *b UNUSED, CK_ULONG *c UNUSED)
REFUSE(C_SetOperationState, CKR_FUNCTION_NOT_SUPPORTED, STATE, CK_SESSION_HANDLE a UNUSED,
    unsigned char *b UNUSED, CK_ULONG c UNUSED, CK_OBJECT_HANDLE d UNUSED,
    CK_OBJECT_HANDLE e UNUSED)
REFUSE(C_CopyObject, CKR_FUNCTION_NOT_SUPPORTED,
    "To copy a key, wrap it and then unwrap it with the new template", CK_SESSION_HANDLE a UNUSED,
    CK_OBJECT_HANDLE b UNUSED, CK_ATTRIBUTE *c UNUSED, CK_ULONG d UNUSED,
    CK_OBJECT_HANDLE *e UNUSED)
REFUSE(C_GetObjectSize, CKR_FUNCTION_NOT_SUPPORTED,
    "To get the size of a key, read a secret key's CKA_VALUE_LEN, an RSA key's CKA_MODULUS, or an "
    "EC key's CKA_EC_PARAMS",
    CK_SESSION_HANDLE a UNUSED, CK_OBJECT_HANDLE b UNUSED, CK_ULONG *c UNUSED)
REFUSE(C_DigestKey, CKR_FUNCTION_NOT_SUPPORTED, "To compare keys, read CKA_CHECK_VALUE",
    CK_SESSION_HANDLE a UNUSED, CK_OBJECT_HANDLE b UNUSED)
REFUSE(C_SignRecoverInit, CKR_FUNCTION_NOT_SUPPORTED, RECOVER, CK_SESSION_HANDLE a UNUSED,
    CK_MECHANISM *b UNUSED, CK_OBJECT_HANDLE c UNUSED)
REFUSE(C_SignRecover, CKR_FUNCTION_NOT_SUPPORTED, RECOVER, CK_SESSION_HANDLE a UNUSED,
    unsigned char *b UNUSED, CK_ULONG c UNUSED, unsigned char *d UNUSED, CK_ULONG *e UNUSED)
REFUSE(C_VerifyRecoverInit, CKR_FUNCTION_NOT_SUPPORTED, RECOVER, CK_SESSION_HANDLE a UNUSED,
    CK_MECHANISM *b UNUSED, CK_OBJECT_HANDLE c UNUSED)
REFUSE(C_VerifyRecover, CKR_FUNCTION_NOT_SUPPORTED, RECOVER, CK_SESSION_HANDLE a UNUSED,
    unsigned char *b UNUSED, CK_ULONG c UNUSED, unsigned char *d UNUSED, CK_ULONG *e UNUSED)
REFUSE(C_DigestEncryptUpdate, CKR_FUNCTION_NOT_SUPPORTED, SEPARATELY, CK_SESSION_HANDLE a UNUSED,
    unsigned char *b UNUSED, CK_ULONG c UNUSED, unsigned char *d UNUSED, CK_ULONG *e UNUSED)
REFUSE(C_DecryptDigestUpdate, CKR_FUNCTION_NOT_SUPPORTED, SEPARATELY, CK_SESSION_HANDLE a UNUSED,
    unsigned char *b UNUSED, CK_ULONG c UNUSED, unsigned char *d UNUSED, CK_ULONG *e UNUSED)
REFUSE(C_SignEncryptUpdate, CKR_FUNCTION_NOT_SUPPORTED, SEPARATELY, CK_SESSION_HANDLE a UNUSED,
    unsigned char *b UNUSED, CK_ULONG c UNUSED, unsigned char *d UNUSED, CK_ULONG *e UNUSED)
REFUSE(C_DecryptVerifyUpdate, CKR_FUNCTION_NOT_SUPPORTED, SEPARATELY, CK_SESSION_HANDLE a UNUSED,
    unsigned char *b UNUSED, CK_ULONG c UNUSED, unsigned char *d UNUSED, CK_ULONG *e UNUSED)
REFUSE(C_SeedRandom, CKR_FUNCTION_NOT_SUPPORTED,
    "Remove the call, because C_GenerateRandom doesn't need a seed", CK_SESSION_HANDLE a UNUSED,
    unsigned char *b UNUSED, CK_ULONG c UNUSED)
REFUSE(C_GetFunctionStatus, CKR_FUNCTION_NOT_PARALLEL, PARALLEL, CK_SESSION_HANDLE a UNUSED)
REFUSE(C_CancelFunction, CKR_FUNCTION_NOT_PARALLEL, PARALLEL, CK_SESSION_HANDLE a UNUSED)
