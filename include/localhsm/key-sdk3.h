/* What only the tools of Client SDK 3 do with keys. */
#ifndef LOCALHSM_KEY_SDK3_H
#define LOCALHSM_KEY_SDK3_H

#include "base/attributes.h"
#include "localhsm/key.h"

struct secret;

/*
 * Waits until a new key would reach count HSMs, for seconds at most. With 0 seconds there is no
 * limit if the estate has the delays of the service, and no waiting otherwise. From then on a new
 * token key succeeds if count HSMs accept it, and is removed from all if fewer do.
 * ERR_TOO_FEW_HSMS, ERR_INTERRUPTED.
 */
MUST_CHECK int key_await_hsms(
    struct connection *connection, uint64_t count, uint64_t seconds, struct error *err);

/* The number of HSMs that answer. Bit n of *logins: HSM n has accepted the login. */
size_t connection_nodes(const struct connection *connection, uint32_t *logins);
/* Bit n: HSM n has refused the last request. */
uint32_t connection_refusals(const struct connection *connection);
/* Bit n of *holders: HSM n has the key. ERR_KEY_NOT_SINGLE if none has. */
MUST_CHECK int key_holders(
    struct connection *connection, uint64_t handle, uint32_t *holders, struct error *err);

/* Appends a token key with its attributes and users, encrypted for this cluster and its clones. */
MUST_CHECK int key_mask(
    struct connection *connection, uint64_t handle, struct bytes *masked, struct error *err);
/* Inserts that key under a new handle. ERR_MASKED_OBJECT, and the errors of key_replicate. */
MUST_CHECK int key_unmask(
    struct connection *connection, const struct bytes *masked, uint64_t *handle, struct error *err);

/* Data of the client host that is wrapped or unwrapped as by WRAP_AES_PKCS5_PAD. All borrowed. */
struct data_wrapping {
	bool unwraps;
	uint64_t handle;          /* of the AES key */
	const struct secret *key; /* an AES key in clear, to use instead of an HSM; or NULL */
	const unsigned char *iv;  /* WRAP_KW_IV_LEN bytes, or NULL */
	const struct quorum_approval *approval;
};
/* The rules for the AES key and the errors are those of key_wrap and key_unwrap. */
MUST_CHECK int key_wrap_data(struct connection *connection, const struct data_wrapping *wrapping,
    const struct secret *in, struct secret *out, struct error *err);

/*
 * The SubjectPublicKeyInfo or the PKCS #8 of the RSA, DSA or EC key in a PEM file.
 * ERR_FILE_READ, ERR_PEM_INVALID; ERR_KEY_SIZE for a key that no HSM takes.
 */
MUST_CHECK int pem_read_key(const char *path, enum key_class class, enum key_type *type,
    struct secret *der, struct error *err);
/* The reference in a "fake PEM" file; 0 for a real private key. ERR_FILE_READ, ERR_PEM_INVALID. */
MUST_CHECK int pem_read_reference(const char *path, uint64_t *reference, struct error *err);
/* Writes PKCS #8 as a PEM file that only its owner can read. ERR_FILE_WRITE. */
MUST_CHECK int pem_write_private_key(const char *path, const struct secret *der, struct error *err);

#endif
