/*
 * Defines the internals of a key that has been loaded for cryptographic operations. The interface
 * is in include/localhsm/use.h.
 */
#ifndef LOCALHSM_CRYPTO_USE_H
#define LOCALHSM_CRYPTO_USE_H

#include "base/secret.h"
#include "crypto/private.h"
#include "localhsm/cipher.h"

#include <stdatomic.h>

struct key_use {
	_Atomic unsigned reference_count;
	enum key_purpose purpose;
	EVP_PKEY *key;          /* set only for an asymmetric key */
	struct secret material; /* set only for a symmetric key */
	/*
	 * 'sign' is set if the key was opened for signatures, and 'cipher' if it was opened for a
	 * cipher or MAC.
	 */
	struct sign_parameters sign;
	enum cipher_mechanism cipher;
	/*
	 * An idle cipher context that is already initialized with this key, or NULL. It is cached
	 * for the next message.
	 */
	EVP_CIPHER_CTX *_Atomic spare_context;
};

#endif
