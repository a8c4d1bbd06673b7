/*
 * The parts of the provider. Depending on the order of providers, OpenSSL brings it every key of a
 * kind, real ones too. So each of its objects wraps one of the default provider, called "software",
 * which does everything except the private operation of a key in the HSM.
 */
#ifndef LOCALHSM_LIBRARIES_OPENSSL_PROVIDER_H
#define LOCALHSM_LIBRARIES_OPENSSL_PROVIDER_H

#include "libraries/openssl/hsm.h"

#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>

/* X(constant, OpenSSL's name of the keys, and of their signatures) */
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

/* Above the number of every function that is wrapped. */
#define FUNCTIONS_MAX 64

/* The default provider, in the library context of crypto-context.h. Its functions are indexed by
 * number. */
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

/* A row of a table of functions. */
#define FUNCTION(NAME, function)                                                                   \
	{                                                                                          \
		OSSL_FUNC_##NAME, (void (*)(void))(function)                                       \
	}
/* A row for a function that takes no object of ours: the software's own is offered. */
#define UNWRAPPED(NAME)                                                                            \
	{                                                                                          \
		OSSL_FUNC_##NAME, NULL                                                             \
	}

/* For EACH_KIND, in files that define such a table for each. */
#define TABLE_OF(kind, ...) functions_##kind,

/* The functions of one operation. OpenSSL is offered those that the software has, too. */
struct wrappers {
	const OSSL_DISPATCH *shared;
	const OSSL_DISPATCH *of_kind[KINDS]; /* those that no argument tells the kind */
};
extern const struct wrappers key_wrappers, signature_wrappers, cipher_wrappers, exchange_wrappers;
extern const OSSL_DISPATCH pem_decoder[], *const der_decoders[KINDS];

/* provider-key.c */
struct provided_key {
	enum kind kind;
	void *software; /* of a key in the HSM, the public half alone */
	bool is_in_hsm;
	struct reference reference;
	size_t signature_max;
};
/*
 * A key in the HSM with the public half of source. number NULL: source is a reference PEM. Returns
 * NULL if it is a real key.
 */
struct provided_key *provided_key_from(
    enum kind kind, const EVP_PKEY *source, const uint64_t *number);
void provided_key_free(void *data);
/* What a decoder passes through OpenSSL to the management of keys, which sets *key to NULL. */
struct decoded {
	struct provided_key **key;
};

/* provider-operation.c: signing, decrypting or generating. The software checks and keeps the
 * parameters. */
struct operation {
	enum kind kind;
	void *software;
	void (*free_software)(void *);
	bool is_in_hsm;
	struct reference reference;
	size_t signature_max; /* of a key in the HSM */
	EVP_MD_CTX *hash;     /* of the message so far; without one: */
	struct bytes message;
};
/* Both take wrapped over, which may be NULL after a failure. */
struct operation *operation_new(enum kind kind, void *wrapped, void (*free_software)(void *));
struct operation *operation_copy(const struct operation *operation, void *wrapped);
void operation_free(void *data);
void *operation_software(const struct operation *operation); /* takes NULL */
/* Begins anew, and returns the key for the software. key NULL: the same as before. */
void *operation_begin(struct operation *operation, const struct provided_key *key);

/* provider-request.c: out has room for *out_len bytes, as with hsm_request. */
MUST_CHECK int request_signature(const struct operation *operation, const unsigned char *data,
    size_t len, unsigned char *out, size_t *out_len, struct error *err);
MUST_CHECK int request_decryption(const struct operation *operation, const unsigned char *data,
    size_t len, unsigned char *out, size_t *out_len, struct error *err);
/* Refuses parameters of a signature that the HSM would not follow. */
MUST_CHECK int request_check(const OSSL_PARAM *params, struct error *err);
/* Refuses a hash function that the HSM does not sign with. */
MUST_CHECK int request_find_hash(const char *name, enum hash_function *hash, struct error *err);

/* provider-legacy.c: call it once, after ec_guard_install. */
void legacy_keys_accept(void);

#endif
