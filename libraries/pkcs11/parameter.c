/* This file validates and parses the mechanism parameters that applications pass. */
#include "libraries/pkcs11/mechanism.h"

#include "libraries/pkcs11/gcm-advice.h"
#include "libraries/pkcs11/names.h"

#include <string.h>

#define GCM_TAG_MIN 64 /* Minimum length of a GCM tag, in bits. */
#define GCM_TAG_MAX 128
#define CTR_BITS_MAX 128
#define AES_BLOCK_LEN 16
#define DES3_BLOCK_LEN 8

#define refuse_parameter(...) refuse(CKR_MECHANISM_PARAM_INVALID, __VA_ARGS__)

struct result parameter_copy(
    const CK_MECHANISM *given, void *parameter, size_t size, const char *what)
{
	if (!given->pParameter || given->ulParameterLen != size)
		return refuse_parameter(
		    "The parameter for %s has %lu bytes, which is the wrong length" FIX
		    "Set pParameter to %s (%zu bytes)",
		    mechanism_name(given->mechanism).text,
		    given->pParameter ? given->ulParameterLen : 0, what, size);
	memcpy(parameter, given->pParameter, size);
	return RESULT_OK;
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

/* Looks up the hash function for OAEP or PSS. MGF1 must use the same hash function. */
static struct result read_hash(
    CK_MECHANISM_TYPE hash, CK_RSA_PKCS_MGF_TYPE mgf, enum hash_function *function)
{
	for (size_t i = 0; i < ARRAY_LENGTH(hashes); i++) {
		if (hashes[i].hash == hash && hashes[i].mgf == mgf) {
			*function = hashes[i].function;
			return RESULT_OK;
		}
	}
	return refuse_parameter("CloudHSM does not support hashAlg %s with mgf 0x%lx" FIX
				"Set hashAlg to a SHA-1 or SHA-2 mechanism, and set mgf to the "
				"CKG_MGF1 constant for the same hash function",
	    mechanism_name(hash).text, mgf);
}

static struct result read_pss(const struct mechanism *mechanism, const CK_MECHANISM *given,
    struct sign_parameters *parameters)
{
	CK_RSA_PKCS_PSS_PARAMS pss = {0};
	struct result result = parameter_copy(given, &pss, sizeof(pss), "a CK_RSA_PKCS_PSS_PARAMS");

	if (is_ok(result))
		result = read_hash(pss.hashAlg, pss.mgf, &parameters->hash);
	if (is_ok(result) && mechanism->hashes && parameters->hash != mechanism->hash)
		result = refuse_parameter("The mechanism is %s, but hashAlg is %s" FIX
					  "Set hashAlg to the mechanism's hash function",
		    mechanism_name(mechanism->type).text, mechanism_name(pss.hashAlg).text);
	parameters->mgf = parameters->hash;
	parameters->salt_length = pss.sLen;
	return result;
}

static struct result read_eddsa(const CK_MECHANISM *given, struct sign_parameters *parameters)
{
	CK_EDDSA_PARAMS eddsa = {0};
	struct result result =
	    given->ulParameterLen == 0
		? RESULT_OK
		: parameter_copy(given, &eddsa, sizeof(eddsa), "NULL or to a CK_EDDSA_PARAMS");

	if (is_ok(result) && eddsa.ulContextDataLen > 0)
		result = refuse_parameter("CloudHSM does not support a context for Ed25519" FIX
					  "Set ulContextDataLen to 0");
	if (eddsa.phFlag != CK_FALSE)
		parameters->mechanism = SIGN_ED25519PH;
	return result;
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

struct result parameter_sign(const struct mechanism *mechanism, const CK_MECHANISM *given,
    struct sign_parameters *parameters)
{
	/* Zero the whole structure, including its padding, because it is compared byte by byte. */
	memset(parameters, 0, sizeof(*parameters));
	parameters->mechanism = mechanism->signs;
	parameters->data_type = data_type(mechanism);
	parameters->hash = parameters->mgf = mechanism->hash;
	if (mechanism->signs == SIGN_RSA_PKCS_PSS)
		return read_pss(mechanism, given, parameters);
	return mechanism->signs == SIGN_ED25519 ? read_eddsa(given, parameters) : RESULT_OK;
}

static struct result read_ctr(const CK_MECHANISM *given, struct cipher_parameters *parameters)
{
	CK_AES_CTR_PARAMS ctr = {0};
	struct result result = parameter_copy(given, &ctr, sizeof(ctr), "a CK_AES_CTR_PARAMS");

	if (!is_ok(result))
		return result;
	if (ctr.ulCounterBits == 0 || ctr.ulCounterBits > CTR_BITS_MAX)
		return refuse_parameter("ulCounterBits is %lu, which is out of range" FIX
					"Use a value from 1 to %d",
		    ctr.ulCounterBits, CTR_BITS_MAX);
	parameters->counter_bits = (unsigned)ctr.ulCounterBits;
	memcpy(parameters->iv, ctr.cb, sizeof(ctr.cb));
	return RESULT_OK;
}

/*
 * Validates GCM parameters. CKM_AES_GCM passes the IV in pIv, whereas CKM_CLOUDHSM_AES_GCM prepends
 * the IV to the ciphertext.
 */
static struct result read_gcm(const CK_MECHANISM *given, CK_GCM_PARAMS *gcm)
{
	struct result result;

	if (given->mechanism == CKM_AES_GCM && (!given->pParameter || given->ulParameterLen == 0))
		return refuse_parameter(
		    "CKM_AES_GCM requires a CK_GCM_PARAMS, but the mechanism has no parameter" FIX
		    "%s",
		    gcm_encryption_advice());
	result = parameter_copy(
	    given, gcm, sizeof(*gcm), "a CK_GCM_PARAMS that includes the ulIvBits field");
	if (!is_ok(result))
		return result;
	if (gcm->ulAADLen > 0 && !gcm->pAAD)
		return refuse_parameter("pAAD is NULL, but ulAADLen is not 0" FIX
					"Pass a valid pointer, or set the length to 0");
	if (gcm->ulTagBits < GCM_TAG_MIN || gcm->ulTagBits > GCM_TAG_MAX || gcm->ulTagBits % 8 != 0)
		return refuse_parameter("ulTagBits is %lu, which is not a supported tag length" FIX
					"Use a multiple of 8 from %d to %d",
		    gcm->ulTagBits, GCM_TAG_MIN, GCM_TAG_MAX);
	if (given->mechanism != CKM_AES_GCM && gcm->ulIvLen != 0)
		return refuse_parameter(
		    "CKM_CLOUDHSM_AES_GCM doesn't accept an IV parameter, because it prepends the "
		    "IV to the ciphertext" FIX "Set ulIvLen to 0");
	if (given->mechanism == CKM_AES_GCM && (!gcm->pIv || gcm->ulIvLen != WRAP_IV_LEN))
		return refuse_parameter(
		    "CKM_AES_GCM requires a %d-byte IV, but the IV has %lu bytes" FIX "%s",
		    WRAP_IV_LEN, gcm->pIv ? gcm->ulIvLen : 0, gcm_encryption_advice());
	return RESULT_OK;
}

/*
 * Checks the IV buffer for encrypting or wrapping with CKM_AES_GCM. The buffer must contain zeros,
 * because the HSM generates the IV. ulIvBits is normally 0. We also accept the IV's length in bits,
 * because Go's PKCS #11 bindings always pass that value.
 */
static struct result check_new_iv(const CK_GCM_PARAMS *gcm)
{
	if (gcm->ulIvBits != 0 && gcm->ulIvBits != WRAP_IV_LEN * 8UL)
		return refuse_parameter("ulIvBits is %lu, which is not a supported IV length" FIX
					"Set it to 0 or %d",
		    gcm->ulIvBits, WRAP_IV_LEN * 8);
	if (!gcm_iv_is_zero(gcm->pIv))
		return refuse_parameter(
		    "The application supplied its own IV for CKM_AES_GCM, but on CloudHSM the HSM "
		    "generates the IV" FIX "%s",
		    gcm_encryption_advice());
	return RESULT_OK;
}

/*
 * Parses the parameters for GCM encryption or decryption. An application must not supply its own IV
 * for encryption. If it does, C_EncryptInit still succeeds, and the error is saved in
 * request->refusal for C_Encrypt to return.
 */
static struct result read_gcm_cipher(
    const CK_MECHANISM *given, bool encrypts, struct cipher_request *request)
{
	CK_GCM_PARAMS gcm = {0};
	struct result result = read_gcm(given, &gcm);

	if (!is_ok(result))
		return result;
	request->parameters.tag_bits = (unsigned)gcm.ulTagBits;
	request->parameters.aad = gcm.pAAD;
	request->parameters.aad_len = gcm.ulAADLen;
	request->overhead = gcm.ulTagBits / 8;
	if (given->mechanism != CKM_AES_GCM) {
		request->overhead += WRAP_IV_LEN;
	} else if (encrypts) {
		request->iv = gcm.pIv;
		request->refusal = check_new_iv(&gcm);
	} else {
		memcpy(request->parameters.iv, gcm.pIv, WRAP_IV_LEN);
		request->has_zero_iv = gcm_iv_is_zero(gcm.pIv);
	}
	return RESULT_OK;
}

static struct result read_cbc(
    const CK_MECHANISM *given, size_t block_len, bool pads, struct cipher_request *request)
{
	request->overhead = pads ? block_len : 0;
	return parameter_copy(given, request->parameters.iv, block_len, "an IV");
}

static struct result check_oaep(const CK_RSA_PKCS_OAEP_PARAMS *oaep, enum hash_function *hash)
{
	struct result result = read_hash(oaep->hashAlg, oaep->mgf, hash);

	if (is_ok(result) && oaep->ulSourceDataLen > 0)
		return refuse_parameter("CloudHSM does not support OAEP labels" FIX
					"Set pSourceData to NULL and ulSourceDataLen to 0");
	if (is_ok(result) && oaep->pSourceData)
		return refuse_if_strict(LENIENCY_PKCS11_OAEP_LABEL, CKR_MECHANISM_PARAM_INVALID);
	return result;
}

static struct result read_oaep(
    const CK_MECHANISM *given, enum hash_function *hash, enum hash_function *mgf)
{
	CK_RSA_PKCS_OAEP_PARAMS oaep = {0};
	struct result result =
	    parameter_copy(given, &oaep, sizeof(oaep), "a CK_RSA_PKCS_OAEP_PARAMS");

	if (is_ok(result))
		result = check_oaep(&oaep, hash);
	*mgf = *hash;
	return result;
}

struct result parameter_cipher(const struct mechanism *mechanism, const CK_MECHANISM *given,
    bool encrypts, struct cipher_request *request)
{
	struct cipher_parameters *parameters = &request->parameters;

	*request = (struct cipher_request){.parameters = {.hash = mechanism->hash}};
	switch ((int)mechanism->cipher) {
	case CIPHER_AES_CBC:
	case CIPHER_AES_CBC_PAD:
		return read_cbc(
		    given, AES_BLOCK_LEN, mechanism->cipher == CIPHER_AES_CBC_PAD, request);
	case CIPHER_DES3_CBC:
	case CIPHER_DES3_CBC_PAD:
		return read_cbc(
		    given, DES3_BLOCK_LEN, mechanism->cipher == CIPHER_DES3_CBC_PAD, request);
	case CIPHER_AES_CTR:
		return read_ctr(given, parameters);
	case CIPHER_AES_GCM:
	case CIPHER_CLOUDHSM_AES_GCM:
		return read_gcm_cipher(given, encrypts, request);
	case CIPHER_RSA_OAEP:
		return read_oaep(given, &parameters->hash, &parameters->mgf);
	default:
		return RESULT_OK;
	}
}

static struct result read_rsa_aes(const CK_MECHANISM *given, struct wrap_parameters *parameters)
{
	CK_RSA_AES_KEY_WRAP_PARAMS wrap = {0};
	struct result result =
	    parameter_copy(given, &wrap, sizeof(wrap), "a CK_RSA_AES_KEY_WRAP_PARAMS");

	if (is_ok(result) && wrap.ulAESKeyBits != 128 && wrap.ulAESKeyBits != 192 &&
	    wrap.ulAESKeyBits != 256)
		result =
		    refuse_parameter("ulAESKeyBits is %lu, which is not a valid AES key size" FIX
				     "Use 128, 192, or 256",
			wrap.ulAESKeyBits);
	if (is_ok(result))
		result = wrap.pOAEPParams ? check_oaep(wrap.pOAEPParams, &parameters->hash)
					  : refuse_parameter("pOAEPParams must not be NULL" FIX
							     "Pass a CK_RSA_PKCS_OAEP_PARAMS");
	parameters->mgf = parameters->hash;
	parameters->aes_bits = (unsigned)wrap.ulAESKeyBits;
	return result;
}

static struct result read_gcm_wrap(
    const CK_MECHANISM *given, bool wraps, struct wrap_parameters *parameters, unsigned char **iv)
{
	CK_GCM_PARAMS gcm = {0};
	struct result result = read_gcm(given, &gcm);

	if (!is_ok(result))
		return result;
	parameters->tag_bits = (unsigned)gcm.ulTagBits;
	parameters->aad = gcm.pAAD;
	parameters->aad_len = gcm.ulAADLen;
	parameters->iv = wraps ? NULL : gcm.pIv;
	if (!wraps || given->mechanism != CKM_AES_GCM)
		return RESULT_OK;
	*iv = gcm.pIv;
	return check_new_iv(&gcm);
}

/*
 * Checks the IV that the application passed for AES key wrap. The HSM always uses the default IV.
 * AWS accepts that value for the RFC 3394 mechanisms, and no IV for zero padding (RFC 5649).
 */
static struct result check_wrap_iv(const struct mechanism *mechanism, const CK_MECHANISM *given)
{
	static const unsigned char iv[] = {0xa6, 0xa6, 0xa6, 0xa6, 0xa6, 0xa6, 0xa6, 0xa6};

	if (!given->pParameter || given->ulParameterLen == 0)
		return RESULT_OK;
	if (mechanism->wraps != WRAP_AES_ZERO_PAD && given->ulParameterLen == sizeof(iv) &&
	    memcmp(given->pParameter, iv, sizeof(iv)) == 0)
		return RESULT_OK;
	return refuse(CKR_MECHANISM_PARAM_INVALID,
	    "CloudHSM doesn't let you choose the IV for AES key wrap" FIX
	    "Set the pParameter field of CK_MECHANISM to NULL");
}

struct result parameter_wrap(const struct mechanism *mechanism, const CK_MECHANISM *given,
    bool wraps, struct wrap_parameters *parameters, unsigned char **iv)
{
	*iv = NULL;
	*parameters = (struct wrap_parameters){.mechanism = mechanism->wraps};
	switch ((int)mechanism->wraps) {
	case WRAP_AES_GCM:
	case WRAP_CLOUDHSM_AES_GCM:
		return read_gcm_wrap(given, wraps, parameters, iv);
	case WRAP_AES_NO_PAD:
	case WRAP_AES_PKCS5_PAD:
	case WRAP_AES_ZERO_PAD:
		return check_wrap_iv(mechanism, given);
	case WRAP_RSA_OAEP:
		return read_oaep(given, &parameters->hash, &parameters->mgf);
	case WRAP_RSA_AES:
		return read_rsa_aes(given, parameters);
	default:
		return RESULT_OK;
	}
}
