/* ML-DSA (FIPS 204): whether the library has it, and what tells its three parameter sets apart. */
#include "crypto/private.h"

#include <openssl/objects.h>
#include <string.h>

bool crypto_has_ml_dsa(void)
{
	EVP_KEYMGMT *manager;
	bool found;

	crypto_start();
	manager = EVP_KEYMGMT_fetch(NULL, mldsa_rows[MLDSA_44].name, NULL);
	found = manager != NULL;
	EVP_KEYMGMT_free(manager);
	crypto_clear_errors();
	return found;
}

enum mldsa_algorithm crypto_ml_dsa_of_object(const ASN1_OBJECT *object)
{
	char text[64];

	if (OBJ_obj2txt(text, sizeof(text), object, 1) <= 0)
		return MLDSA_NONE;
	for (enum mldsa_algorithm i = MLDSA_NONE + 1; i < MLDSA_ALGORITHMS; i++) {
		if (strcmp(mldsa_rows[i].oid, text) == 0)
			return i;
	}
	return MLDSA_NONE;
}

enum mldsa_algorithm crypto_ml_dsa_of(const EVP_PKEY *key)
{
	for (enum mldsa_algorithm i = MLDSA_NONE + 1; i < MLDSA_ALGORITHMS; i++) {
		if (EVP_PKEY_is_a(key, mldsa_rows[i].name))
			return i;
	}
	return MLDSA_NONE;
}
