/* Declares the key operations that only the Client SDK 3 tools use. */
#ifndef LOCALHSM_KEY_SDK3_H
#define LOCALHSM_KEY_SDK3_H

#include "base/attributes.h"
#include "localhsm/key.h"

struct secret;

/*
 * Waits up to 'seconds' seconds for the client to be logged in to at least 'count' HSMs. Errors are
 * ERR_TOO_FEW_HSMS and ERR_INTERRUPTED.
 *
 * By default, a timeout of 0 returns immediately. If localhsm is set to simulate AWS's delays, a
 * timeout of 0 waits indefinitely.
 *
 * After this call, each new token key must be stored on at least 'count' HSMs. If fewer HSMs accept
 * a key, the key is removed from all of them.
 */
MUST_CHECK int key_await_hsms(
    struct connection *connection, uint64_t count, uint64_t seconds, struct error *err);

/* Returns the number of reachable HSMs. Sets bit n of *logins if HSM n accepted the login. */
size_t connection_nodes(const struct connection *connection, uint32_t *logins);
/* Returns a mask in which bit n is set if HSM n rejected the last request. */
uint32_t connection_refusals(const struct connection *connection);
/* Sets bit n of *holders if HSM n has the key. Returns ERR_KEY_NOT_SINGLE if no HSM has it. */
MUST_CHECK int key_holders(
    struct connection *connection, uint64_t handle, uint32_t *holders, struct error *err);

/*
 * Exports a token key as a masked object, which is an encrypted copy of the key, its attributes,
 * and its users. The object is appended to 'masked'. Only this cluster and its clones can decrypt
 * it.
 */
MUST_CHECK int key_mask(
    struct connection *connection, uint64_t handle, struct bytes *masked, struct error *err);
/*
 * Imports an encrypted key that key_mask() exported, and assigns it a new handle. Returns
 * ERR_MASKED_OBJECT if the cluster can't decrypt the key. Other errors are the same as for
 * key_replicate().
 */
MUST_CHECK int key_unmask(
    struct connection *connection, const struct bytes *masked, uint64_t *handle, struct error *err);

/*
 * Parameters for wrapping or unwrapping arbitrary data with WRAP_AES_PKCS5_PAD. All pointers are
 * borrowed.
 */
struct data_wrapping {
	bool unwraps;
	uint64_t handle; /* Handle of the AES key. */
	/* A plaintext AES key to use instead of a key in the HSM, or NULL. */
	const struct secret *key;
	const unsigned char *iv; /* An IV of WRAP_KW_IV_LEN bytes, or NULL to use the default IV. */
	const struct quorum_approval *approval;
};
/*
 * Wraps or unwraps data. The AES key must meet the same requirements as for key_wrap() and
 * key_unwrap(), and the errors are the same.
 */
MUST_CHECK int key_wrap_data(struct connection *connection, const struct data_wrapping *wrapping,
    const struct secret *in, struct secret *out, struct error *err);

/*
 * Reads an RSA, DSA, or EC key from a PEM file, and stores it in 'der'. A public key is encoded as
 * SubjectPublicKeyInfo, and a private key as PKCS #8. Returns ERR_KEY_SIZE if HSMs don't support
 * the key. Other errors are ERR_FILE_READ and ERR_PEM_INVALID.
 */
MUST_CHECK int pem_read_key(const char *path, enum key_class class, enum key_type *type,
    struct secret *der, struct error *err);
/*
 * Reads a reference file, and stores the key reference in *reference. Sets *reference to 0 if the
 * file contains a real private key. Errors are ERR_FILE_READ and ERR_PEM_INVALID.
 */
MUST_CHECK int pem_read_reference(const char *path, uint64_t *reference, struct error *err);
/*
 * Writes a PKCS #8 key to a PEM file that only its owner can read. Returns ERR_FILE_WRITE if the
 * file can't be written.
 */
MUST_CHECK int pem_write_private_key(const char *path, const struct secret *der, struct error *err);

#endif
