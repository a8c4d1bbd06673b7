/*
 * This header describes the supported PKCS #11 mechanisms, and maps them to localhsm's algorithms.
 */
#ifndef LOCALHSM_LIBRARIES_PKCS11_MECHANISM_H
#define LOCALHSM_LIBRARIES_PKCS11_MECHANISM_H

#include "libraries/pkcs11/module.h"
#include "localhsm/cipher.h"

/*
 * The operations that a mechanism supports. These can differ from the flags that C_GetMechanismInfo
 * reports.
 */
enum {
	USE_GENERATE = 1,
	USE_DIGEST = 2,
	USE_SIGN = 4,
	USE_ENCRYPT = 8,
	USE_WRAP = 16,
	USE_DERIVE = 32,
};

/* Placeholder values for the fields of struct mechanism that don't apply to a mechanism. */
#define NO_SIGNATURE SIGN_MECHANISMS
#define NO_CIPHER CIPHER_MECHANISMS
#define NO_WRAPPING WRAP_MECHANISMS

struct mechanism {
	CK_MECHANISM_TYPE type;
	unsigned uses;
	CK_ULONG min, max; /* The key size range that C_GetMechanismInfo reports. */
	CK_FLAGS flags;
	enum sign_mechanism signs;
	bool hashes; /* True if the mechanism hashes the message. */
	enum hash_function hash;
	/* The algorithm for encryption. MACs and raw RSA signatures also use this field. */
	enum cipher_mechanism cipher;
	enum wrap_mechanism wraps;
	size_t
	    max_len; /* Maximum input length for one call, in bytes, or 0 if there is no limit. */
};

/* Returns the table entry for a mechanism, or NULL if C_GetMechanismList doesn't list it. */
const struct mechanism *mechanism_listed(CK_MECHANISM_TYPE type);
/*
 * Looks up a mechanism that supports at least one of the operations in 'uses'. Returns NULL if
 * 'type' is not such a mechanism.
 */
const struct mechanism *mechanism_find(CK_MECHANISM_TYPE type, unsigned uses);
/* Returns the entry at 'index' in the mechanism table, or NULL if 'index' is out of range. */
const struct mechanism *mechanism_at(size_t index);

/*
 * Logs that a mechanism is not supported, and returns CKR_MECHANISM_INVALID. If 'use' is not 0, the
 * message also names the attempted operation, such as signing.
 */
struct result mechanism_refuse(CK_MECHANISM_TYPE type, unsigned use);

/*
 * The following functions, defined in parameter.c, parse the parameters of a mechanism. They return
 * CKR_MECHANISM_PARAM_INVALID if the parameters are invalid.
 */

/*
 * Checks that the mechanism's parameter has 'size' bytes, and copies it, because the application's
 * pointer might be unaligned. 'what' describes the expected type for the error message, for example
 * "a CK_GCM_PARAMS".
 */
struct result parameter_copy(
    const CK_MECHANISM *given, void *parameter, size_t size, const char *what);

/* Converts a signing mechanism and the application's parameters to the simulator's format. */
struct result parameter_sign(const struct mechanism *mechanism, const CK_MECHANISM *given,
    struct sign_parameters *parameters);

/* The parsed parameters of an encryption, decryption, or MAC operation. */
struct cipher_request {
	struct cipher_parameters parameters;
	/* For GCM encryption, the application's buffer for the HSM-generated IV. May be NULL. */
	unsigned char *iv;
	bool has_zero_iv; /* True for a CKM_AES_GCM decryption whose IV is all zeros. */
	/*
	 * If the parameters are invalid, C_EncryptInit can save the error here so that C_Encrypt
	 * returns it later. The value is RESULT_OK if there is no such error.
	 */
	struct result refusal;
	/* Maximum number of bytes that encryption adds to a message, such as padding or a tag. */
	size_t overhead;
};
struct result parameter_cipher(const struct mechanism *mechanism, const CK_MECHANISM *given,
    bool encrypts, struct cipher_request *request);
/*
 * Parses the parameters for wrapping or unwrapping. Sets *iv to the application's buffer that
 * receives the generated GCM IV, or to NULL if there is no such buffer.
 */
struct result parameter_wrap(const struct mechanism *mechanism, const CK_MECHANISM *given,
    bool wraps, struct wrap_parameters *parameters, unsigned char **iv);

#endif
