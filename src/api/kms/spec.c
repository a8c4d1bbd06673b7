/* The keys that there are: how each is made, and what it can do. */
#include "api/kms/private.h"

#include "base/error.h"
#include "base/ports.h"
#include "crypto/crypto.h"
#include "store/store.h"

#include <string.h>

/* In the order of the enumerations. What stands after the last of them is known, and not made here.
 */

#define LIST(name, ...) static const char *const name[] = {__VA_ARGS__, NULL}
LIST(symmetric, "SYMMETRIC_DEFAULT");
LIST(oaep, "RSAES_OAEP_SHA_1", "RSAES_OAEP_SHA_256");
LIST(rsa_signatures, "RSASSA_PKCS1_V1_5_SHA_256", "RSASSA_PKCS1_V1_5_SHA_384",
    "RSASSA_PKCS1_V1_5_SHA_512", "RSASSA_PSS_SHA_256", "RSASSA_PSS_SHA_384", "RSASSA_PSS_SHA_512");
LIST(ecdsa_256, "ECDSA_SHA_256");
LIST(ecdsa_384, "ECDSA_SHA_384");
LIST(ecdsa_512, "ECDSA_SHA_512");
LIST(eddsa, "ED25519_SHA_512", "ED25519_PH_SHA_512");
LIST(ml_dsa, "ML_DSA_SHAKE_256");
LIST(hmac_224, "HMAC_SHA_224");
LIST(hmac_256, "HMAC_SHA_256");
LIST(hmac_384, "HMAC_SHA_384");
LIST(hmac_512, "HMAC_SHA_512");
LIST(ecdh, "ECDH");

static const struct {
	struct kms_spec_info info;
	const char *const *algorithms[KMS_USAGES];
} specs[KMS_SPECS] = {
    [KMS_SYMMETRIC_DEFAULT] = {{KEY_AES, KMS_SYMMETRIC_LEN}, {[KMS_ENCRYPT_DECRYPT] = symmetric}},
#define RSA(bits)                                                                                  \
	{                                                                                          \
		{KEY_RSA, bits},                                                                   \
		{                                                                                  \
			[KMS_ENCRYPT_DECRYPT] = oaep, [KMS_SIGN_VERIFY] = rsa_signatures           \
		}                                                                                  \
	}
    [KMS_RSA_2048] = RSA(2048),
    [KMS_RSA_3072] = RSA(3072),
    [KMS_RSA_4096] = RSA(4096),
#define NIST(size, curve, signatures)                                                              \
	{                                                                                          \
		{KEY_EC, size, curve},                                                             \
		{                                                                                  \
			[KMS_SIGN_VERIFY] = (signatures), [KMS_KEY_AGREEMENT] = ecdh               \
		}                                                                                  \
	}
    [KMS_ECC_NIST_P256] = NIST(32, CURVE_SECP256R1, ecdsa_256),
    [KMS_ECC_NIST_P384] = NIST(48, CURVE_SECP384R1, ecdsa_384),
    [KMS_ECC_NIST_P521] = NIST(66, CURVE_SECP521R1, ecdsa_512),
    [KMS_ECC_SECG_P256K1] = {{KEY_EC, 32, CURVE_SECP256K1}, {[KMS_SIGN_VERIFY] = ecdsa_256}},
    [KMS_ECC_NIST_EDWARDS25519] = {{KEY_EC, 32, CURVE_ED25519}, {[KMS_SIGN_VERIFY] = eddsa}},
#define HMAC(size, hash, codes)                                                                    \
	{                                                                                          \
		{KEY_GENERIC_SECRET, size, CURVE_NONE, MLDSA_NONE, hash},                          \
		{                                                                                  \
			[KMS_GENERATE_VERIFY_MAC] = (codes)                                        \
		}                                                                                  \
	}
    [KMS_HMAC_224] = HMAC(28, HASH_SHA224, hmac_224),
    [KMS_HMAC_256] = HMAC(32, HASH_SHA256, hmac_256),
    [KMS_HMAC_384] = HMAC(48, HASH_SHA384, hmac_384),
    [KMS_HMAC_512] = HMAC(64, HASH_SHA512, hmac_512),
#define ML_DSA(set)                                                                                \
	{                                                                                          \
		{KEY_ML_DSA, 0, CURVE_NONE, set},                                                  \
		{                                                                                  \
			[KMS_SIGN_VERIFY] = ml_dsa                                                 \
		}                                                                                  \
	}
    [KMS_ML_DSA_44] = ML_DSA(MLDSA_44),
    [KMS_ML_DSA_65] = ML_DSA(MLDSA_65),
    [KMS_ML_DSA_87] = ML_DSA(MLDSA_87),
};

size_t kms_word(const char *const *words, const char *word, size_t count)
{
	for (size_t i = 0; i < count && words[i]; i++) {
		if (strcmp(words[i], word) == 0)
			return i;
	}
	return count;
}

const char *const *kms_algorithms(enum kms_spec spec, enum kms_usage usage)
{
	return specs[spec].algorithms[usage];
}

const char *kms_algorithms_member(enum kms_usage usage)
{
	static const char *const members[KMS_USAGES] = {
	    "EncryptionAlgorithms", "SigningAlgorithms", "MacAlgorithms", "KeyAgreementAlgorithms"};

	return members[usage];
}

const struct kms_spec_info *kms_spec_info(enum kms_spec spec)
{
	return &specs[spec].info;
}

int kms_generate(struct store *store, enum kms_spec spec, struct secret *material,
    struct bytes *public_key, struct error *err)
{
	const struct kms_spec_info *info = kms_spec_info(spec);
	int rc;

	if (info->type == KEY_RSA)
		rc = crypto_generate_rsa(info->size, 65537, material, public_key, err);
	else if (info->type == KEY_EC)
		rc = crypto_generate_ec(info->curve, material, public_key, err);
	else if (info->type == KEY_ML_DSA)
		rc = crypto_generate_ml_dsa(info->ml_dsa, material, public_key, err);
	else if (secret_resize(material, info->size) != 0)
		rc = error_raise(err, ERR_MEMORY);
	else
		rc = ports_random(store_ports(store), material->data, material->len, err);
	return kms_code_of_library(rc, err);
}
