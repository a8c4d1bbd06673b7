/* Checks that an application compiles if it uses our headers as the PKCS #11 standard describes. */
#include <cryptoki.h>

#include <cloudhsm_pkcs11_vendor_defs.h>
#include <stddef.h>

/*
 * Redeclare each function from pkcs11f.h, so that the compiler reports any mismatch with pkcs11.h.
 */
#define CK_NEED_ARG_LIST
#define CK_PKCS11_FUNCTION_INFO(name) extern CK_DECLARE_FUNCTION(CK_RV, name)
#include <pkcs11f.h>
#undef CK_PKCS11_FUNCTION_INFO
#undef CK_NEED_ARG_LIST

struct table {
	CK_VERSION version;
#define CK_PKCS11_FUNCTION_INFO(name) CK_##name name;
#include <pkcs11f.h>
#undef CK_PKCS11_FUNCTION_INFO
};

static_assert(sizeof(struct table) == sizeof(CK_FUNCTION_LIST), "a function is missing");
#define CK_PKCS11_FUNCTION_INFO(name)                                                              \
	static_assert(offsetof(struct table, name) == offsetof(CK_FUNCTION_LIST, name), #name);
#include <pkcs11f.h>

static_assert(CK_SP800_108_DKM_LENGTH == 2 && CK_SP800_108_BYTE_ARRAY == 3, "AWS's numbers");
static_assert(offsetof(CK_RSA_AES_KEY_WRAP_PARAMS, pOAEPParams) == sizeof(CK_ULONG), "its layout");
