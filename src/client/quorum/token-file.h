/*
 * This header declares functions that read and write quorum and MFA token files (format version
 * 2.0). A token file contains the data to sign, which comes from the HSMs, and the users'
 * signatures.
 *
 * The functions return ERR_FILE_READ or ERR_FILE_WRITE for I/O errors, and ERR_TOKEN_FILE for an
 * invalid file.
 */
#ifndef LOCALHSM_CLIENT_QUORUM_TOKEN_FILE_H
#define LOCALHSM_CLIENT_QUORUM_TOKEN_FILE_H

#include "base/attributes.h"
#include "base/bytes.h"
#include "crypto/crypto.h"
#include "localhsm/quorum.h"

#include <stddef.h>

struct error;
struct json;

#define TOKEN_FILE_VERSION "2.0"
/* Returns the name that AWS's token files use for a quorum service, such as "user-management". */
const char *token_file_service(enum quorum_service service);

/* Writes a quorum token file. 'records' contains the concatenated token records of all HSMs. */
MUST_CHECK int token_file_write_service(
    const char *path, enum quorum_service service, const struct bytes *records, struct error *err);
/*
 * Writes a registration token file, in which 'data' is the value to sign. The file also names the
 * user, unless 'role' is ROLE_NONE.
 */
MUST_CHECK int token_file_write_registration(const char *path, const void *data, size_t len,
    const char *username, enum user_role role, struct error *err);
/*
 * Writes an MFA token file. 'challenges' contains the concatenated challenges of all HSMs, each
 * CRYPTO_SHA256_LEN bytes long.
 */
MUST_CHECK int token_file_write_mfa(
    const char *path, const struct bytes *challenges, struct error *err);

/*
 * A signature that proves possession of a private key. It signs either a registration token or one
 * HSM's MFA challenge.
 */
struct token_proof {
	struct bytes data; /* The data of a registration token. Empty for an MFA challenge. */
	unsigned char digest[CRYPTO_SHA256_LEN];
	struct bytes signature;
};
struct token_proofs {
	struct token_proof *proofs;
	size_t count;
};
/*
 * Reads the signatures from a registration or MFA token file. Returns ERR_QUORUM_NO_SIGNATURES if
 * nothing is signed. Free *proofs with token_proofs_done().
 */
MUST_CHECK int token_file_read_proofs(
    const char *path, struct token_proofs *proofs, struct error *err);
void token_proofs_done(struct token_proofs *proofs);
/* Returns the signature for a challenge, or NULL if there is none. 'proofs' can be NULL. */
const struct bytes *token_proof_for(
    const struct token_proofs *proofs, const unsigned char challenge[CRYPTO_SHA256_LEN]);

/*
 * A token file of any type, signed or unsigned, as 'localhsm approve' reads it. Zero-initialize the
 * struct before reading. The caller frees its fields.
 */
struct token_file {
	struct json *root;
	/* Set for a quorum token. Registration and MFA tokens use 'proofs' instead. */
	struct quorum_approval *approval;
	struct token_proofs proofs;
};
MUST_CHECK int token_file_read_any(const char *path, struct token_file *file, struct error *err);
bool token_put_base64(struct json *object, const char *name, const void *data, size_t len);

/*
 * Reads a public key from a PEM file as a SubjectPublicKeyInfo. Returns ERR_PEM_INVALID if the file
 * is invalid, and ERR_PUBLIC_KEY_KIND unless the key is a 2048-bit RSA key.
 */
MUST_CHECK int token_key_read(const char *path, struct bytes *spki, struct error *err);

/*
 * These json_field callbacks decode a base64 string. The first writes to a struct bytes, and the
 * second to an array of CRYPTO_SHA256_LEN bytes.
 */
bool token_take_base64(const struct json *value, void *place);
bool token_take_digest(const struct json *value, void *place);

#endif
