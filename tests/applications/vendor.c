/* Checks that an application compiles if it includes only the CloudHSM vendor header. */
#include <cloudhsm_pkcs11_vendor_defs.h>

CK_MECHANISM counter_kdf(CK_SP800_108_KDF_PARAMS *parameters, CK_PRF_DATA_PARAM fields[4],
    CK_SP800_108_COUNTER_FORMAT *counter, CK_SP800_108_DKM_LENGTH_FORMAT *length);

CK_MECHANISM counter_kdf(CK_SP800_108_KDF_PARAMS *parameters, CK_PRF_DATA_PARAM fields[4],
    CK_SP800_108_COUNTER_FORMAT *counter, CK_SP800_108_DKM_LENGTH_FORMAT *length)
{
	static char label[] = "label", context[] = "context";

	counter->ulWidthInBits = 32;
	length->dkmLengthMethod = SP800_108_DKM_LENGTH_SUM_OF_KEYS;
	length->ulWidthInBits = 32;
	fields[0] = (CK_PRF_DATA_PARAM){SP800_108_COUNTER_FORMAT, counter, sizeof(*counter)};
	fields[1] = (CK_PRF_DATA_PARAM){SP800_108_PRF_LABEL, label, sizeof(label) - 1};
	fields[2] = (CK_PRF_DATA_PARAM){SP800_108_PRF_CONTEXT, context, sizeof(context) - 1};
	fields[3] = (CK_PRF_DATA_PARAM){SP800_108_DKM_FORMAT, length, sizeof(*length)};
	*parameters = (CK_SP800_108_KDF_PARAMS){CKM_SHA256_HMAC, 4, fields};
	return (CK_MECHANISM){CKM_SP800_108_COUNTER_KDF, parameters, sizeof(*parameters)};
}

CK_MECHANISM ed25519ph(CK_EDDSA_PARAMS *parameters);
CK_ATTRIBUTE ml_dsa_65(CK_CLOUDHSM_ML_DSA_PARAMETER_SET_TYPE *set);

CK_MECHANISM ed25519ph(CK_EDDSA_PARAMS *parameters)
{
	*parameters =
	    (CK_EDDSA_PARAMS){.phFlag = CK_TRUE, .ulContextDataLen = 0, .pContextData = 0};
	return (CK_MECHANISM){CKM_CLOUDHSM_EDDSA, parameters, sizeof(*parameters)};
}

CK_ATTRIBUTE ml_dsa_65(CK_CLOUDHSM_ML_DSA_PARAMETER_SET_TYPE *set)
{
	*set = CKP_CLOUDHSM_ML_DSA_65;
	return (CK_ATTRIBUTE){CKA_CLOUDHSM_PARAMETER_SET, set, sizeof(*set)};
}
