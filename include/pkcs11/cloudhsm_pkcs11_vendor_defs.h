/*
 * This header defines CloudHSM's extensions to PKCS #11 2.40. It uses the same names as AWS's
 * header, so source code that was written for AWS's header also compiles with this one. It includes
 * pkcs11.h unless a standard PKCS #11 header has already been included.
 *
 * Some numeric values don't appear in any documentation or logs, so they may differ from AWS's
 * values. The comments below identify them. If your program uses such a value, recompile it with
 * AWS's header before you run it on AWS.
 */
#ifndef CLOUDHSM_PKCS11_VENDOR_DEFS_H
#define CLOUDHSM_PKCS11_VENDOR_DEFS_H

#ifndef CKM_VENDOR_DEFINED
#include "pkcs11.h"
#endif

/* Vendor-defined mechanisms. */

#define CKM_CLOUDHSM_SP800_108_COUNTER_KDF (CKM_VENDOR_DEFINED | 0x00000001UL)
#ifndef CKM_SP800_108_COUNTER_KDF
#define CKM_SP800_108_COUNTER_KDF CKM_CLOUDHSM_SP800_108_COUNTER_KDF
#endif
#define CKM_CLOUDHSM_ML_DSA_KEY_PAIR_GEN (CKM_VENDOR_DEFINED | 0x0000001cUL)
#define CKM_CLOUDHSM_ML_DSA (CKM_VENDOR_DEFINED | 0x0000001dUL)
#define CKM_CLOUDHSM_EXT_MU_ML_DSA (CKM_VENDOR_DEFINED | 0x0000001eUL)
#define CKM_CLOUDHSM_EDDSA (CKM_VENDOR_DEFINED | 0x00001057UL)
#define CKM_CLOUDHSM_AES_GCM (CKM_VENDOR_DEFINED | 0x00001087UL)
#define CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD (CKM_VENDOR_DEFINED | 0x00002109UL)
#define CKM_CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD (CKM_VENDOR_DEFINED | 0x0000210aUL)
#define CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD (CKM_VENDOR_DEFINED | 0x0000216fUL)
#define CKM_DES3_NIST_WRAP (CKM_VENDOR_DEFINED | 0x00008000UL)

/*
 * ANSI X9.63 key derivation functions for CKM_ECDH1_DERIVE. The numeric values are unconfirmed, and
 * may differ from those in AWS's header.
 */
#define CKD_CLOUDHSM_X963_SHA1_KDF (CKM_VENDOR_DEFINED | 0x00000002UL)
#define CKD_CLOUDHSM_X963_SHA224_KDF (CKM_VENDOR_DEFINED | 0x00000005UL)
#define CKD_CLOUDHSM_X963_SHA256_KDF (CKM_VENDOR_DEFINED | 0x00000006UL)
#define CKD_CLOUDHSM_X963_SHA384_KDF (CKM_VENDOR_DEFINED | 0x00000007UL)
#define CKD_CLOUDHSM_X963_SHA512_KDF (CKM_VENDOR_DEFINED | 0x00000008UL)

/*
 * The attribute that selects an ML-DSA parameter set, followed by its possible values. The numeric
 * value of CKA_CLOUDHSM_PARAMETER_SET is unconfirmed, and may differ from the value in AWS's
 * header.
 */
#define CKA_CLOUDHSM_PARAMETER_SET (CKM_VENDOR_DEFINED | 0x0000061dUL)
#define CKP_CLOUDHSM_ML_DSA_44 0x00000001UL
#define CKP_CLOUDHSM_ML_DSA_65 0x00000002UL
#define CKP_CLOUDHSM_ML_DSA_87 0x00000003UL
typedef CK_ULONG CK_CLOUDHSM_ML_DSA_PARAMETER_SET_TYPE;

/*
 * The parameter of CKM_CLOUDHSM_EDDSA, as in PKCS #11 3.0. Setting phFlag selects Ed25519ph. The
 * names are macros, because newer standard headers already have a typedef.
 */
typedef struct localhsm_eddsa_params {
	CK_BBOOL phFlag;
	CK_ULONG ulContextDataLen;
	CK_BYTE_PTR pContextData;
} localhsm_eddsa_params, *localhsm_eddsa_params_ptr;

#define CK_EDDSA_PARAMS localhsm_eddsa_params
#define CK_EDDSA_PARAMS_PTR localhsm_eddsa_params_ptr

/* Parameter types for the CKM_CLOUDHSM_SP800_108_COUNTER_KDF mechanism. */

typedef CK_ULONG CK_PRF_DATA_TYPE;
typedef CK_MECHANISM_TYPE CK_PRF_TYPE;

/*
 * Field types for a KDF input with the fixed layout. The input is always (counter || label || 0x00
 * || context || length), regardless of the order in which the application lists the fields.
 */
#define SP800_108_COUNTER_FORMAT 0x0004
#define SP800_108_PRF_LABEL 0x0005
#define SP800_108_PRF_CONTEXT 0x0006
#define SP800_108_DKM_FORMAT 0x0007
#define SP800_108_BYTE_ARRAY 0x0008

/*
 * Field types for a KDF input with a custom layout. The fields are concatenated in the order in
 * which the application lists them. PKCS #11 3.0 defines the same names with different values, so
 * any existing definitions are replaced.
 */
#undef CK_SP800_108_ITERATION_VARIABLE
#undef CK_SP800_108_DKM_LENGTH
#undef CK_SP800_108_BYTE_ARRAY
#define CK_SP800_108_ITERATION_VARIABLE 0x0001
#define CK_SP800_108_DKM_LENGTH 0x0002
#define CK_SP800_108_BYTE_ARRAY 0x0003

#define SP800_108_DKM_LENGTH_SUM_OF_KEYS 1
#define SP800_108_DKM_LENGTH_SUM_OF_SEGMENTS 2

typedef struct CK_SP800_108_COUNTER_FORMAT {
	CK_ULONG ulWidthInBits;
} CK_SP800_108_COUNTER_FORMAT;
typedef CK_SP800_108_COUNTER_FORMAT *CK_SP800_108_COUNTER_FORMAT_PTR;

typedef struct CK_SP800_108_DKM_LENGTH_FORMAT {
	CK_ULONG dkmLengthMethod;
	CK_ULONG ulWidthInBits;
} CK_SP800_108_DKM_LENGTH_FORMAT;
typedef CK_SP800_108_DKM_LENGTH_FORMAT *CK_SP800_108_DKM_LENGTH_FORMAT_PTR;

typedef struct CK_PRF_DATA_PARAM {
	CK_PRF_DATA_TYPE type;
	void *pValue;
	CK_ULONG ulValueLen;
} CK_PRF_DATA_PARAM;
typedef CK_PRF_DATA_PARAM *CK_PRF_DATA_PARAM_PTR;

typedef struct CK_SP800_108_KDF_PARAMS {
	CK_PRF_TYPE prftype;
	CK_ULONG ulNumberOfDataParams;
	CK_PRF_DATA_PARAM_PTR pDataParams;
} CK_SP800_108_KDF_PARAMS;

#endif
