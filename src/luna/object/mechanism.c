/*
 * Lists the mechanisms and key sizes that the simulated Luna HSM supports, and marks the mechanisms
 * that FIPS mode disables.
 */
#include "luna/object/object.h"

#include "base/guess.h"

#include <string.h>

#define CIPHER (LUNA_ENCRYPTS | LUNA_DECRYPTS | LUNA_WRAPS | LUNA_UNWRAPS)
#define SIGNATURE (LUNA_SIGNS | LUNA_VERIFIES)

const struct luna_mechanism luna_mechanisms[] = {
    {"CKM_RSA_PKCS_KEY_PAIR_GEN", 0x0, LUNA_GENERATES_PAIR, LUNA_CKK_RSA},
    {"CKM_RSA_PKCS", 0x1, CIPHER | SIGNATURE, LUNA_CKK_RSA, CIPHER_RSA_PKCS},
    {"CKM_RSA_PKCS_OAEP", 0x9, CIPHER, LUNA_CKK_RSA, CIPHER_RSA_OAEP, HASH_SHA1},
    {"CKM_SHA1_RSA_PKCS", 0x6, SIGNATURE, LUNA_CKK_RSA, .hash = HASH_SHA1, .hashes_data = true},
    {"CKM_SHA224_RSA_PKCS", 0x46, SIGNATURE, LUNA_CKK_RSA, .hash = HASH_SHA224,
	.hashes_data = true},
    {"CKM_SHA256_RSA_PKCS", 0x40, SIGNATURE, LUNA_CKK_RSA, .hash = HASH_SHA256,
	.hashes_data = true},
    {"CKM_SHA384_RSA_PKCS", 0x41, SIGNATURE, LUNA_CKK_RSA, .hash = HASH_SHA384,
	.hashes_data = true},
    {"CKM_SHA512_RSA_PKCS", 0x42, SIGNATURE, LUNA_CKK_RSA, .hash = HASH_SHA512,
	.hashes_data = true},
    {"CKM_EC_KEY_PAIR_GEN", 0x1040, LUNA_GENERATES_PAIR, LUNA_CKK_EC},
    {"CKM_ECDSA", 0x1041, SIGNATURE, LUNA_CKK_EC},
    {"CKM_ECDSA_SHA1", 0x1042, SIGNATURE, LUNA_CKK_EC, .hash = HASH_SHA1, .hashes_data = true},
    {"CKM_ECDSA_SHA224", 0x1043, SIGNATURE, LUNA_CKK_EC, .hash = HASH_SHA224, .hashes_data = true},
    {"CKM_ECDSA_SHA256", 0x1044, SIGNATURE, LUNA_CKK_EC, .hash = HASH_SHA256, .hashes_data = true},
    {"CKM_ECDSA_SHA384", 0x1045, SIGNATURE, LUNA_CKK_EC, .hash = HASH_SHA384, .hashes_data = true},
    {"CKM_ECDSA_SHA512", 0x1046, SIGNATURE, LUNA_CKK_EC, .hash = HASH_SHA512, .hashes_data = true},
    {"CKM_ECDH1_DERIVE", 0x1050, LUNA_DERIVES, LUNA_CKK_EC},
    {"CKM_DES3_KEY_GEN", 0x131, LUNA_GENERATES, LUNA_CKK_DES3},
    {"CKM_DES3_ECB", 0x132, CIPHER, LUNA_CKK_DES3, CIPHER_DES3_ECB, .block = 8},
    {"CKM_DES3_CBC", 0x133, CIPHER, LUNA_CKK_DES3, CIPHER_DES3_CBC, .block = 8},
    {"CKM_DES3_CBC_PAD", 0x136, CIPHER, LUNA_CKK_DES3, CIPHER_DES3_CBC_PAD},
    {"CKM_DES3_ECB_ENCRYPT_DATA", 0x1102, LUNA_DERIVES, LUNA_CKK_DES3, CIPHER_DES3_ECB,
	.is_non_fips = true},
    {"CKM_AES_KEY_GEN", 0x1080, LUNA_GENERATES, LUNA_CKK_AES},
    {"CKM_AES_ECB", 0x1081, CIPHER, LUNA_CKK_AES, CIPHER_AES_ECB, .block = 16},
    {"CKM_AES_CBC", 0x1082, CIPHER, LUNA_CKK_AES, CIPHER_AES_CBC, .block = 16},
    {"CKM_AES_CBC_PAD", 0x1085, CIPHER, LUNA_CKK_AES, CIPHER_AES_CBC_PAD},
    {"CKM_AES_ECB_ENCRYPT_DATA", 0x1104, LUNA_DERIVES, LUNA_CKK_AES, CIPHER_AES_ECB,
	.is_non_fips = true},
    {"CKM_AES_CMAC", 0x108a, SIGNATURE, LUNA_CKK_AES, CIPHER_AES_CMAC},
    {"CKM_GENERIC_SECRET_KEY_GEN", 0x350, LUNA_GENERATES, LUNA_CKK_GENERIC_SECRET},
    {"CKM_SHA_1", 0x220, LUNA_DIGESTS, .hash = HASH_SHA1},
    {"CKM_SHA_1_HMAC", 0x221, SIGNATURE, LUNA_CKK_GENERIC_SECRET, CIPHER_HMAC, HASH_SHA1},
    {"CKM_SHA224", 0x255, LUNA_DIGESTS, .hash = HASH_SHA224},
    {"CKM_SHA224_HMAC", 0x256, SIGNATURE, LUNA_CKK_GENERIC_SECRET, CIPHER_HMAC, HASH_SHA224},
    {"CKM_SHA256", 0x250, LUNA_DIGESTS, .hash = HASH_SHA256},
    {"CKM_SHA256_HMAC", 0x251, SIGNATURE, LUNA_CKK_GENERIC_SECRET, CIPHER_HMAC, HASH_SHA256},
    {"CKM_SHA384", 0x260, LUNA_DIGESTS, .hash = HASH_SHA384},
    {"CKM_SHA384_HMAC", 0x261, SIGNATURE, LUNA_CKK_GENERIC_SECRET, CIPHER_HMAC, HASH_SHA384},
    {"CKM_SHA512", 0x270, LUNA_DIGESTS, .hash = HASH_SHA512},
    {"CKM_SHA512_HMAC", 0x271, SIGNATURE, LUNA_CKK_GENERIC_SECRET, CIPHER_HMAC, HASH_SHA512},
    {NULL},
};

static const struct luna_key_sizes sizes[] = {
    {LUNA_CKK_RSA, KEY_RSA, 2048, 4096, 256, true},
    {LUNA_CKK_EC, KEY_EC, 224, 521, 1, true},
    {LUNA_CKK_GENERIC_SECRET, KEY_GENERIC_SECRET, 1, 512, 1, false},
    {LUNA_CKK_DES3, KEY_DES3, 24, 24, 8, false},
    {LUNA_CKK_AES, KEY_AES, 16, 32, 8, false},
};

const struct luna_key_sizes *luna_key_sizes(uint32_t type)
{
	for (size_t i = 0; i < ARRAY_LENGTH(sizes); i++) {
		if (sizes[i].luna_type == type)
			return &sizes[i];
	}
	return NULL;
}

bool luna_supports(const struct luna_partition *partition, const struct luna_mechanism *mechanism)
{
	return !mechanism->is_non_fips || !luna_is_fips(partition);
}

int luna_mechanism_find(const struct luna_partition *partition, const char *name,
    enum luna_function function, const struct luna_mechanism **mechanism, struct error *err)
{
	const struct luna_mechanism *found = luna_mechanisms;

	while (found->name && strcmp(found->name, name) != 0)
		found++;
	if (!(found->functions & function))
		return luna_refuse(err, LUNA_CKR_MECHANISM_INVALID,
		    "localhsm does not simulate %s for this operation; menu item 8 in ckdemo lists "
		    "the supported mechanisms",
		    name);
	if (!luna_supports(partition, found)) {
		guess_record(GUESS_CKDEMO_FIPS);
		return luna_refuse(err, LUNA_CKR_MECHANISM_INVALID,
		    "%s requires HSM policy 12 (Allow non-FIPS algorithms) to be on", name);
	}
	*mechanism = found;
	return 0;
}
