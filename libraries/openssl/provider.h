/*
 * This header declares the internal interfaces of the OpenSSL provider.
 *
 * Depending on the order of providers, OpenSSL may send this provider every key of a type,
 * including ordinary software keys. So each of our keys and operations wraps an object from
 * OpenSSL's default provider, in a field named 'software'. The default provider does all the work
 * except private key operations with HSM keys.
 */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_PROVIDER_H
#define LOCALHSM_LIBRARIES_OPENSSL_PROVIDER_H

#include "libraries/openssl/hsm.h"

#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>

/*
 * Lists the supported key types. Each row has an enum constant, OpenSSL's name for the key type,
 * and OpenSSL's name for the signature algorithm.
 */
#define EACH_KIND(X)                                                                               \
	X(KIND_RSA, "RSA", "RSA")                                                                  \
	X(KIND_EC, "EC", "ECDSA")                                                                  \
	X(KIND_ED25519, "ED25519", "ED25519")                                                      \
	X(KIND_ML_DSA_44, "ML-DSA-44", "ML-DSA-44")                                                \
	X(KIND_ML_DSA_65, "ML-DSA-65", "ML-DSA-65")                                                \
	X(KIND_ML_DSA_87, "ML-DSA-87", "ML-DSA-87")
#define KIND_CONSTANT(kind, ...) kind,
enum kind { EACH_KIND(KIND_CONSTANT) KINDS };

extern const char *const kind_names[KINDS];

#define HASH_NAME_SIZE 64

/* Size of a dispatch table. It must be greater than the ID of every function that we wrap. */
#define FUNCTIONS_MAX 64

/*
 * OpenSSL's default provider, which we load into a private library context to perform software
 * operations. The arrays contain its functions, indexed by key type and function ID.
 */
struct software {
	OSSL_LIB_CTX *library;
	void *provider;
	OSSL_DISPATCH keymgmt[KINDS][FUNCTIONS_MAX];
	OSSL_DISPATCH signature[KINDS][FUNCTIONS_MAX];
	OSSL_DISPATCH keyexch[KINDS][FUNCTIONS_MAX];
	OSSL_DISPATCH asym_cipher[KINDS][FUNCTIONS_MAX];
};
extern struct software software;

#define KEYMGMT(kind, name, NAME)                                                                  \
	OSSL_FUNC_keymgmt_##name(&software.keymgmt[kind][OSSL_FUNC_KEYMGMT_##NAME])
#define SIGNATURE(kind, name, NAME)                                                                \
	OSSL_FUNC_signature_##name(&software.signature[kind][OSSL_FUNC_SIGNATURE_##NAME])
#define ASYM_CIPHER(name, NAME)                                                                    \
	OSSL_FUNC_asym_cipher_##name(&software.asym_cipher[KIND_RSA][OSSL_FUNC_ASYM_CIPHER_##NAME])

/* Defines an entry in an OSSL_DISPATCH table. */
#define FUNCTION(NAME, function) {OSSL_FUNC_##NAME, (void (*)(void))(function)}
/*
 * Defines a dispatch table entry that points directly to the default provider's function. Don't use
 * this macro for a function that receives one of our own key or operation structures, because the
 * default provider can't interpret them.
 */
#define UNWRAPPED(NAME) {OSSL_FUNC_##NAME, NULL}

/*
 * Expands to the name of the dispatch table for one key type. EACH_KIND(TABLE_OF) lists the tables
 * for all key types.
 */
#define TABLE_OF(kind, ...) functions_##kind,

/*
 * Our dispatch tables for one type of operation. A function is offered to OpenSSL only if the
 * default provider also implements it.
 */
struct wrappers {
	const OSSL_DISPATCH *shared;
	/*
	 * One dispatch table for each key type. These tables contain the functions that can't
	 * determine the key type from their arguments.
	 */
	const OSSL_DISPATCH *by_kind[KINDS];
};
extern const struct wrappers key_wrappers, signature_wrappers, cipher_wrappers, exchange_wrappers;
extern const OSSL_DISPATCH pem_decoder[], *const der_decoders[KINDS];

/* A key object of this provider. It is either a software key or a reference to a key in the HSM. */
struct provided_key {
	enum kind kind;
	/*
	 * The corresponding key object in OpenSSL's default provider. For an HSM key, this object
	 * contains only the public key.
	 */
	void *software;
	bool is_in_hsm;
	struct reference reference;
	size_t signature_max;
};
/*
 * Creates a provider key object that refers to a key in the HSM. The public key is taken from
 * 'source'.
 *
 * 'number' points to the HSM key's ID. It can be NULL if 'source' was read from a reference file,
 * which stores the ID in place of the private key. Returns NULL on failure, or if 'source' is an
 * ordinary software key.
 */
struct provided_key *provided_key_from(
    enum kind kind, const EVP_PKEY *source, const uint64_t *number);
void provided_key_free(void *data);
/*
 * A decoder passes this structure through OpenSSL to the key manager's load function. That function
 * takes ownership of the key, and sets *key to NULL.
 */
struct decoded {
	struct provided_key **key;
};

/*
 * The state of a signature, cipher, or key generation operation. 'software' is the corresponding
 * context of OpenSSL's default provider, which validates and stores the operation's parameters for
 * us.
 */
struct operation {
	enum kind kind;
	void *software;
	void (*free_software)(void *);
	bool is_in_hsm;
	struct reference reference;
	size_t signature_max; /* Maximum signature length, if the key is in the HSM. */
	/*
	 * The running hash of the message. If this is NULL, the data is collected in 'message'
	 * instead.
	 */
	EVP_MD_CTX *hash;
	struct bytes message;
};
/*
 * These two functions create or copy an operation. They take ownership of 'wrapped', which is an
 * operation context of OpenSSL's default provider. They return NULL if 'wrapped' is NULL or memory
 * runs out.
 */
struct operation *operation_new(enum kind kind, void *wrapped, void (*free_software)(void *));
struct operation *operation_copy(const struct operation *operation, void *wrapped);
void operation_free(void *data);
/* Returns the operation's context in OpenSSL's default provider, or NULL if 'operation' is NULL. */
void *operation_software(const struct operation *operation);
/*
 * Resets the operation and sets its key. Returns the corresponding key object of OpenSSL's default
 * provider (key->software). If 'key' is NULL, the operation keeps its current key, and the function
 * returns NULL.
 */
void *operation_begin(struct operation *operation, const struct provided_key *key);

/*
 * These two functions sign or decrypt data with the operation's HSM key. *out_len is the size of
 * 'out' on input, and the length of the result on return.
 */
MUST_CHECK int request_signature(const struct operation *operation, const unsigned char *data,
    size_t len, unsigned char *out, size_t *out_len, struct error *err);
MUST_CHECK int request_decryption(const struct operation *operation, const unsigned char *data,
    size_t len, unsigned char *out, size_t *out_len, struct error *err);
/* Rejects signature parameters that the HSM doesn't support. */
MUST_CHECK int request_check(const OSSL_PARAM *params, struct error *err);
/* Looks up a hash function by its OpenSSL name. Fails if the HSM doesn't support the function. */
MUST_CHECK int request_find_hash(const char *name, enum hash_function *hash, struct error *err);

/* Enables signing with legacy EC_KEY objects. Call this function once, after ec_guard_install(). */
void legacy_keys_accept(void);

#endif
