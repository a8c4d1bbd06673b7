/* Parameters of mechanisms, as applications give them. */
#include "libraries/pkcs11/mechanism.h"

#include <string.h>

#define GCM_TAG_MIN 64 /* bits */
#define GCM_TAG_MAX 128
#define CTR_BITS_MAX 128
/* OAEP alone: a label that nobody gives. */
#define NO_LABEL 0

/* Copies the parameter, which may lie anywhere, if it has the size of the structure. */
static CK_RV copy(const CK_MECHANISM *given, void *parameter, size_t size)
{
	if (!given->pParameter || given->ulParameterLen != size)
		return CKR_MECHANISM_PARAM_INVALID;
	memcpy(parameter, given->pParameter, size);
	return CKR_OK;
}

static const struct {
	CK_MECHANISM_TYPE hash;
	CK_RSA_PKCS_MGF_TYPE mgf;
	enum hash_function function;
} hashes[] = {
    {CKM_SHA_1, CKG_MGF1_SHA1, HASH_SHA1},
    {CKM_SHA224, CKG_MGF1_SHA224, HASH_SHA224},
    {CKM_SHA256, CKG_MGF1_SHA256, HASH_SHA256},
    {CKM_SHA384, CKG_MGF1_SHA384, HASH_SHA384},
    {CKM_SHA512, CKG_MGF1_SHA512, HASH_SHA512},
};

/* MGF1 uses the hash of the rest. */
static CK_RV read_hash(
    CK_MECHANISM_TYPE hash, CK_RSA_PKCS_MGF_TYPE mgf, enum hash_function *function)
{
	for (size_t i = 0; i < ARRAY_LENGTH(hashes); i++) {
		if (hashes[i].hash == hash && hashes[i].mgf == mgf) {
			*function = hashes[i].function;
			return CKR_OK;
		}
	}
	return CKR_MECHANISM_PARAM_INVALID;
}

static CK_RV read_pss(const struct mechanism *mechanism, const CK_MECHANISM *given,
    struct sign_parameters *parameters)
{
	CK_RSA_PKCS_PSS_PARAMS pss = {0};
	CK_RV code = copy(given, &pss, sizeof(pss));

	if (code == CKR_OK)
		code = read_hash(pss.hashAlg, pss.mgf, &parameters->hash);
	if (code == CKR_OK && mechanism->hashes && parameters->hash != mechanism->hash)
		code = CKR_MECHANISM_PARAM_INVALID;
	parameters->mgf = parameters->hash;
	parameters->salt_length = pss.sLen;
	return code;
}

/* PKCS #11 3.0's; with phFlag it is Ed25519ph. */
struct eddsa_parameters {
	CK_BBOOL ph_flag;
	CK_ULONG context_len;
	unsigned char *context;
};

static CK_RV read_eddsa(const CK_MECHANISM *given, struct sign_parameters *parameters)
{
	struct eddsa_parameters eddsa = {0};
	CK_RV code = given->ulParameterLen == 0 ? CKR_OK : copy(given, &eddsa, sizeof(eddsa));

	if (code == CKR_OK && eddsa.context_len > 0)
		code = CKR_MECHANISM_PARAM_INVALID;
	if (eddsa.ph_flag != CK_FALSE)
		parameters->mechanism = SIGN_ED25519PH;
	return code;
}

static enum sign_data data_type(const struct mechanism *mechanism)
{
	if (mechanism->hashes)
		return SIGN_DATA_HASH;
	if (mechanism->type == CKM_CLOUDHSM_EXT_MU_ML_DSA)
		return SIGN_DATA_EXTERNAL_MU;
	return mechanism->signs == SIGN_ED25519 || mechanism->signs == SIGN_ML_DSA ? SIGN_DATA_RAW
										   : SIGN_DATA_ANY;
}

CK_RV parameter_sign(const struct mechanism *mechanism, const CK_MECHANISM *given,
    struct sign_parameters *parameters)
{
	/* Wholly empty first: they are compared byte by byte. */
	memset(parameters, 0, sizeof(*parameters));
	parameters->mechanism = mechanism->signs;
	parameters->data_type = data_type(mechanism);
	parameters->hash = parameters->mgf = mechanism->hash;
	if (mechanism->signs == SIGN_RSA_PKCS_PSS)
		return read_pss(mechanism, given, parameters);
	return mechanism->signs == SIGN_ED25519 ? read_eddsa(given, parameters) : CKR_OK;
}

/* Ciphers */

static CK_RV read_ctr(const CK_MECHANISM *given, struct cipher_parameters *parameters)
{
	CK_AES_CTR_PARAMS ctr = {0};
	CK_RV code = copy(given, &ctr, sizeof(ctr));

	if (code != CKR_OK || ctr.ulCounterBits == 0 || ctr.ulCounterBits > CTR_BITS_MAX)
		return CKR_MECHANISM_PARAM_INVALID;
	parameters->counter_bits = (unsigned)ctr.ulCounterBits;
	memcpy(parameters->iv, ctr.cb, sizeof(ctr.cb));
	return CKR_OK;
}

static bool is_zero(const unsigned char *data, size_t len)
{
	for (size_t i = 0; i < len; i++) {
		if (data[i] != 0)
			return false;
	}
	return true;
}

/*
 * CKM_AES_GCM has the IV at pIv: the application's, to decrypt, or zeros that the HSM's is written
 * over. Its own mechanism has it in the data. Wrong zeros are told by the call that has the data.
 */
static CK_RV read_gcm(const struct mechanism *mechanism, const CK_MECHANISM *given, bool encrypts,
    CK_GCM_PARAMS *gcm, CK_RV *refusal)
{
	bool has_iv = mechanism->type == CKM_AES_GCM;
	CK_RV code = copy(given, gcm, sizeof(*gcm));

	*refusal = CKR_OK;
	if (code != CKR_OK || (gcm->ulAADLen > 0 && !gcm->pAAD) || gcm->ulTagBits < GCM_TAG_MIN ||
	    gcm->ulTagBits > GCM_TAG_MAX || gcm->ulTagBits % 8 != 0)
		return CKR_MECHANISM_PARAM_INVALID;
	if (!has_iv)
		return gcm->ulIvLen == 0 ? CKR_OK : CKR_MECHANISM_PARAM_INVALID;
	if (!gcm->pIv || gcm->ulIvLen != WRAP_IV_LEN)
		return CKR_MECHANISM_PARAM_INVALID;
	if (encrypts && (gcm->ulIvBits != 0 || !is_zero(gcm->pIv, WRAP_IV_LEN)))
		*refusal = CKR_MECHANISM_PARAM_INVALID;
	return CKR_OK;
}

static CK_RV read_gcm_cipher(const struct mechanism *mechanism, const CK_MECHANISM *given,
    bool encrypts, struct cipher_request *request)
{
	CK_GCM_PARAMS gcm;
	CK_RV code = read_gcm(mechanism, given, encrypts, &gcm, &request->refusal);

	if (code != CKR_OK)
		return code;
	request->parameters.tag_bits = (unsigned)gcm.ulTagBits;
	request->parameters.aad = gcm.pAAD;
	request->parameters.aad_len = gcm.ulAADLen;
	if (mechanism->type != CKM_AES_GCM)
		return CKR_OK;
	if (encrypts)
		request->iv = gcm.pIv;
	else
		memcpy(request->parameters.iv, gcm.pIv, WRAP_IV_LEN);
	return CKR_OK;
}

static CK_RV check_oaep(const CK_RSA_PKCS_OAEP_PARAMS *oaep, enum hash_function *hash)
{
	if (oaep->ulSourceDataLen != NO_LABEL)
		return CKR_MECHANISM_PARAM_INVALID;
	return read_hash(oaep->hashAlg, oaep->mgf, hash);
}

static CK_RV read_oaep(const CK_MECHANISM *given, enum hash_function *hash, enum hash_function *mgf)
{
	CK_RSA_PKCS_OAEP_PARAMS oaep = {0};
	CK_RV code = copy(given, &oaep, sizeof(oaep));

	if (code == CKR_OK)
		code = check_oaep(&oaep, hash);
	*mgf = *hash;
	return code;
}

CK_RV parameter_cipher(const struct mechanism *mechanism, const CK_MECHANISM *given, bool encrypts,
    struct cipher_request *request)
{
	struct cipher_parameters *parameters = &request->parameters;

	*request = (struct cipher_request){.parameters = {.hash = mechanism->hash}};
	switch ((int)mechanism->cipher) {
	case CIPHER_AES_CBC:
	case CIPHER_AES_CBC_PAD:
		return copy(given, parameters->iv, 16);
	case CIPHER_DES3_CBC:
	case CIPHER_DES3_CBC_PAD:
		return copy(given, parameters->iv, 8);
	case CIPHER_AES_CTR:
		return read_ctr(given, parameters);
	case CIPHER_AES_GCM:
	case CIPHER_CLOUDHSM_AES_GCM:
		return read_gcm_cipher(mechanism, given, encrypts, request);
	case CIPHER_RSA_OAEP:
		return read_oaep(given, &parameters->hash, &parameters->mgf);
	default:
		return CKR_OK;
	}
}

/* Wrapping */

static CK_RV read_rsa_aes(const CK_MECHANISM *given, struct wrap_parameters *parameters)
{
	struct {
		CK_ULONG aes_bits;
		CK_RSA_PKCS_OAEP_PARAMS *oaep;
	} wrap = {0};
	CK_RV code = copy(given, &wrap, sizeof(wrap));

	if (code == CKR_OK &&
	    (!wrap.oaep || (wrap.aes_bits != 128 && wrap.aes_bits != 192 && wrap.aes_bits != 256)))
		code = CKR_MECHANISM_PARAM_INVALID;
	if (code == CKR_OK)
		code = check_oaep(wrap.oaep, &parameters->hash);
	parameters->mgf = parameters->hash;
	parameters->aes_bits = (unsigned)wrap.aes_bits;
	return code;
}

static CK_RV read_gcm_wrap(const struct mechanism *mechanism, const CK_MECHANISM *given, bool wraps,
    struct wrap_parameters *parameters, unsigned char **iv)
{
	CK_RV refusal = CKR_OK;
	CK_GCM_PARAMS gcm;
	CK_RV code = read_gcm(mechanism, given, wraps, &gcm, &refusal);

	if (code != CKR_OK || refusal != CKR_OK)
		return code != CKR_OK ? code : refusal;
	parameters->tag_bits = (unsigned)gcm.ulTagBits;
	parameters->aad = gcm.pAAD;
	parameters->aad_len = gcm.ulAADLen;
	parameters->iv = wraps ? NULL : gcm.pIv;
	*iv = wraps && mechanism->type == CKM_AES_GCM ? gcm.pIv : NULL;
	return CKR_OK;
}

CK_RV parameter_wrap(const struct mechanism *mechanism, const CK_MECHANISM *given, bool wraps,
    struct wrap_parameters *parameters, unsigned char **iv)
{
	*iv = NULL;
	*parameters = (struct wrap_parameters){.mechanism = mechanism->wraps};
	switch ((int)mechanism->wraps) {
	case WRAP_AES_GCM:
	case WRAP_CLOUDHSM_AES_GCM:
		return read_gcm_wrap(mechanism, given, wraps, parameters, iv);
	case WRAP_RSA_OAEP:
		return read_oaep(given, &parameters->hash, &parameters->mgf);
	case WRAP_RSA_AES:
		return read_rsa_aes(given, parameters);
	default:
		return CKR_OK;
	}
}
