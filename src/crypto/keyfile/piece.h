/*
 * Identifies the items in a key file by their content, because PEM labels and file names are often
 * wrong.
 */
#ifndef LOCALHSM_CRYPTO_KEYFILE_PIECE_H
#define LOCALHSM_CRYPTO_KEYFILE_PIECE_H

#include <stddef.h>

enum piece {
	PIECE_UNKNOWN,
	/* DER structures, which can appear raw or in a PEM block. */
	PIECE_PUBLIC,     /* SubjectPublicKeyInfo (RFC 5280) */
	PIECE_PUBLIC_RSA, /* PKCS #1 RSAPublicKey */
	PIECE_PRIVATE,    /* private key in PKCS #8, PKCS #1, SEC 1, or DSA format */
	PIECE_ENCRYPTED,  /* encrypted PKCS #8, or a PEM block with an encryption header */
	PIECE_CERTIFICATE,
	PIECE_REQUEST,
	PIECE_CRL,
	PIECE_PARAMETERS, /* EC, DH, or DSA parameters without a key */
	PIECE_PKCS7,
	PIECE_PKCS12,
	PIECE_PKCS12_LEGACY, /* PKCS #12 with RC2 or RC4, which needs OpenSSL's -legacy option */
	/* Formats that aren't DER. */
	PIECE_SSH_PUBLIC,
	PIECE_SSH_ED25519,
	PIECE_SSH2_PUBLIC, /* SSH2 public key format (RFC 4716) */
	PIECE_SSH_PRIVATE,
	PIECE_SSH_PRIVATE_ED25519,
	PIECE_PUTTY,
	/* AWS CLI output with a PublicKey field, such as the parameters for a KMS key import. */
	PIECE_KMS,
	PIECE_PGP,
	PIECE_KEYSTORE, /* Java keystore */
	PIECE_JWK,
	PIECE_XML,
	PIECE_HTML,
	PIECE_GZIP,
	PIECE_ZIP,
	PIECE_PEM_BASE64, /* a complete PEM file that was base64-encoded again */
	/* Base64-encoded PEM inside other text, such as a Kubernetes secret. */
	PIECE_EMBEDDED_PEM_BASE64,
	PIECE_EMPTY,
};
#define N_PIECES (PIECE_EMPTY + 1)

/* Identifies the DER structure in 'data'. Returns PIECE_UNKNOWN if it isn't recognized. */
enum piece piece_of_der(const unsigned char *data, size_t len);
/* Returns true if the data starts with a DER SEQUENCE whose declared length exceeds the data. */
bool piece_is_truncated_der(const unsigned char *data, size_t len);
/*
 * Uses a PEM block's label to recognize algorithm parameters, PGP keys, and OpenSSH keys. Returns
 * PIECE_UNKNOWN for other labels.
 */
enum piece piece_of_label(const char *label, const unsigned char *data, size_t len);
/*
 * Identifies a file that has no PEM blocks by its first bytes. 'text' is the file's content
 * converted to ASCII.
 */
enum piece piece_of_file(const unsigned char *data, size_t len, const char *text);

#endif
