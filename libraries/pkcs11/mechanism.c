/*
 * This file contains the table of supported PKCS #11 mechanisms. To add a mechanism:
 * 1. Add a row here, and add its name to names.c. If the mechanism is specific to AWS, define its
 *    number in include/pkcs11/cloudhsm_pkcs11_vendor_defs.h.
 * 2. Parse its parameters in parameter.c. To generate or derive keys, extend make.c or
 *    derive-key.c.
 * 3. Reject invalid input with refuse(), which logs the reason. Say what is wrong, what is allowed,
 *    and which option would help. Add each reason to tests/applications/pkcs11-causes.py.
 * 4. Add a new algorithm to the enum in include/localhsm/key.h, cipher.h, or derive.h. Then add its
 *    rule to src/partition, and its implementation to src/crypto.
 * 5. Test it in tests/applications/mechanisms.py, and document it in man/localhsm-pkcs11.7.
 */
#include "libraries/pkcs11/mechanism.h"

#include "libraries/pkcs11/names.h"

#define RSA_MIN 2048
#define RSA_MAX 4096
#define EC_MIN 224
#define EC_MAX 521
#define SECRET_MAX 800
#define SIGNS (CKF_SIGN | CKF_VERIFY)
#define ENCRYPTS (CKF_ENCRYPT | CKF_DECRYPT)
#define WRAPS (CKF_WRAP | CKF_UNWRAP)

/* clang-format off */

/* Initializers for a mechanism that doesn't sign, encrypt, or wrap. */
#define NO_ALGORITHM .signs = NO_SIGNATURE, .cipher = NO_CIPHER, .wraps = NO_WRAPPING

#define GENERATES(number, low, high, flag)                                                         \
	{.type = (number), .uses = USE_GENERATE, .min = (low), .max = (high),                      \
	    .flags = CKF_HW | (flag), NO_ALGORITHM}
#define SIGNS_WITH(number, low, high, scheme)                                                      \
	{.type = (number), .uses = USE_SIGN, .min = (low), .max = (high), .flags = CKF_HW | SIGNS, \
	    .signs = (scheme), .cipher = NO_CIPHER, .wraps = NO_WRAPPING}
#define SIGNS_HASH(number, low, high, scheme, function)                                            \
	{.type = (number), .uses = USE_SIGN, .min = (low), .max = (high), .flags = CKF_HW | SIGNS, \
	    .signs = (scheme), .hashes = true, .hash = (function), .cipher = NO_CIPHER,            \
	    .wraps = NO_WRAPPING}
#define RSA(number, scheme, function) SIGNS_HASH(number, RSA_MIN, RSA_MAX, scheme, function)
#define EC(number, function) SIGNS_HASH(number, EC_MIN, EC_MAX, SIGN_ECDSA, function)
#define DIGEST(number, function)                                                                   \
	{.type = (number), .uses = USE_DIGEST, .hashes = true, .hash = (function), NO_ALGORITHM}
/*
 * Defines an HMAC mechanism. C_GetMechanismInfo reports CKF_SIGN but not CKF_VERIFY for these
 * mechanisms, although they also support verification.
 */
#define HMAC(number, high, function, limit)                                                        \
	{.type = (number), .uses = USE_SIGN, .min = 1, .max = (high),                              \
	    .flags = CKF_HW | CKF_SIGN, .signs = NO_SIGNATURE, .hash = (function),                 \
	    .cipher = CIPHER_HMAC, .wraps = NO_WRAPPING, .max_len = (limit)}
#define CIPHER(number, low, high, kind, limit)                                                     \
	{.type = (number), .uses = USE_ENCRYPT, .min = (low), .max = (high),                       \
	    .flags = CKF_HW | ENCRYPTS, .signs = NO_SIGNATURE, .cipher = (kind),                   \
	    .wraps = NO_WRAPPING, .max_len = (limit)}
#define GCM(number, kind, wrapping)                                                                \
	{.type = (number), .uses = USE_ENCRYPT | USE_WRAP, .min = 16, .max = 32,                   \
	    .flags = CKF_HW | ENCRYPTS | WRAPS, .signs = NO_SIGNATURE, .cipher = (kind),           \
	    .wraps = (wrapping), .max_len = 16224}
#define WRAP(number, low, high, wrapping)                                                          \
	{.type = (number), .uses = USE_WRAP, .min = (low), .max = (high), .flags = CKF_HW | WRAPS, \
	    .signs = NO_SIGNATURE, .cipher = NO_CIPHER, .wraps = (wrapping)}
#define DERIVES(number, low, high)                                                                 \
	{.type = (number), .uses = USE_DERIVE, .min = (low), .max = (high),                        \
	    .flags = CKF_HW | CKF_DERIVE, NO_ALGORITHM}
/*
 * Defines a mechanism that appears in C_GetMechanismList but can't be used by default. One such
 * mechanism is CKM_AES_KEY_WRAP, which works only if the client configuration maps it to a
 * supported mechanism.
 */
#define LISTED_ONLY(number)                                                                        \
	{.type = (number), .min = 16, .max = 32, .flags = CKF_HW | WRAPS, NO_ALGORITHM}

static const struct mechanism mechanisms[] = {
    GENERATES(CKM_RSA_PKCS_KEY_PAIR_GEN, RSA_MIN, RSA_MAX, CKF_GENERATE_KEY_PAIR),
    GENERATES(CKM_RSA_X9_31_KEY_PAIR_GEN, RSA_MIN, RSA_MAX, CKF_GENERATE_KEY_PAIR),
    GENERATES(CKM_EC_KEY_PAIR_GEN, 256, EC_MAX, CKF_GENERATE_KEY_PAIR),
    GENERATES(CKM_CLOUDHSM_ML_DSA_KEY_PAIR_GEN, 1312, 2592, CKF_GENERATE_KEY_PAIR),
    GENERATES(CKM_AES_KEY_GEN, 16, 32, CKF_GENERATE),
    GENERATES(CKM_GENERIC_SECRET_KEY_GEN, 1, SECRET_MAX, CKF_GENERATE),
    GENERATES(CKM_DES3_KEY_GEN, 24, 24, CKF_GENERATE),

    {.type = CKM_RSA_X_509, .uses = USE_SIGN | USE_ENCRYPT, .min = RSA_MIN, .max = RSA_MAX,
	.flags = CKF_HW | SIGNS | ENCRYPTS, .signs = NO_SIGNATURE, .cipher = CIPHER_RSA_RAW,
	.wraps = NO_WRAPPING},
    {.type = CKM_RSA_PKCS, .uses = USE_SIGN | USE_ENCRYPT | USE_WRAP, .min = RSA_MIN, .max = RSA_MAX,
	.flags = CKF_HW | SIGNS | ENCRYPTS | WRAPS, .signs = SIGN_RSA_PKCS, .cipher = CIPHER_RSA_PKCS,
	.wraps = WRAP_RSA_PKCS},
    {.type = CKM_RSA_PKCS_OAEP, .uses = USE_ENCRYPT | USE_WRAP, .min = RSA_MIN, .max = RSA_MAX,
	.flags = CKF_HW | ENCRYPTS | WRAPS, .signs = NO_SIGNATURE, .cipher = CIPHER_RSA_OAEP,
	.wraps = WRAP_RSA_OAEP},
    SIGNS_WITH(CKM_RSA_PKCS_PSS, RSA_MIN, RSA_MAX, SIGN_RSA_PKCS_PSS),
    RSA(CKM_SHA1_RSA_PKCS, SIGN_RSA_PKCS, HASH_SHA1),
    RSA(CKM_SHA224_RSA_PKCS, SIGN_RSA_PKCS, HASH_SHA224),
    RSA(CKM_SHA256_RSA_PKCS, SIGN_RSA_PKCS, HASH_SHA256),
    RSA(CKM_SHA384_RSA_PKCS, SIGN_RSA_PKCS, HASH_SHA384),
    RSA(CKM_SHA512_RSA_PKCS, SIGN_RSA_PKCS, HASH_SHA512),
    RSA(CKM_SHA1_RSA_PKCS_PSS, SIGN_RSA_PKCS_PSS, HASH_SHA1),
    RSA(CKM_SHA224_RSA_PKCS_PSS, SIGN_RSA_PKCS_PSS, HASH_SHA224),
    RSA(CKM_SHA256_RSA_PKCS_PSS, SIGN_RSA_PKCS_PSS, HASH_SHA256),
    RSA(CKM_SHA384_RSA_PKCS_PSS, SIGN_RSA_PKCS_PSS, HASH_SHA384),
    RSA(CKM_SHA512_RSA_PKCS_PSS, SIGN_RSA_PKCS_PSS, HASH_SHA512),

    SIGNS_WITH(CKM_ECDSA, EC_MIN, EC_MAX, SIGN_ECDSA),
    EC(CKM_ECDSA_SHA1, HASH_SHA1),
    EC(CKM_ECDSA_SHA224, HASH_SHA224),
    EC(CKM_ECDSA_SHA256, HASH_SHA256),
    EC(CKM_ECDSA_SHA384, HASH_SHA384),
    EC(CKM_ECDSA_SHA512, HASH_SHA512),
    SIGNS_WITH(CKM_CLOUDHSM_EDDSA, 255, 255, SIGN_ED25519),
    SIGNS_WITH(CKM_CLOUDHSM_ML_DSA, 1312, 2592, SIGN_ML_DSA),
    SIGNS_WITH(CKM_CLOUDHSM_EXT_MU_ML_DSA, 1312, 2592, SIGN_ML_DSA),

    HMAC(CKM_SHA_1_HMAC, 64, HASH_SHA1, 16288),
    HMAC(CKM_SHA224_HMAC, SECRET_MAX, HASH_SHA224, 16256),
    HMAC(CKM_SHA256_HMAC, SECRET_MAX, HASH_SHA256, 16288),
    HMAC(CKM_SHA384_HMAC, SECRET_MAX, HASH_SHA384, 16224),
    HMAC(CKM_SHA512_HMAC, SECRET_MAX, HASH_SHA512, 16224),
    {.type = CKM_AES_CMAC, .uses = USE_SIGN, .min = 16, .max = 32, .flags = CKF_HW | SIGNS | CKF_DERIVE,
	.signs = NO_SIGNATURE, .cipher = CIPHER_AES_CMAC, .wraps = NO_WRAPPING},

    DIGEST(CKM_SHA_1, HASH_SHA1),
    DIGEST(CKM_SHA224, HASH_SHA224),
    DIGEST(CKM_SHA256, HASH_SHA256),
    DIGEST(CKM_SHA384, HASH_SHA384),
    DIGEST(CKM_SHA512, HASH_SHA512),

    CIPHER(CKM_AES_ECB, 16, 32, CIPHER_AES_ECB, 0),
    CIPHER(CKM_AES_CBC, 16, 32, CIPHER_AES_CBC, 16272),
    CIPHER(CKM_AES_CBC_PAD, 16, 32, CIPHER_AES_CBC_PAD, 16272),
    CIPHER(CKM_AES_CTR, 16, 32, CIPHER_AES_CTR, 0),
    GCM(CKM_AES_GCM, CIPHER_AES_GCM, WRAP_AES_GCM),
    GCM(CKM_CLOUDHSM_AES_GCM, CIPHER_CLOUDHSM_AES_GCM, WRAP_CLOUDHSM_AES_GCM),
    CIPHER(CKM_DES3_ECB, 24, 24, CIPHER_DES3_ECB, 0),
    CIPHER(CKM_DES3_CBC, 24, 24, CIPHER_DES3_CBC, 16280),
    CIPHER(CKM_DES3_CBC_PAD, 24, 24, CIPHER_DES3_CBC_PAD, 16280),

    DERIVES(CKM_ECDH1_DERIVE, EC_MIN, EC_MAX),
    DERIVES(CKM_CLOUDHSM_SP800_108_COUNTER_KDF, 1, SECRET_MAX),

    WRAP(CKM_RSA_AES_KEY_WRAP, RSA_MIN, RSA_MAX, WRAP_RSA_AES),
    WRAP(CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD, 16, 32, WRAP_AES_NO_PAD),
    WRAP(CKM_CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, 16, 32, WRAP_AES_PKCS5_PAD),
    WRAP(CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, 16, 32, WRAP_AES_ZERO_PAD),
    LISTED_ONLY(CKM_AES_KEY_WRAP),
    LISTED_ONLY(CKM_AES_KEY_WRAP_PAD),
};
/* clang-format on */

const struct mechanism *mechanism_at(size_t index)
{
	return index < ARRAY_LENGTH(mechanisms) ? &mechanisms[index] : NULL;
}

const struct mechanism *mechanism_listed(CK_MECHANISM_TYPE type)
{
	for (size_t i = 0; i < ARRAY_LENGTH(mechanisms); i++) {
		if (mechanisms[i].type == type)
			return &mechanisms[i];
	}
	return NULL;
}

const struct mechanism *mechanism_find(CK_MECHANISM_TYPE type, unsigned uses)
{
	const struct mechanism *mechanism = mechanism_listed(type);

	return mechanism && (mechanism->uses & uses) ? mechanism : NULL;
}

/* The advice includes the numbers of AWS's mechanisms, because bindings don't define their names.
 */
static const char *alternative_to(CK_MECHANISM_TYPE type)
{
	switch (type) {
	case CKM_AES_KEY_WRAP_PAD:
		return "Use CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD (0x8000216f), which implements RFC "
		       "5649";
	case CKM_EDDSA:
		return "Use CKM_CLOUDHSM_EDDSA (0x80001057)";
	case CKM_EC_EDWARDS_KEY_PAIR_GEN:
		return "Use CKM_EC_KEY_PAIR_GEN with the OID of Ed25519 in CKA_EC_PARAMS";
	default:
		return "Use a supported mechanism. To list them, call C_GetMechanismList or run "
		       "pkcs11-tool -M";
	}
}

static const char *name_of_use(unsigned use)
{
	switch (use) {
	case USE_GENERATE:
		return " for generating this type of key";
	case USE_DIGEST:
		return " for hashing";
	case USE_SIGN:
		return " for signing or verification";
	case USE_ENCRYPT:
		return " for encryption or decryption";
	case USE_WRAP:
		return " for wrapping or unwrapping";
	case USE_DERIVE:
		return " for key derivation";
	default:
		return "";
	}
}

struct result mechanism_refuse(CK_MECHANISM_TYPE type, unsigned use)
{
	if (type == CKM_AES_KEY_WRAP)
		return refuse(CKR_MECHANISM_INVALID,
		    "CloudHSM does not support %s%s" FIX
		    "Use CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD (0x80002109), which implements RFC 3394. "
		    "To keep your code unchanged, run {configure-setting} --aes-key-wrap-mapping "
		    "no-pad.",
		    mechanism_name(type).text, name_of_use(use));
	return refuse(CKR_MECHANISM_INVALID, "CloudHSM does not support %s%s" FIX "%s",
	    mechanism_name(type).text, name_of_use(use), alternative_to(type));
}
