/* A key that is open to be used: see use.h. */
#ifndef LOCALHSM_CRYPTO_USE_H
#define LOCALHSM_CRYPTO_USE_H

#include "base/secret.h"
#include "crypto/private.h"
#include "localhsm/cipher.h"

#include <stdatomic.h>

struct key_use {
	_Atomic unsigned reference_count;
	enum key_purpose purpose;
	EVP_PKEY *key;          /* of an asymmetric key */
	struct secret material; /* of a secret key */
	/* One or the other, by how it was opened. */
	struct sign_parameters sign;
	enum cipher_mechanism cipher;
	/* A block cipher that has the key already, and that no message uses; or NULL. */
	EVP_CIPHER_CTX *_Atomic spare_context;
};

#endif
