/*
 * This header defines the types and constants of PKCS #11 2.40. It includes p11-kit's header, and
 * adds the missing definitions that CloudHSM's mechanisms and objects need.
 */
#ifndef LOCALHSM_PKCS11T_H
#define LOCALHSM_PKCS11T_H

#include "p11-kit/pkcs11.h"

/* p11-kit's header defines these macros, which could clash with an application's identifiers. */
#undef aad_len
#undef aad_ptr
#undef counter_bits
#undef data_params
#undef hash_alg
#undef iv_bits
#undef iv_len
#undef iv_ptr
#undef public_data
#undef public_data_len
#undef s_len
#undef shared_data
#undef shared_data_len
#undef source_data
#undef source_data_len
#undef string_data
#undef string_data_len
#undef tag_bits

/*
 * Newer versions of p11-kit define some of the following types. Defining the names as macros avoids
 * a conflicting typedef.
 */

typedef struct localhsm_rsa_aes_key_wrap_params {
	CK_ULONG ulAESKeyBits;
	CK_RSA_PKCS_OAEP_PARAMS_PTR pOAEPParams;
} localhsm_rsa_aes_key_wrap_params, *localhsm_rsa_aes_key_wrap_params_ptr;

#define CK_RSA_AES_KEY_WRAP_PARAMS localhsm_rsa_aes_key_wrap_params
#define CK_RSA_AES_KEY_WRAP_PARAMS_PTR localhsm_rsa_aes_key_wrap_params_ptr
#define CK_AES_GCM_PARAMS CK_GCM_PARAMS
#define CK_AES_GCM_PARAMS_PTR CK_GCM_PARAMS_PTR
#define CK_CERTIFICATE_CATEGORY CK_ULONG
#define CK_EC_KDF_TYPE CK_ULONG
#define CK_MAC_GENERAL_PARAMS CK_ULONG
#define CK_MAC_GENERAL_PARAMS_PTR CK_ULONG_PTR
#define CK_RSA_PKCS_MGF_TYPE_PTR CK_ULONG_PTR
#define CK_RSA_PKCS_OAEP_SOURCE_TYPE_PTR CK_ULONG_PTR

#ifndef CK_CERTIFICATE_CATEGORY_UNSPECIFIED
#define CK_CERTIFICATE_CATEGORY_UNSPECIFIED 0UL
#define CK_CERTIFICATE_CATEGORY_TOKEN_USER 1UL
#define CK_CERTIFICATE_CATEGORY_AUTHORITY 2UL
#define CK_CERTIFICATE_CATEGORY_OTHER_ENTITY 3UL
#endif

/* Programs use these constants when they print the names of attributes, flags, and mechanisms. */
#ifndef CKA_SUBPRIME_BITS
#define CKA_SUBPRIME_BITS 0x134UL
#endif
#ifndef CKF_ERROR_STATE
#define CKF_ERROR_STATE 0x1000000UL
#endif
#ifndef CKF_EC_F_2M
#define CKF_EC_F_2M 0x200000UL
#endif
#ifndef CKF_EC_ECPARAMETERS
#define CKF_EC_ECPARAMETERS 0x400000UL
#endif
#ifndef CKK_CAST5
#define CKK_CAST5 0x18UL
#endif
#ifndef CKM_KEA_DERIVE
#define CKM_KEA_DERIVE 0x1012UL
#endif

#endif
