/* Defines the key type and the supported algorithms for each KMS key spec. */
#include "api/kms/private.h"

#include "base/error.h"
#include "base/ports.h"
#include "crypto/crypto.h"
#include "localhsm/api-kms.h"
#include "store/store.h"

#define HMAC_MAX 128 /* Maximum length of an imported HMAC key, in bytes. */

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

#define ENCRYPT(list) [KMS_ENCRYPT_DECRYPT] = (list)
#define SIGN(list) [KMS_SIGN_VERIFY] = (list)
#define MAC(list) [KMS_GENERATE_VERIFY_MAC] = (list)
#define AGREE(list) [KMS_KEY_AGREEMENT] = (list)

static const struct {
	struct key_spec key;
	const char *const *algorithms[KMS_USAGES];
	enum hash_function mac_hash;
} specs[KMS_SPECS] = {
    [KMS_SYMMETRIC_DEFAULT] = {{KEY_AES, KMS_SYMMETRIC_LEN}, {ENCRYPT(symmetric)}},
    [KMS_RSA_2048] = {{KEY_RSA, 2048, RSA_EXPONENT_DEFAULT}, {ENCRYPT(oaep), SIGN(rsa_signatures)}},
    [KMS_RSA_3072] = {{KEY_RSA, 3072, RSA_EXPONENT_DEFAULT}, {ENCRYPT(oaep), SIGN(rsa_signatures)}},
    [KMS_RSA_4096] = {{KEY_RSA, 4096, RSA_EXPONENT_DEFAULT}, {ENCRYPT(oaep), SIGN(rsa_signatures)}},
    [KMS_ECC_NIST_P256] = {{KEY_EC, .curve = CURVE_SECP256R1}, {SIGN(ecdsa_256), AGREE(ecdh)}},
    [KMS_ECC_NIST_P384] = {{KEY_EC, .curve = CURVE_SECP384R1}, {SIGN(ecdsa_384), AGREE(ecdh)}},
    [KMS_ECC_NIST_P521] = {{KEY_EC, .curve = CURVE_SECP521R1}, {SIGN(ecdsa_512), AGREE(ecdh)}},
    [KMS_ECC_SECG_P256K1] = {{KEY_EC, .curve = CURVE_SECP256K1}, {SIGN(ecdsa_256)}},
    [KMS_ECC_NIST_EDWARDS25519] = {{KEY_EC, .curve = CURVE_ED25519}, {SIGN(eddsa)}},
    [KMS_HMAC_224] = {{KEY_GENERIC_SECRET, 28}, {MAC(hmac_224)}, HASH_SHA224},
    [KMS_HMAC_256] = {{KEY_GENERIC_SECRET, 32}, {MAC(hmac_256)}, HASH_SHA256},
    [KMS_HMAC_384] = {{KEY_GENERIC_SECRET, 48}, {MAC(hmac_384)}, HASH_SHA384},
    [KMS_HMAC_512] = {{KEY_GENERIC_SECRET, 64}, {MAC(hmac_512)}, HASH_SHA512},
    [KMS_ML_DSA_44] = {{KEY_ML_DSA, .mldsa_algorithm = MLDSA_44}, {SIGN(ml_dsa)}},
    [KMS_ML_DSA_65] = {{KEY_ML_DSA, .mldsa_algorithm = MLDSA_65}, {SIGN(ml_dsa)}},
    [KMS_ML_DSA_87] = {{KEY_ML_DSA, .mldsa_algorithm = MLDSA_87}, {SIGN(ml_dsa)}},
};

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

const struct key_spec *kms_key_spec(enum kms_spec spec)
{
	return &specs[spec].key;
}

bool kms_spec_can_import(enum kms_spec spec, const struct key_spec *material)
{
	const struct key_spec *key = &specs[spec].key;

	if (material->type != key->type || key->type == KEY_ML_DSA)
		return false;
	if (key->type == KEY_GENERIC_SECRET)
		return material->size >= key->size && material->size <= HMAC_MAX;
	return key->type == KEY_EC ? material->curve == key->curve : material->size == key->size;
}

bool api_kms_next_import(const struct key_spec *material, struct kms_import *import)
{
	/*
	 * Maps each KMS key usage to the HSM key attributes that allow the equivalent operations.
	 */
	static const uint64_t uses[KMS_USAGES] = {
	    [KMS_ENCRYPT_DECRYPT] = 1U << ATTR_DECRYPT | 1U << ATTR_UNWRAP,
	    [KMS_SIGN_VERIFY] = 1U << ATTR_SIGN,
	    [KMS_GENERATE_VERIFY_MAC] = 1U << ATTR_SIGN,
	    [KMS_KEY_AGREEMENT] = 1U << ATTR_DERIVE,
	};

	while (import->next < (size_t)KMS_SPECS * KMS_USAGES) {
		const enum kms_spec spec = (enum kms_spec)(import->next / KMS_USAGES);
		const enum kms_usage usage = (enum kms_usage)(import->next++ % KMS_USAGES);

		if (specs[spec].algorithms[usage] && kms_spec_can_import(spec, material)) {
			import->spec = kms_spec_names[spec];
			import->usage = kms_usage_names[usage];
			import->attributes = uses[usage];
			import->mac_hash = specs[spec].mac_hash;
			return true;
		}
	}
	return false;
}

enum hash_function kms_mac_hash(enum kms_spec spec)
{
	return specs[spec].mac_hash;
}

int kms_generate(struct store *store, enum kms_spec spec, struct secret *material,
    struct bytes *public_key, struct error *err)
{
	const struct key_spec *info = kms_key_spec(spec);
	int rc;

	if (key_type_rows[info->type].is_pair)
		rc = crypto_generate(info, material, public_key, err);
	else if (secret_resize(material, info->size) != 0)
		rc = error_raise(err, ERR_MEMORY);
	else
		rc = ports_random(store_ports(store), material->data, material->len, err);
	return kms_map_library_error(rc, err);
}
